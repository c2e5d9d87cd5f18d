//! The library's types, with this application's parameters.

use openraft::error::{CheckIsLeaderError, ClientWriteError, InitializeError, RaftError};

use crate::state::State;
use crate::types::Member;
use crate::write::Write;

openraft::declare_raft_types!(
    pub Types:
        D = Write,
        R = (),
        NodeId = u64,
        Node = Member,
        SnapshotData = State,
);

pub type Raft = openraft::Raft<Types>;
pub type LogId = openraft::LogId<u64>;
pub type Vote = openraft::Vote<u64>;
pub type Entry = openraft::Entry<Types>;
pub type Membership = openraft::Membership<u64, Member>;
pub type StoredMembership = openraft::StoredMembership<u64, Member>;
pub type SnapshotMeta = openraft::SnapshotMeta<u64, Member>;
pub type Snapshot = openraft::Snapshot<Types>;
pub type StorageError = openraft::StorageError<u64>;
pub type LeaderId = openraft::LeaderId<u64>;
pub type VoteRequest = openraft::raft::VoteRequest<u64>;
pub type VoteResponse = openraft::raft::VoteResponse<u64>;
pub type ServerMetrics = tokio::sync::watch::Receiver<openraft::metrics::RaftServerMetrics<u64, Member>>;
pub type WriteError = ClientWriteError<u64, Member>;
pub type InitError = InitializeError<u64, Member>;
pub type ReadError = CheckIsLeaderError<u64, Member>;
pub type ForwardToLeader = openraft::error::ForwardToLeader<u64, Member>;
pub type Error<E> = RaftError<u64, E>;
