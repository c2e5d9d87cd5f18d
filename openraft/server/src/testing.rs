//! What the tests share.

use gateway::cli::Request;
use gateway::kv::Command;
pub use gateway::testing::{Random, TempDir};
use openraft::EntryPayload;

use crate::cli::{self, Options};
use crate::types::{Entry, LeaderId, LogId};
use crate::write::Write;

pub fn log_id(term: u64, index: u64) -> LogId {
    LogId::new(LeaderId { term, node_id: 1 }, index)
}

pub fn write_entry(term: u64, index: u64, key: &str, value: &str) -> Entry {
    Entry { log_id: log_id(term, index), payload: EntryPayload::Normal(Write::new(key, value)) }
}

pub fn command_entry(term: u64, index: u64, key: u64, value: &[u8]) -> Entry {
    let command = Write::copy(&[&key.to_le_bytes(), value].concat());
    Entry { log_id: log_id(term, index), payload: EntryPayload::Normal(command) }
}

/// The options of node 1 with these flags.
pub fn options(flags: &str) -> Options {
    match cli::parse(format!("--id 1 --addr h {flags}").split_whitespace().map(Into::into)) {
        Ok(Request::Run(options)) => options,
        other => panic!("{flags}: {other:?}"),
    }
}
