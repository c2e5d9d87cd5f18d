//! The library's types, with this application's parameters.

use openraft::errors::{ClientWriteError, InitializeError, LinearizableReadError, RaftError};
use openraft::type_config::alias;

use super::Responder;
use crate::machine::Machine;
use crate::state::State;
use crate::types::Member;
use crate::write::Write;

openraft::declare_raft_types!(
    pub Types:
        D = Write,
        R = (),
        Node = Member,
        Responder<T> = Responder<T>,
);

pub type Raft = openraft::Raft<Types, Machine>;
pub type LogId = alias::LogIdOf<Types>;
pub type Vote = openraft::Vote<LeaderId>;
pub type Entry = alias::DefaultEntryOf<Types>;
pub type Membership = openraft::Membership<u64, Member>;
pub type StoredMembership = alias::StoredMembershipOf<Types>;
pub type SnapshotMeta = alias::SnapshotMetaOf<Types>;
pub type Snapshot = alias::SnapshotOf<Types, State>;
pub type LeaderId = openraft::impls::leader_id_adv::LeaderId<u64, u64>;
pub type VoteRequest = openraft::raft::VoteRequest<Types>;
pub type VoteResponse = openraft::raft::VoteResponse<Types>;
pub type ServerMetrics = alias::WatchReceiverOf<Types, openraft::metrics::RaftServerMetrics<Types>>;
pub type WriteError = ClientWriteError<Types>;
pub type InitError = InitializeError<Types>;
pub type ReadError = LinearizableReadError<Types>;
pub type ForwardToLeader = openraft::errors::ForwardToLeader<Types>;
pub type Error<E> = RaftError<Types, E>;
#[cfg(test)]
pub type StorageError = openraft::StorageError<Types>;
