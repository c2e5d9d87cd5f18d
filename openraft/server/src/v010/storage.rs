//! The library's storage traits. An append returns at once, and the log's thread reports its flush,
//! so the leader replicates while it syncs.

use std::io::Result;
use std::ops::RangeBounds;

use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::{LogIdOptionExt, RaftLogReader, RaftSnapshotBuilder};

use crate::log::LogStore;
use crate::machine::{Machine, SnapshotBuilder};
use crate::state::State;
use crate::types::{Entry, LogId, Snapshot, SnapshotMeta, StoredMembership, Types, Vote};

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(&mut self, range: R) -> Result<Vec<Entry>> {
        Ok(self.entries(range))
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>> {
        Ok(self.vote())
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

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<()> {
        self.set_committed(committed);
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>> {
        Ok(self.committed())
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types>) -> Result<()>
    where
        I: IntoIterator<Item = Entry> + Send,
    {
        self.push(entries);
        match &self.wal {
            Some(wal) => wal.when_kept(None, || flushed.io_completed(Ok(()))),
            None => flushed.io_completed(Ok(())),
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<()> {
        self.remove_from(last.next_index()).await;
        Ok(())
    }

    async fn purge(&mut self, upto: LogId) -> Result<()> {
        self.remove_upto(upto);
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for SnapshotBuilder {
    type SnapshotData = State;

    async fn build_snapshot(&mut self) -> Result<Snapshot> {
        self.build().await
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = State;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership)> {
        let state = self.state();
        Ok((state.applied, state.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> Result<()>
    where
        S: Stream<Item = Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            crate::state::pay([&entry]);
            self.state().apply(entry);
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        self.snapshot_builder()
    }

    async fn install_snapshot(&mut self, _: &SnapshotMeta, snapshot: State) -> Result<()> {
        self.install(snapshot).await
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>> {
        Ok(self.snapshot())
    }
}
