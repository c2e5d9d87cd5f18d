//! The task that owns the library: it steps what has arrived, then sends, stores and applies.

// The stock loop waits for each sync. Under load that adds half a sync before the leader sends,
// and again before it sees the acknowledgement. With asynchronous writes, the loop waits only for
// a write that takes two heartbeat intervals, so that a leader with a stalled disk is replaced.
//
// The library does not expect a log to shrink, as one in memory does on restart, so a leader
// probes a restarted node from scratch. A leader also steps down when it is removed, which the
// library leaves to the application.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Instant;

use gateway::cli::Durable;
use gateway::front::Outcome;
use gateway::status::Leadership;
use raft::eraftpb::{Entry, EntryType, Message, MessageType};
use raft::{ProgressState, RawNode, Ready, SnapshotStatus, StateRole};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, oneshot};
use tokio::task::spawn_blocking;
use tokio::time::{MissedTickBehavior, interval};

use crate::cli::Options;
use crate::disk::{Disk, Write, Writer};
use crate::log::{Log, entry_bytes};
use crate::node::{Node, Proposal, cost, lock};
use crate::peer::{Sender, Transport};
use crate::reads::{self, Reader, Reads};
use crate::retention::Retention;
use crate::{State, members};

/// Each event holds at most one read of a socket, or one frame.
const MAX_EVENTS: usize = 64;
/// The driver waits for the disk when this much is not stored yet.
const MAX_UNSTORED_BYTES: usize = 64 << 20;
/// It also waits for a write that takes this many heartbeat intervals. Heartbeats then stop, so
/// that a leader with a stalled disk is replaced.
const STALLED_HEARTBEATS: u32 = 2;
/// Compaction removes this many entries per `Ready` beyond those applied, so that it causes no pause.
const COMPACTION_STEP: usize = 1024;

pub type Call = Box<dyn FnOnce(&mut RawNode<Log>) + Send>;

pub enum Event {
    Messages(Sender, Vec<Message>),
    /// A MsgSnapshot and its state.
    Snapshot(Sender, Box<(Message, State)>),
    /// Messages to this peer were lost.
    Unreachable(u64),
    /// The end of a transfer to this peer, and whether the snapshot has arrived.
    SnapshotSent(u64, bool),
    /// The index of a snapshot that this node has saved.
    SnapshotSaved(Result<u64, String>),
    Read(Reader),
    Call(Call),
}

pub struct Driver {
    pub node: Arc<Node>,
    raft: RawNode<Log>,
    events: mpsc::Receiver<Event>,
    transport: Transport,
    /// `None` in memory.
    writer: Option<Writer>,
    unstored: VecDeque<Unstored>,
    unstored_bytes: usize,
    /// The term and the vote of the last write.
    vote: (u64, u64),
    /// The proposals of this node's current term as leader, in the order of the log.
    waiters: VecDeque<Waiter>,
    reads: Reads,
    retention: Retention,
    saving: bool,
    /// The state of the snapshot that the library is being given.
    incoming: Option<State>,
    /// The process that each peer last sent from.
    incarnations: HashMap<u64, u64>,
    /// The peers that were probed in this tick.
    probed: Vec<u64>,
}

/// A write in progress, and what follows it: the last `Ready` that it completes, and messages.
struct Unstored {
    ready: u64,
    messages: Vec<Message>,
    bytes: usize,
    since: Instant,
}

struct Waiter {
    term: u64,
    index: u64,
    cost: usize,
    outcome: oneshot::Sender<Outcome>,
}

impl Driver {
    /// Recovers the node's data, and applies what is known to be committed.
    pub async fn start(options: Options, listener: TcpListener) -> Result<Self, String> {
        let (writer, log, state) = match options.durable {
            Durable::Memory => (None, Log::after(&members::founders(&options)), State::default()),
            _ => Disk::open(&options).map(|(disk, log, state)| (Some(Writer::start(disk)), log, state))?,
        };
        let (applied, vote) = (log.applied, (log.hard.term, log.hard.vote));
        let config = raft::Config { applied, ..options.tuning.raft.clone() };
        let logger = crate::warnings::logger();
        let (sender, events) = mpsc::channel(MAX_EVENTS);
        let retention = Retention::new(options.snapshot_head_start());
        let node = Arc::new(Node::new(options, state, sender));
        let mut driver = Self {
            raft: RawNode::new(&config, log, &logger).map_err(|e| e.to_string())?,
            transport: Transport::start(&node, listener)?,
            node,
            events,
            writer,
            unstored: VecDeque::new(),
            unstored_bytes: 0,
            vote,
            waiters: VecDeque::new(),
            reads: Reads::new(),
            retention,
            saving: false,
            incoming: None,
            incarnations: HashMap::new(),
            probed: Vec::new(),
        };
        driver.retention.snapshot = applied;
        driver.process().await?;
        let (conf, options) = (&driver.raft.store().conf, &driver.node.options);
        if let Some(id) =
            conf.voters.iter().chain(&conf.learners).find(|&&id| id > options.peers.len() as u64)
        {
            let dir = options.data.display();
            return Err(format!(
                "{dir}: node {id} was added to this cluster, but is not in --peers: set SPARES"
            ));
        }
        Ok(driver)
    }

