//! The common front end without Raft, to measure what the front end costs.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::task::{Context, Poll};

use tokio::sync::watch;

use super::{Backend, Outcome, Pending};
use crate::identity::Identity;
use crate::kv::{Command, KvMap};
use crate::state::State;
use crate::status::{Leadership, Status};

/// A leader of term 1 that acknowledges every write at once.
pub struct Null<C> {
    leadership: watch::Sender<Leadership>,
    state: Mutex<State<KvMap<C>>>,
    /// Whether writes are applied to `state`. Otherwise they are only counted.
    apply: bool,
    counted: AtomicU64,
    version: &'static str,
    identity: Identity,
}

impl<C> Null<C> {
    pub fn new(node: u64, apply: bool, version: &'static str, identity: Identity) -> Self {
        let leadership = watch::Sender::new(Leadership { leader: node, term: 1, node });
        Self { leadership, state: Mutex::default(), apply, counted: 0.into(), version, identity }
    }

    fn state(&self) -> MutexGuard<'_, State<KvMap<C>>> {
        self.state.lock().expect("the lock is not poisoned")
    }
}

pub struct Applied;

impl Pending for Applied {
    fn try_outcome(&mut self) -> Option<Outcome> {
        Some(Outcome::Applied)
    }

    fn poll_outcome(&mut self, _: &mut Context) -> Poll<Outcome> {
        Poll::Ready(Outcome::Applied)
    }
}

impl<C: Command> Backend for Null<C> {
    type Pending = Applied;
    type Map = KvMap<C>;

    const LIBRARY: &'static str = "this server";

    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }

    fn with_state<T>(&self, read: impl FnOnce(&State<Self::Map>) -> T) -> T {
        read(&self.state())
    }

    fn status(&self) -> Status<'_> {
        let state = self.state();
        let count = state.count + self.counted.load(Ordering::Relaxed);
        let status = Status::without_raft(self.leadership.borrow().node, count, self.version, &self.identity);
        Status { digest: state.digest_text(), ..status }
    }

    async fn propose(&self, command: &[u8]) -> Applied {
        if self.apply {
            crate::cost::pay([command]);
            let mut state = self.state();
            let index = state.count + 1;
            state.apply_command(index, C::copy(command));
        } else {
            self.counted.fetch_add(1, Ordering::Relaxed);
        }
        Applied
    }

    async fn confirm(&self) -> Result<(), String> {
        Ok(())
    }
}
