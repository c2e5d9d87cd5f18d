//! What the tests share.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use openraft::{CommittedLeaderId, EntryPayload};

use crate::cli::{self, Options, Request};
use crate::types::{Entry, LogId};
use crate::write::Write;

/// A folder that goes with its guard.
pub struct TempDir(PathBuf);

impl TempDir {
    pub fn new() -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let name = format!("openraft-server-{}-{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed));
        let path = std::env::temp_dir().join(name);
        std::fs::create_dir(&path).expect("the temporary folder takes a folder");
        Self(path)
    }

    pub fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for TempDir {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// Numbers that look random, the same in every run (xorshift64*).
pub struct Random(pub u64);

impl Random {
    pub fn next(&mut self) -> u64 {
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        self.0.wrapping_mul(0x2545_f491_4f6c_dd1d)
    }

    pub fn below(&mut self, n: usize) -> usize {
        (self.next() % n as u64) as usize
    }
}

pub fn log_id(term: u64, index: u64) -> LogId {
    LogId::new(CommittedLeaderId::new(term, 1), index)
}

pub fn write_entry(term: u64, index: u64, key: &str, value: &str) -> Entry {
    Entry { log_id: log_id(term, index), payload: EntryPayload::Normal(Write::new(key, value)) }
}

pub fn command_entry(term: u64, index: u64, key: u64, value: &[u8]) -> Entry {
    let command = Write::from_command(&[&key.to_le_bytes(), value].concat());
    Entry { log_id: log_id(term, index), payload: EntryPayload::Normal(command) }
}

/// The options of node 1 with these flags.
pub fn options(flags: &str) -> Options {
    match cli::parse(format!("--id 1 --addr h {flags}").split_whitespace().map(Into::into)) {
        Ok(Request::Run(options)) => *options,
        other => panic!("{flags}: {other:?}"),
    }
}
