//! What openraft is told of this application: a write, a member, an entry.

use gateway::kv::Command;
use serde::{Deserialize, Serialize};

pub use crate::release::types::*;

/// A member of the cluster, as the membership keeps it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Address of its API, host:port.
    pub addr: String,
    /// Which life of the node is meant. A node without its old log is another
    /// Raft node, although it has the same number: see `peer`.
    #[serde(skip)]
    pub incarnation: u64,
    /// Drawn by the node that initialised the cluster, the same for all members.
    #[serde(skip)]
    pub cluster: u64,
}

/// How much memory an entry takes, about, in bytes.
pub fn entry_bytes(entry: &Entry) -> usize {
    const FIXED: usize = 128;
    match &entry.payload {
        openraft::EntryPayload::Normal(write) => FIXED + write.bytes().len(),
        _ => FIXED,
    }
}
