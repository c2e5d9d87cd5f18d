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
// # Tail latency on a small host
//
// On two cores, the servers keep p99 low with BURST=10, but not reliably with one request at a
// time. The slowest requests have three causes:
//
//   - The client's lane takes a third of a core. A follower on that core falls behind, and
//     any delay of the other follower then stalls the quorum.
//   - The garbage collector is slow to mark a log that has an object per entry, as the
//     libraries' own stores do. The tuned hashiraft and etcdraft use serve.PackedLog instead.
//   - With one processor, Go's scheduler runs the background sweeper before it polls the
//     network, so a node reads nothing meanwhile. GOMAXPROCS=2 does not lower the p99.
//
// GODEBUG=gctrace=1 logs the collections. SERVER_FLAGS='-trace {dir}/trace' writes an execution
// trace, -cpuprofile a CPU profile, and -memprofile the profile of the largest heap.
//
// # Runtime settings
//
// Nodes that share a host use at most half of its cores each, and a timer slack of 1 ms, which
// reduces wakeups. With DURABLE=synced they use at least two processors and the default slack,
// because a goroutine in fsync would otherwise keep the only processor from sending.
//
// Unless GOGC or GOMEMLIMIT is set, the server lets a small heap grow by up to 192 MiB, to make
// collections rare. From 128 MiB of state, it aims the heap at 2.2 times the state, which costs CPU
// time with small values.
//
// The log is held for a follower that receives a snapshot, to prevent a snapshot loop.
// SNAPSHOT_EVERY=100 SERVER_FLAGS='-snapshot-hold 0' provokes such a loop.
package gateway
