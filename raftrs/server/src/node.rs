//! The node as the front end sees it: queues to the driver, and what the driver publishes.

use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use gateway::front::{Backend, Outcome};
use gateway::identity::Identity;
use gateway::status::{Change, Leadership, Status};
use raft::RawNode;
use raft::eraftpb::ConfState;
use tokio::sync::{Notify, Semaphore, mpsc, oneshot, watch};
use tokio::time::{sleep, timeout};

use crate::cli::Options;
use crate::driver::Event;
use crate::log::Log;
use crate::{Map, State, VERSION, members};

/// The memory of the writes that have no outcome yet. Further ones wait, and so are not read.
const MAX_PROPOSED_BYTES: usize = 64 << 20;
/// How often a membership change is checked on.
const CHANGE_POLL: Duration = Duration::from_millis(5);

pub struct Node {
    pub options: Options,
    pub events: mpsc::Sender<Event>,
    pub leadership: watch::Sender<Leadership>,
    pub proposals: Mutex<Vec<Proposal>>,
    /// Signals the first of `proposals`.
    pub proposed: Notify,
    /// The driver returns a proposal's `cost` with its outcome.
    pub room: Semaphore,
    pub machine: Mutex<Machine>,
    identity: Identity,
}

pub struct Proposal {
    pub command: Bytes,
    pub outcome: oneshot::Sender<Outcome>,
}

/// The state machine, and what else a status reports.
#[derive(Default)]
pub struct Machine {
    pub state: State,
    pub conf: ConfState,
    pub snapshot: u64,
    pub first: u64,
    pub snapshots_installed: u64,
}

pub fn cost(command: &[u8]) -> usize {
    256 + command.len()
}

pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("a panic ends the process")
}

impl Node {
    pub fn new(options: Options, state: State, events: mpsc::Sender<Event>) -> Self {
        Self {
            events,
            leadership: watch::Sender::new(Leadership { node: options.id, ..Leadership::default() }),
            proposals: Mutex::default(),
            proposed: Notify::new(),
            room: Semaphore::new(MAX_PROPOSED_BYTES),
            machine: Mutex::new(Machine { state, ..Machine::default() }),
            identity: Identity::new(gateway::build!(), options.settings()),
            options,
        }
    }

    /// Has the driver run `call` on the library.
    async fn call<T: Send + 'static>(
        &self,
        call: impl FnOnce(&mut RawNode<Log>) -> Result<T, String> + Send + 'static,
    ) -> Result<T, String> {
        let (sender, result) = oneshot::channel();
        let _ = self.events.send(Event::Call(Box::new(|raft| _ = sender.send(call(raft))))).await;
        result.await.map_err(|_| "the node is stopping")?
    }

    /// Allows `what` that many election timeouts, because the library drops requests without notice.
    async fn within(
        &self,
        timeouts: u32,
        what: &str,
        work: impl std::future::Future<Output = Result<(), String>>,
    ) -> Result<(), String> {
        let limit = timeouts * self.options.tuning.election_timeout;
        timeout(limit, work)
            .await
            .unwrap_or_else(|_| Err(format!("{what} did not complete within {limit:?}")))
    }
}

impl Backend for Node {
    type Pending = oneshot::Receiver<Outcome>;
    type Map = Map;

    const LIBRARY: &'static str = "this server";
    const FOLLOWER_READS: bool = true;

    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }

    fn with_state<T>(&self, read: impl FnOnce(&State) -> T) -> T {
        read(&lock(&self.machine).state)
    }

    fn status(&self) -> Status<'_> {
        let (now, machine) = (*self.leadership.borrow(), lock(&self.machine));
        let waiting = now.node > self.options.voters as u64 && !members::has(&machine.conf, now.node);
        let list = |nodes: &[u64]| {
            let mut nodes = if waiting { Vec::new() } else { nodes.to_vec() };
            nodes.sort_unstable();
            nodes
        };
        Status {
            node: now.node,
            leads: now.leads(),
            leader: now.leader,
            term: now.term,
            applied: machine.state.last_command(),
            count: machine.state.count,
            digest: machine.state.digest_text(),
            snapshot: machine.snapshot,
            first: machine.first,
            version: VERSION,
            durable: self.options.durable.word(),
            log: ["in memory", "raft-engine, written", "raft-engine, synced"][self.options.durable as usize],
            learner: machine.conf.learners.contains(&now.node),
            voters: list(&machine.conf.voters),
            learners: list(&machine.conf.learners),
            snapshots_installed: machine.snapshots_installed,
            identity: Some(&self.identity),
        }
    }

    async fn propose(&self, command: &[u8]) -> Self::Pending {
        let cost = cost(command) as u32;
        // Awaiting a free permit would also yield after 128 of them, and so split a request's batch.
        match self.room.try_acquire_many(cost) {
            Ok(permit) => permit.forget(),
            Err(_) => self.room.acquire_many(cost).await.expect("it is never closed").forget(),
        }
        let (outcome, pending) = oneshot::channel();
        let mut proposals = lock(&self.proposals);
        proposals.push(Proposal { command: Bytes::copy_from_slice(command), outcome });
        if proposals.len() == 1 {
            self.proposed.notify_one();
        }
        pending
    }

    async fn confirm(&self) -> Result<(), String> {
        let read = async {
            let (reader, result) = oneshot::channel();
            let _ = self.events.send(Event::Read(reader)).await;
            result.await.map_err(|_| "the node is stopping")?
        };
        self.within(1, "the confirmation of the leader", read).await
    }

    fn confirms_by_lease(&self) -> bool {
        self.options.tuning.lease()
    }

    async fn change(&self, change: Change, node: u64) -> Option<Result<(), String>> {
        let change = async {
            if !(1..=self.options.peers.len() as u64).contains(&node) {
                return Err(format!("there is no node {node} in --peers"));
            }
            while !self.call(move |raft| members::pursue(raft, change, node)).await? {
                sleep(CHANGE_POLL).await;
            }
            Ok(())
        };
        Some(self.within(3, "the change", change).await)
    }

    async fn campaign(&self) -> Option<Result<(), String>> {
        let campaign = |raft: &mut RawNode<Log>| {
            if raft.raft.term > 0 || !raft.raft.promotable() {
                return Err("this node is not a founder of a new cluster".into());
            }
            raft.campaign().map_err(|e| e.to_string())
        };
        Some(self.within(1, "the campaign", self.call(campaign)).await)
    }

    async fn transfer(&self, to: u64) -> Option<Result<(), String>> {
        let begin = move |raft: &mut RawNode<Log>| {
            members::must_lead(raft)?;
            if !raft.store().conf.voters.contains(&to) {
                return Err(format!("node {to} is not a voter"));
            }
            raft.transfer_leader(to);
            Ok(())
        };
        let transfer = async {
            self.call(begin).await?;
            self.leadership().wait_for(|now| now.leader == to).await.map(drop).map_err(|e| e.to_string())
        };
        Some(self.within(2, "the transfer", transfer).await)
    }
}
