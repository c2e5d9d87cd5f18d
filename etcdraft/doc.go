// Package etcdraft puts etcd's Raft library behind the gateway.
//
// The library decides, and does nothing else: its RawNode takes messages,
// proposals and ticks, and says what is to be stored, sent and applied. What is
// around it is here: an event loop (loop.go), what arrives for it (mailbox.go),
// a transport (transport.go, wire.go), and storage (storage.go, memory.go, disk.go).
//
// # The loop
//
// One goroutine has the library. It takes together what has arrived while it was
// busy: all proposals go into the log in one message, all messages are stepped,
// and then the library is asked once. Messages that promise durability are sent
// after the write, and all others of a leader before it. Entries are applied once
// they are committed and durable on this node. The stock profile waits for each
// sync, as etcd does. The tuned one uses AsyncStorageWrites, as CockroachDB does:
// the loop goes on, and the writes that arrive meanwhile share the next sync.
//
// # The end of a proposal
//
// A proposal is Rejected when the library has dropped it, which it does before
// it appends, or when it never got to the library. Appended ones wait in the
// order of the log and are Applied with their entry (loop.waiter). When the node
// steps down, those that are left are Uncertain: whoever leads next may
// have them and commit them, or not.
//
// # Memory and disk
//
// Without a data directory log, vote and term live in memory and die with the
// process. A node that comes back has forgotten how it voted and what it
// acknowledged, which Raft does not allow for: one node at a time may be lost
// and rejoin, provided it stays away longer than an election takes. When a
// majority is lost at the same time, acknowledged writes are lost.
//
// The library is made for nodes that remember. A leader which believes that a
// follower has an entry sends it claims about that entry, on which a follower
// that has lost it panics. So nodes tell each other which process they are when
// they connect, messages for one process are not given to the next, and a
// leader forgets what it knew about a peer that has become another process: see
// node.relink.
//
// With a data directory everything is in raft-wal before it is
// acknowledged, and the last snapshot in a file. A node then survives the kill of
// its process at any moment, and with -durable synced that of its host.
//
// # Several groups
//
// Each Raft group is a node, and they share a host (host.go). A mux (groups.go) replaces the
// node's loop (grouploop.go) and its writes (groupcommit.go). The groups have one log on disk
// (sharedlog.go, records.go), and a snapshot file each (snapshotfiles.go).
//
// # Workarounds
//
// A leader handles one heartbeat response per tick from a follower that it probes, because each
// resends up to 1 MiB.
//
// A read waits until an entry of the leader's term has been applied, which the library omits for a
// single voter.
package etcdraft