    /// Returns only after a failure.
    pub async fn run(mut self) -> Result<(), String> {
        let node = self.node.clone();
        let mut ticks = interval(node.options.tick());
        // After a pause, the missed ticks would start an election before a heartbeat is read.
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                Some(event) = self.events.recv() => self.handle(event).await?,
                () = node.proposed.notified() => {}
                count = next_stored(&mut self.writer) => self.stored(count?),
                _ = ticks.tick() => self.tick().await?,
            }
            for _ in 0..MAX_EVENTS {
                let Ok(event) = self.events.try_recv() else { break };
                self.handle(event).await?;
            }
            self.propose();
            self.process().await?;
        }
    }

    async fn tick(&mut self) -> Result<(), String> {
        let stalled = STALLED_HEARTBEATS * self.node.options.heartbeat();
        // A sole voter wins an election within the tick, and the library asserts that its log is stored.
        let campaigns_alone =
            self.raft.raft.state != StateRole::Leader && self.raft.raft.prs().is_singleton();
        if campaigns_alone || self.unstored.front().is_some_and(|write| write.since.elapsed() >= stalled) {
            self.flush().await?;
        }
        self.probed.clear();
        self.raft.tick();
        Ok(())
    }

    async fn handle(&mut self, event: Event) -> Result<(), String> {
        match event {
            Event::Messages(sender, messages) => {
                self.meet(sender);
                messages.into_iter().for_each(|message| self.step(message));
            }
            Event::Snapshot(sender, snapshot) => {
                self.meet(sender);
                self.incoming = Some(snapshot.1);
                self.step(snapshot.0);
                self.process().await?;
                self.incoming = None;
            }
            Event::Unreachable(peer) => self.raft.report_unreachable(peer),
            Event::SnapshotSent(peer, arrived) => {
                self.retention.sent(peer, arrived);
                let status = if arrived { SnapshotStatus::Finish } else { SnapshotStatus::Failure };
                self.raft.report_snapshot(peer, status);
            }
            Event::SnapshotSaved(index) => {
                self.saving = false;
                self.retention.snapshot = self.retention.snapshot.max(index?);
            }
            Event::Read(reader) => self.reads.add(reader),
            Event::Call(call) => call(&mut self.raft),
        }
        Ok(())
    }

    /// Probes a restarted peer from scratch. The library never lowers what a peer has
    /// acknowledged, but a log in memory is lost, and one that is only written can shrink.
    fn meet(&mut self, Sender { node, incarnation }: Sender) {
        let restarted = self.incarnations.insert(node, incarnation).is_some_and(|known| known != incarnation);
        let next = self.raft.raft.raft_log.last_index() + 1;
        if let Some(progress) = self.raft.raft.mut_prs().get_mut(node).filter(|_| restarted) {
            progress.become_probe();
            (progress.matched, progress.next_idx) = (0, next);
        }
    }

    fn step(&mut self, mut message: Message) {
        let (raft, from) = (&self.raft.raft, message.from);
        let last = raft.raft_log.last_index();
        match message.msg_type {
            // The leader has not yet noticed that this node lost entries. The library would panic.
            MessageType::MsgHeartbeat if message.commit > last => message.commit = 0,
            MessageType::MsgAppendResponse
                if !message.reject && message.index > last && message.term == raft.term =>
            {
                return;
            }
            // A follower would forward it in its sender's name.
            MessageType::MsgReadIndex
                if raft.state != StateRole::Leader || !reads::can_confirm(&self.raft) =>
            {
                return;
            }
            // Each of these makes the library send a probed peer up to a full append again, and
            // reads cause thousands. The next one also confirms the reads of those that are dropped.
            MessageType::MsgHeartbeatResponse
                if raft
                    .prs()
                    .get(from)
                    .is_some_and(|peer| peer.state == ProgressState::Probe && peer.next_idx <= last) =>
            {
                if self.probed.contains(&from) {
                    return;
                }
                self.probed.push(from);
            }
            _ => {}
        }
        // It refuses only the responses of a node that is not a member.
        let _ = self.raft.step(message);
    }

    fn propose(&mut self) {
        let mut proposals = std::mem::take(&mut *lock(&self.node.proposals)).into_iter();
        while proposals.len() > 0 {
            let (term, last, known) =
                (self.raft.raft.term, self.raft.raft.raft_log.last_index(), self.waiters.len());
            let batch = proposals.by_ref().take(self.node.options.tuning.max_batch).zip(last + 1..);
            let entries = batch.map(|(Proposal { command, outcome }, index)| {
                self.waiters.push_back(Waiter { term, index, cost: cost(&command), outcome });
                Entry { data: command, ..Entry::default() }
            });
            let (entries, from) = (entries.collect(), self.node.options.id);
            let message = Message { msg_type: MessageType::MsgPropose, from, entries, ..Message::default() };
            // A follower would forward it. The library appends all entries or none.
            if self.raft.raft.state != StateRole::Leader || self.raft.step(message).is_err() {
                self.publish();
                end(&self.node, self.waiters.drain(known..), Outcome::Rejected);
            }
        }
    }

    /// Does all that the library asks for.
    async fn process(&mut self) -> Result<(), String> {
        let mut applied = 0;
        loop {
            self.publish();
            self.reads.advance(&mut self.raft);
            if !self.raft.has_ready() {
                break;
            }
            let ready = self.raft.ready();
            applied += ready.committed_entries().len();
            self.handle_ready(ready).await?;
        }
        // The next leader commits or replaces the entries of an earlier term.
        let leads = (self.raft.raft.state == StateRole::Leader).then_some(self.raft.raft.term);
        let stale = self.waiters.iter().take_while(|waiter| Some(waiter.term) != leads).count();
        end(&self.node, self.waiters.drain(..stale), Outcome::Unknown);
        self.compact(applied + COMPACTION_STEP);
        Ok(())
    }

    async fn handle_ready(&mut self, mut ready: Ready) -> Result<(), String> {
        // A leader's messages do not wait for its own write.
        let early = ready.take_messages();
        let committed = ready.take_committed_entries();
        self.reads.confirmed(ready.take_read_states());

        let hard = self.raft.raft.hard_state();
        let voted = std::mem::replace(&mut self.vote, (hard.term, hard.vote)) != self.vote;
        // A node that forgot that a change is committed could need the vote of a removed node.
        let reconfigures = committed.iter().any(|entry| entry.entry_type != EntryType::EntryNormal);
        let mut write =
            Write { snapshot: None, entries: ready.take_entries(), hard, vital: voted || reconfigures };
        let restores = !ready.snapshot().is_empty();
        if restores {
            let (metadata, state) = (ready.snapshot().get_metadata(), self.incoming.take());
            let state = state.ok_or("the library has restored a snapshot that did not arrive")?;
            write.snapshot = Some((metadata.clone(), state.clone()));
            write.vital = true;
            self.restore(Log::after(metadata), state);
        }
        let (number, late) = (ready.number(), ready.take_persisted_messages());
        self.raft.mut_store().append(write.entries.iter().cloned());
        self.raft.advance_append_async(ready);
        self.send(early);
        self.store(number, write, late);

        if restores || reconfigures {
            self.flush().await?;
        }
        self.apply(committed)?;
        if !self.node.options.tuning.async_writes || self.unstored_bytes > MAX_UNSTORED_BYTES {
            self.flush().await?;
        }
        Ok(())
    }

    fn restore(&mut self, log: Log, state: State) {
        eprintln!("installing the snapshot at entry {}", log.applied);
        (self.retention.snapshot, self.retention.unsaved_bytes) = (log.applied, 0);
        let mut machine = lock(&self.node.machine);
        machine.snapshots_installed += 1;
        let old =
            (std::mem::replace(self.raft.mut_store(), log), std::mem::replace(&mut machine.state, state));
        spawn_blocking(move || drop(old));
    }

    /// Begins the write of a `Ready`. Its `messages` are sent when it and all earlier ones are stored.
    /// A new commit index alone is left to the next write.
    fn store(&mut self, ready: u64, write: Write, mut messages: Vec<Message>) {
        match (&self.writer, self.unstored.back_mut()) {
            (Some(writer), _) if write.vital || !write.entries.is_empty() => {
                let bytes = write.entries.iter().map(entry_bytes).sum();
                self.unstored_bytes += bytes;
                self.unstored.push_back(Unstored { ready, messages, bytes, since: Instant::now() });
                // A thread that has ended has reported why.
                let _ = writer.writes.send(write);
            }
            (_, Some(previous)) => {
                previous.ready = ready;
                previous.messages.append(&mut messages);
            }
            _ => {
                self.raft.on_persist_ready(ready);
                self.send(messages);
            }
        }
    }

    fn stored(&mut self, count: usize) {
        for _ in 0..count {
            let write = self.unstored.pop_front().expect("the writer reports each write once");
            self.unstored_bytes -= write.bytes;
            self.raft.on_persist_ready(write.ready);
            self.send(write.messages);
        }
    }

    async fn flush(&mut self) -> Result<(), String> {
        while !self.unstored.is_empty() {
            let count = next_stored(&mut self.writer).await?;
            self.stored(count);
        }
        Ok(())
    }

    fn send(&mut self, messages: Vec<Message>) {
        for mut message in messages {
            let to = message.to;
            if message.msg_type == MessageType::MsgSnapshot {
                // Like etcd, send the current state. Its configuration includes a new member.
                message.mut_snapshot().set_metadata(self.raft.store().metadata());
                self.retention.sending(to, self.raft.store().applied);
                self.transport.send_snapshot(message, lock(&self.node.machine).state.clone());
            } else if !self.transport.send(message) {
                self.raft.report_unreachable(to);
            }
        }
    }

    fn apply(&mut self, entries: Vec<Entry>) -> Result<(), String> {
        let is_write = |entry: &Entry| entry.entry_type == EntryType::EntryNormal && !entry.data.is_empty();
        gateway::cost::pay(entries.iter().filter(|entry| is_write(entry)));
        let (mut machine, mut ended) = (lock(&self.node.machine), 0);
        for entry in entries {
            self.retention.unsaved_bytes += entry_bytes(&entry);
            self.raft.mut_store().applied = entry.index;
            if self.waiters.get(ended).is_some_and(|w| (w.term, w.index) == (entry.term, entry.index)) {
                ended += 1;
            }
            if entry.entry_type != EntryType::EntryNormal {
                members::apply(&mut self.raft, &entry)?;
            } else if is_write(&entry) {
                machine.state.apply_command(entry.index, entry.data);
            }
        }
        drop(machine);
        end(&self.node, self.waiters.drain(..ended), Outcome::Applied);
        self.raft.advance_apply();
        Ok(())
    }

    /// Begins a snapshot if one is due, removes up to `most` entries, and updates the status.
    fn compact(&mut self, most: usize) {
        let (tuning, mut machine) = (&self.node.options.tuning, lock(&self.node.machine));
        let (applied, size) = (self.raft.store().applied, machine.state.size());
        if !self.saving && self.retention.snapshot_due(tuning, applied, size) {
            self.retention.snapshot_began();
            if let Some(writer) = &self.writer {
                let (disk, events) = (writer.disk.clone(), self.node.events.clone());
                let (metadata, state) = (self.raft.store().metadata(), machine.state.clone());
                self.saving = true;
                spawn_blocking(move || {
                    let saved = disk.compact(&metadata, &state).map(|()| applied);
                    let _ = events.blocking_send(Event::SnapshotSaved(saved));
                });
            } else {
                self.retention.snapshot = applied;
            }
        }
        let raft = &self.raft.raft;
        self.retention
            .follow(|peer| (raft.state == StateRole::Leader).then_some(raft.prs().get(peer)?.matched));
        self.retention.compact(tuning, self.raft.mut_store(), size, most);
        let log = self.raft.store();
        (machine.snapshot, machine.first) = (self.retention.snapshot, log.first());
        if machine.conf != log.conf {
            machine.conf = log.conf.clone();
        }
    }

    /// Tells the clients who leads. A leader that is transferring its leadership rejects writes,
    /// and so names nobody.
    fn publish(&self) {
        let raft = &self.raft.raft;
        let leader = if raft.lead_transferee.is_some() { 0 } else { raft.leader_id };
        let now = Leadership { leader, term: raft.term, node: raft.id };
        if *self.node.leadership.borrow() != now {
            self.node.leadership.send_replace(now);
            match leader {
                0 => eprintln!("term {}: no leader", now.term),
                _ => eprintln!("term {}: node {leader} leads", now.term),
            }
        }
    }
}

async fn next_stored(writer: &mut Option<Writer>) -> Result<usize, String> {
    match writer {
        Some(writer) => writer.stored.recv().await.ok_or("the log's thread has ended")?,
        None => std::future::pending().await,
    }
}

fn end(node: &Node, waiters: impl Iterator<Item = Waiter>, outcome: Outcome) {
    let mut freed = 0;
    for waiter in waiters {
        freed += waiter.cost;
        let _ = waiter.outcome.send(outcome);
    }
    node.room.add_permits(freed);
}
