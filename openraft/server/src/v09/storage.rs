//! The library's storage traits.
//!
//! The core of 0.9 awaits each append, so it would sync entries one by one. With group commit it
//! is told at once that they are flushed, and whoever counts on this node's copy waits for `kept`:
//! the leader before it sends entries, a follower before it answers for them, and the state machine
//! before it applies them, which alone holds back a node without followers.
//!
//! The leader does not send while it syncs. Others would have entries that it may
//! forget, and it could give their places to new ones.

use std::ops::RangeBounds;

use openraft::storage::{LogFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::{RaftLogReader, RaftSnapshotBuilder, StorageIOError};

use crate::log::LogStore;
use crate::machine::{Machine, SnapshotBuilder};
use crate::state::State;
use crate::types::{Entry, LogId, Snapshot, SnapshotMeta, StorageError, StoredMembership, Types, Vote};

type Result<T> = std::result::Result<T, StorageError>;

fn not_saved(e: std::io::Error) -> StorageError {
    StorageIOError::write_snapshot(None, &e).into()
}

impl LogStore {
    /// Returns when the entries up to an index are as safe as this log makes them.
    pub async fn kept(&self, upto: Option<LogId>) {
        if let (Some(wal), Some(id)) = (&self.wal, upto) {
            wal.kept(id.index).await;
        }
    }
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(&mut self, range: R) -> Result<Vec<Entry>> {
        Ok(self.entries(range))
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<Entry>> {
        Ok(self.payload(start, end))
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        Ok(self.bounds())
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<()> {
        self.set_vote(*vote).await;
        Ok(())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>> {
        Ok(self.vote())
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<()> {
        self.set_committed(committed);
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>> {
        Ok(self.committed())
    }

    async fn append<I>(&mut self, entries: I, flushed: LogFlushed<Types>) -> Result<()>
    where
        I: IntoIterator<Item = Entry> + Send,
    {
        let last = self.push(entries);
        if !self.group_commit {
            self.kept(last).await;
        }
        flushed.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, since: LogId) -> Result<()> {
        self.remove_from(since.index).await;
        Ok(())
    }

    async fn purge(&mut self, upto: LogId) -> Result<()> {
        self.remove_upto(upto);
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for SnapshotBuilder {
    async fn build_snapshot(&mut self) -> Result<Snapshot> {
        self.build().await.map_err(not_saved)
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership)> {
        let state = self.state();
        Ok((state.applied, state.membership.clone()))
    }

    async fn apply<I: IntoIterator<Item = Entry> + Send>(&mut self, entries: I) -> Result<Vec<()>> {
        let entries: Vec<_> = entries.into_iter().collect();
        if let (Some(wal), Some(last)) = (self.wal(), entries.last()) {
            wal.kept(last.log_id.index).await;
        }
        crate::state::pay(&entries);
        let mut state = self.state();
        Ok(entries.into_iter().map(|entry| state.apply(entry)).collect())
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<State>> {
        Ok(Box::new(State::new(self.state().frontend())))
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        self.snapshot_builder()
    }

    async fn install_snapshot(&mut self, _: &SnapshotMeta, snapshot: Box<State>) -> Result<()> {
        self.install(*snapshot).await.map_err(not_saved)
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>> {
        Ok(self.snapshot())
    }
}
