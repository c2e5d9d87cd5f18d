//! The common front end without Raft, to measure what the front end costs.

use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};

use openraft::{CommittedLeaderId, EntryPayload};
use tokio::sync::watch;

use super::{Backend, Pending};
use crate::cli::Frontend;
use crate::identity::Identity;
use crate::machine::Machine;
use crate::members::Change;
use crate::node::{Leadership, Status};
use crate::types::{Entry, LogId};
use crate::write::Write;

/// A leader of term 1 that acknowledges every write at once.
pub struct Null {
    leadership: watch::Sender<Leadership>,
    machine: Machine,
    /// Whether writes are applied to `machine`. Otherwise they are only counted.
    apply: bool,
    counted: AtomicU64,
    identity: Identity,
}

impl Null {
    pub fn new(node: u64, apply: bool, identity: Identity) -> Self {
        let leadership = watch::Sender::new(Leadership { leader: node, term: 1, node });
        Self { leadership, machine: Machine::in_memory(Frontend::Common), apply, counted: 0.into(), identity }
    }
}

pub struct Applied;

impl Pending for Applied {
    fn try_outcome(&mut self) -> Option<bool> {
        Some(true)
    }

    fn poll_outcome(&mut self, _: &mut Context) -> Poll<bool> {
        Poll::Ready(true)
    }
}

impl Backend for Null {
    type Pending = Applied;

    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }

    fn machine(&self) -> &Machine {
        &self.machine
    }

    fn status(&self) -> Status<'_> {
        let state = self.machine.state();
        let count = state.count + self.counted.load(Ordering::Relaxed);
        let status = Status::without_raft(self.leadership.borrow().node, count, &self.identity);
        Status { digest: state.digest_text(), ..status }
    }

    async fn propose(&self, command: &[u8]) -> Applied {
        if self.apply {
            let mut state = self.machine.state();
            let log_id = LogId::new(CommittedLeaderId::new(1, 1), state.count + 1);
            state.apply(Entry { log_id, payload: EntryPayload::Normal(Write::from_command(command)) });
        } else {
            self.counted.fetch_add(1, Ordering::Relaxed);
        }
        Applied
    }

    async fn confirm(&self) -> Result<(), String> {
        Ok(())
    }

    async fn change(&self, _: Change, _: u64) -> Option<Result<(), String>> {
        None
    }
}
