// Package dragonboat puts github.com/lni/dragonboat/v4 behind the gateway.
//
// It uses asynchronous proposals without a session, and a state machine that takes batches.
// No client is answered before the state machine of this node has applied its command.
// README.md lists the departures, and logdb.go has those of the log store.
//
// # The end of a proposal
//
// The library tells the end of a proposal on a channel of its own. One goroutine
// waits for all of them in the order in which they were made (type queue), so
// that a wake-up is paid for a batch. A leader that steps down hears
// nothing of proposals that the next one overwrites: they end as uncertain after
// another election's time. The library forwards what is proposed on a follower;
// here a node that does not lead rejects it.
//
// # Memory and disk
//
// A node in memory has our log store (memoryLog), and snapshots that share the state
// machine's values (states). The library's few other files are on a tmpfs, in a directory
// that the node empties when it starts and removes when it stops. So it
// begins from nothing each time. It has forgotten how it voted
// and what it acknowledged, which Raft does not allow for: one node at a time
// may be lost and rejoin, provided it stays away longer than an election takes.
// When a majority is lost at the same time, acknowledged writes are lost.
//
// The library ends a replica that has lost its log: the leader's heartbeats
// speak of commits that the replica does not have. Its remedy is to replace the
// replica by one with a new number, which costs the group two changes of
// membership while it is short of a node. A heartbeat may always tell of fewer
// commits than there are, so the transport of a node in memory does that (clamp):
// the leader then learns from a rejected append where the follower's log ends,
// and sends entries from there or a snapshot. A leader that gets no proposals
// appends nothing and would not learn it, so the follower makes an empty one,
// which takes an index and is not a request.
//
// With a data directory nothing is clamped. A node then survives the kill of its
// process at any moment, and with -durable synced that of its host.
//
// # Faults that the library does not survive
//
// Where the library cannot go on, as on a full disk, it panics in goroutines of
// its own. It does so through its logger, which here says why in one line and
// ends the process. A failed fsync is the exception: that panics directly, with
// a stack trace.
package dragonboat
