//! With `ReadOnlyOption::LeaseBased`, a partitioned leader serves a stale read, although all clocks
//! tick together. It checks its quorum once per election timeout, against the replies since the
//! previous check, so it can lead for almost two timeouts. Its followers wait for only one.
//!
//! The tests pass while the library behaves so. They need only the crates raft and slog: copy this
//! file into `tests/`, and run `cargo test --test stale_lease_read`.

use raft::eraftpb::Message;
use raft::storage::MemStorage;
use raft::{Config, RawNode, ReadOnlyOption, StateRole};

const ELECTION_TICKS: usize = 20;
const HEARTBEAT_TICKS: usize = 2;

/// A replica of one register.
struct Node {
    raft: RawNode<MemStorage>,
    value: String,
    /// The value that a read has returned.
    read: Option<String>,
}

impl Node {
    fn new(id: u64, read_only_option: ReadOnlyOption) -> Self {
        // Fixes the random timeout at 22, 24 or 26 ticks. The default range is 20 to 39.
        let timeout = ELECTION_TICKS + 2 * id as usize;
        let config = Config {
            election_tick: ELECTION_TICKS,
            heartbeat_tick: HEARTBEAT_TICKS,
            min_election_tick: timeout,
            max_election_tick: timeout + 1,
            check_quorum: true,
            pre_vote: true,
            read_only_option,
            ..Config::new(id)
        };
        let storage = MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        Self { raft: RawNode::new(&config, storage, &logger).unwrap(), value: String::new(), read: None }
    }

    fn leads(&self) -> bool {
        self.raft.raft.state == StateRole::Leader
    }

    /// Stores, applies and reads what is ready, and returns the messages to send.
    fn process(&mut self) -> Vec<Message> {
        let mut ready = self.raft.ready();
        self.raft.store().wl().append(ready.entries()).unwrap();
        if let Some(state) = ready.hs() {
            self.raft.store().wl().set_hardstate(state.clone());
        }
        for entry in ready.committed_entries().iter().filter(|entry| !entry.data.is_empty()) {
            self.value = String::from_utf8(entry.data.to_vec()).unwrap();
        }
        let messages = [ready.take_messages(), ready.take_persisted_messages()].concat();
        let (number, reads) = (ready.number(), ready.take_read_states());
        self.raft.advance_append_async(ready);
        self.raft.on_persist_ready(number);
        self.raft.advance_apply();
        for read in reads {
            assert!(read.index <= self.raft.raft.raft_log.applied);
            self.read = Some(self.value.clone());
        }
        messages
    }
}

struct Cluster {
    nodes: [Node; 3],
    /// Whether the messages from and to node 1 are lost.
    partitioned: bool,
}

impl Cluster {
    fn node(&mut self, id: u64) -> &mut Node {
        &mut self.nodes[id as usize - 1]
    }

    fn settle(&mut self) {
        while let Some(node) = self.nodes.iter_mut().find(|node| node.raft.has_ready()) {
            for message in node.process() {
                if !self.partitioned || message.from != 1 && message.to != 1 {
                    self.node(message.to).raft.step(message).unwrap();
                }
            }
        }
    }

    fn tick(&mut self, ticks: usize) {
        for _ in 0..ticks {
            self.nodes.iter_mut().for_each(|node| _ = node.raft.tick());
            self.settle();
        }
    }

    fn await_leader(&mut self, id: u64) {
        for _ in 0..2 * ELECTION_TICKS {
            self.tick(1);
            if self.node(id).leads() {
                return;
            }
        }
        panic!("node {id} was not elected");
    }

    fn write(&mut self, id: u64, value: &str) {
        self.node(id).raft.propose(vec![], value.into()).unwrap();
        self.settle();
        assert_eq!(self.node(id).value, value);
    }

    /// Allows the read two election timeouts.
    fn read(&mut self, id: u64) -> Option<String> {
        self.node(id).raft.read_index(b"read".to_vec());
        self.settle();
        self.tick(2 * ELECTION_TICKS);
        self.node(id).read.take()
    }
}

/// Reads from a partitioned leader after its successor has overwritten "old".
fn read_from_deposed_leader(option: ReadOnlyOption) -> Option<String> {
    let mut cluster = Cluster { nodes: [1, 2, 3].map(|id| Node::new(id, option)), partitioned: false };
    cluster.await_leader(1);
    cluster.write(1, "old");
    assert_eq!(cluster.read(1).as_deref(), Some("old"));

    // The leader has just checked its quorum. The replies to this heartbeat satisfy its next check.
    cluster.tick(HEARTBEAT_TICKS);
    cluster.partitioned = true;
    cluster.await_leader(2);
    cluster.write(2, "new");

    let value = cluster.read(1);
    assert!(!cluster.node(1).leads(), "check_quorum must depose it in the end");
    value
}

#[test]
fn a_lease_read_is_stale() {
    assert_eq!(read_from_deposed_leader(ReadOnlyOption::LeaseBased).as_deref(), Some("old"));
}

#[test]
fn a_safe_read_is_refused() {
    assert_eq!(read_from_deposed_leader(ReadOnlyOption::Safe), None);
}
