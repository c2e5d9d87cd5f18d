//! How far a log is known to be synced.
//!
//! Stores discard everything after a damaged record, because a power failure leaves such a tail.
//! The mark tells that from the loss of synced records. Raising it needs no sync, because an older
//! value is also true.

use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

/// A position that only grows, and its complement, in a file of the data directory.
pub struct Mark {
    file: File,
    found: u64,
}

impl Mark {
    /// A missing or damaged mark claims nothing.
    pub fn open(dir: &Path) -> io::Result<Self> {
        let path = dir.join("synced");
        let file = OpenOptions::new().create(true).truncate(false).read(true).write(true).open(path)?;
        let mut words = [[0; 8]; 2];
        file.read_at(words.as_flattened_mut(), 0)?;
        let [position, complement] = words.map(u64::from_be_bytes);
        Ok(Self { file, found: if position == !complement { position } else { 0 } })
    }

    /// Refuses a log that was recovered only up to `end`.
    pub fn check(&self, end: u64) -> Result<(), &'static str> {
        if end < self.found {
            return Err("the log is damaged: it ends before its last sync: replace this node");
        }
        Ok(())
    }

    /// Follows a sync.
    pub fn raise(&self, synced: u64) -> io::Result<()> {
        self.file.write_all_at([synced, !synced].map(u64::to_be_bytes).as_flattened(), 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::TempDir;

    #[test]
    fn only_an_intact_mark_refuses_a_shorter_log() {
        let dir = TempDir::new();
        let accepts = |end| Mark::open(dir.path()).unwrap().check(end).is_ok();
        assert!(accepts(0));
        Mark::open(dir.path()).unwrap().raise(7).unwrap();
        assert!(accepts(7) && !accepts(6));
        let path = dir.path().join("synced");
        let mut bytes = std::fs::read(&path).unwrap();
        bytes[0] ^= 1;
        std::fs::write(path, bytes).unwrap();
        assert!(accepts(0));
    }
}
