//! Incremental syncs, so that a large file never has a backlog for which the log's syncs must wait.

use std::io::{self, Write};

/// The default of CockroachDB's kv.snapshot_sst.sync_size. All adapters that write their own
/// snapshots use it.
const BYTES_PER_SYNC: usize = 512 << 10;

/// Syncs after every `BYTES_PER_SYNC`. The caller syncs the rest.
pub struct SyncingWriter<W, S> {
    file: W,
    sync: S,
    unsynced: usize,
}

impl<W: Write, S: FnMut() -> io::Result<()>> SyncingWriter<W, S> {
    pub fn new(file: W, sync: S) -> Self {
        Self { file, sync, unsynced: 0 }
    }
}

impl<W: Write, S: FnMut() -> io::Result<()>> Write for SyncingWriter<W, S> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // The sync comes first, because an error must mean that nothing was written.
        if self.unsynced == BYTES_PER_SYNC {
            (self.sync)()?;
            self.unsynced = 0;
        }
        let written = self.file.write(&bytes[..bytes.len().min(BYTES_PER_SYNC - self.unsynced)])?;
        self.unsynced += written;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

#[cfg(test)]
mod tests {
    use std::fs::{self, File};

    use super::*;
    use crate::testing::TempDir;

    #[test]
    fn syncs_each_piece_whatever_the_size_of_the_writes() {
        let data: Vec<u8> = (0..3 * BYTES_PER_SYNC + 100).map(|i| (i % 251) as u8).collect();
        let dir = TempDir::new();
        let path = dir.path().join("file");
        for size in [1000, BYTES_PER_SYNC, data.len()] {
            let (file, mut synced_at) = (File::create(&path).unwrap(), Vec::new());
            let mut writer = SyncingWriter::new(&file, || {
                synced_at.push(file.metadata()?.len() as usize);
                Ok(())
            });
            data.chunks(size).for_each(|part| writer.write_all(part).unwrap());
            assert_eq!(synced_at, [BYTES_PER_SYNC, 2 * BYTES_PER_SYNC, 3 * BYTES_PER_SYNC]);
            assert!(fs::read(&path).unwrap() == data);
        }
    }

    #[test]
    fn a_failed_sync_fails_the_write() {
        let mut writer = SyncingWriter::new(io::sink(), || Err(io::ErrorKind::StorageFull.into()));
        let error = writer.write_all(&vec![0; BYTES_PER_SYNC + 1]).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
    }
}
