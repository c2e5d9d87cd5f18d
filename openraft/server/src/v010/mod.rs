//! openraft 0.10.

mod network;
mod server;
mod storage;
pub mod types;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use gateway::cli::Profile;
pub use openraft::async_runtime::WatchReceiver;
use openraft::errors::ForwardReason;
use openraft::raft::ClientWriteResult;
#[cfg(test)]
pub use openraft::testing::log::StoreBuilder;
use openraft::{Config, LinearizerOption, ReadPolicy};
use tokio::sync::oneshot;

pub use self::server::{PIPELINE, PROTOCOLS, SnapshotReceiver, serve};
use crate::cli::Options;
use crate::data::Storage;
use crate::front::Failure;
use crate::peer::{Local, route::Pool};
use crate::reads::Confirmed;
use crate::retention::Retention;
use crate::state::State;
use crate::types::*;
use crate::write::Write;

pub const LIBRARY: &str = "openraft 0.10";
pub const LEASE_READS: bool = true;

/// Adds the settings that only this release has.
pub fn configure(config: Config, options: &Options) -> Config {
    let config = Config {
        enable_pre_vote: options.pre_vote.then_some(true),
        api_batch_linger_ms: Some(options.batch_linger_ms),
        broadcast_submitted_on_append: options.early_broadcast.then_some(true),
        ..config
    };
    match options.profile {
        Profile::Stock => config,
        Profile::Tuned => Config {
            backoff: Some("200ms ...200ms".into()),
            // A restarted leader would campaign without a pre-vote, and depose its successor.
            enable_leader_restore: Some(false),
            // The heartbeats of a leader without a quorum would keep its followers from voting.
            quorum_loss_probe_interval: Some(2 * config.election_timeout_max),
            ..config
        },
    }
}

pub async fn start(
    config: Config,
    options: &Options,
    storage: &Storage,
    local: Arc<Local>,
    retention: Arc<Retention>,
) -> Result<Raft, String> {
    // The leader loses its lease if two round trips take longer than this.
    let pool = Pool::new(local, retention, Duration::from_millis(config.election_timeout_max));
    let network = network::Network { pool, max_inflight: options.max_inflight };
    let (log, machine) = (storage.log.clone(), storage.machine.clone());
    Raft::new(options.id, Arc::new(config), network, log, machine).await.map_err(|e| e.to_string())
}

/// Answers a write through Tokio's own channel, which the front end can check without a waker.
pub struct Responder<T>(oneshot::Sender<T>);

impl<T: Send + 'static> openraft::raft::responder::Responder<Types, T> for Responder<T> {
    fn on_complete(self, result: T) {
        let _ = self.0.send(result);
    }
}

/// Queues a write; the library appends all that are queued as one batch. The receiver fails if Raft has stopped.
pub async fn submit(raft: &Raft, write: Write) -> oneshot::Receiver<ClientWriteResult<Types>> {
    let (sender, answer) = oneshot::channel();
    let _ = raft.client_write_ff(write, Some(Responder(sender))).await;
    answer
}

pub fn classify(error: &WriteError) -> Failure {
    match error {
        WriteError::ForwardToLeader(to) if to.reason == ForwardReason::LeaseExpired => Failure::NoQuorum,
        WriteError::ForwardToLeader(_) => Failure::Deposed,
        _ => Failure::Unknown,
    }
}

/// Whether the leader with this vote has committed an entry. A new leader rejects writes until a
/// quorum has answered it, and membership changes until its first commit.
pub fn is_established(raft: &Raft, vote: &Vote) -> bool {
    raft.data_metrics().borrow_watched().local_committed.is_some_and(|id| id.leader_id == vote.leader_id)
}

/// Returns when the state machine may be read. If a lease has expired, the leader renews it first.
pub async fn confirm(raft: &Raft, lease: bool) -> Confirmed {
    let how = if lease { LinearizerOption::new(None, true) } else { ReadPolicy::ReadIndex.into() };
    raft.ensure_linearizable(how).await.map(drop)
}

/// Transfers the leadership when it is polled, and returns when `to` is established.
pub fn transfer(raft: &Raft, to: u64) -> Option<impl std::future::Future<Output = Result<(), String>> + '_> {
    Some(async move {
        let (before, mut data) = (raft.server_metrics().borrow_watched().vote.leader_id, raft.data_metrics());
        raft.trigger().transfer_leader(to).await.map_err(|e| e.to_string())?;
        loop {
            let committed = data.borrow_watched().local_committed;
            match committed.filter(|id| id.leader_id > before).map(|id| id.leader_id.node_id) {
                Some(leader) if leader == to => return Ok(()),
                Some(leader) => return Err(format!("node {leader} was elected instead of node {to}")),
                None => data.changed().await.map_err(|_| "the node has stopped")?,
            }
        }
    })
}

pub fn membership(configs: Vec<BTreeSet<u64>>, nodes: BTreeMap<u64, Member>) -> Option<Membership> {
    Membership::new(configs, nodes).ok()
}

pub fn snapshot_meta(last_log_id: Option<LogId>, last_membership: StoredMembership) -> SnapshotMeta {
    SnapshotMeta { last_log_id, last_membership }
}

pub fn snapshot_of(state: State) -> Snapshot {
    Snapshot { meta: state.meta(), snapshot: state }
}

/// Runs the library's test suite for stores.
#[cfg(test)]
pub fn test_storage<G: Send + Sync>(
    builder: impl StoreBuilder<Types, crate::log::LogStore, crate::machine::Machine, G>,
) {
    let suite = openraft::testing::log::Suite::test_all(builder);
    tokio::runtime::Runtime::new().unwrap().block_on(suite).unwrap();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batching_flags_reach_the_library() {
        let settings = |flags: &str| {
            let line = format!("--id 1 --addr h {flags}");
            let Ok(gateway::cli::Request::Run(options)) =
                crate::cli::parse(line.split_whitespace().map(Into::into))
            else {
                panic!("{line} is right");
            };
            let config = configure(Config::default(), &options);
            (config.api_batch_linger_ms, config.broadcast_submitted_on_append)
        };
        assert_eq!(settings(""), (Some(0), None));
        assert_eq!(settings("--batch-linger-ms 2 --early-broadcast true"), (Some(2), Some(true)));
    }
}
