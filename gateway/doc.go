// Package gateway is the front end and the client that the Raft libraries in Go share. An
// adapter implements [Replica], and package serve makes a server program of it.
//
// Requests that are scheduled together share a message. Reads share confirmations of
// leadership, which overlap and begin at least 1 ms apart while one is outstanding.
//
// # Signals
//
// The servers report all signals of docs/frontend.md. They read the clock twice per applied
// batch and per sync, and compute the rest when asked. An adapter contributes these:
//
//   - For the apply time, it applies through [Stamps.Apply].
//   - For snapshots, it takes them through [Stamps.Snapshot], and saves them within
//     [Stamps.Saving].
//   - For the sync time, which includes the write, it reports Writing and Written to
//     [Stamps.Reached].
//   - For the commit index, it has the method CommitIndex() uint64.
//
// With the stock profile, dragonboat reports neither of the last two.
//
// # Stages
//
// The time after a write's commit counts as apply. An adapter reports [Committed] to [Stamps.Reached].
// If a slow state machine can delay that report, the adapter also calls [Stamps.Queued] or [Stamps.Polled].
package gateway
