// Package aeron is the client of an Aeron cluster: a session layer of our own on
// the log buffers that aeron-go maps.
//
// # Who does what
//
// An Aeron client sends nothing itself. It writes into a log buffer in shared
// memory, from which a media driver, a process beside it, makes datagrams; what
// comes in, the driver puts into another. A lane claims room in the one and
// polls the other, on its own thread, without a system call. A session with the
// cluster is a protocol on top: messages of a few fixed fields (codec.go) and a
// machine of few states (session.go) that finds the leader, follows it, keeps
// the session alive, and makes it anew. driver.go is the narrow way to aeron-go,
// cnc.go the watch over the driver's life.
//
// aeron-go has a cluster client too. It allocates with each poll, gives up its
// session when the leader changes, waits for fixed times of 5 s and 30 s before
// it tries again, and copies payloads byte by byte.
//
// # What an accepted request means
//
// It is in a log on this host, no more. A publication to a leader that was
// killed counts as connected for 5 s, and what is written until then is gone. A
// leader drops what carries an older term, and says nothing. So whatever is
// outstanding when the cluster names a new leader ends as Unknown: perhaps it
// was committed.
//
// # Waiting
//
// Nothing can be waited for in shared memory, so a lane that parks looks every
// 100 us. That adds 50 us to a latency on average, which is little where
// requests take a millisecond, and PACE=spin adds nothing. When nothing is
// outstanding it looks every millisecond, for the cluster's own news.
//
// # Overload
//
// The client queues up to 16,384 requests of 64 bytes, and the lane drops the rest. A
// client that stops reading its replies blocks all sessions for up to 15 s.
//
// # The commit path
//
// The leader sends its log to the followers while its own archive writes it. Each
// archive syncs whatever has arrived since its last sync, so under load an entry first
// waits half a sync. The flow-control window reopens once a follower has learned the
// commit position and applied the entries, which takes two round trips and a sync.
// Records have the window as aeron.rcv.initial.window.length.
//
// # Pinning
//
// With PIN_CPUS=auto on 8 vCPUs, sender and receiver each get a physical core, and the other
// four threads share two. The client's driver takes the first half of its host's cores, and lanes the last.
//
// # Failover
//
// Failover takes ELECTION_TIMEOUT plus 1 to 1.5 election steps. Sessions survive if a
// running follower takes over. A node that restarts and wins the election closes all
// sessions without telling their clients, which open new ones after twice the timeout,
// and at least 5 s. A node that is paused for aeron.client.liveness.timeout (10 s) exits
// with "service interval exceeded" when it resumes, and a fault run restarts it.
//
// # Aeron's own client
//
// "raftrig aeron java-client" runs the same closed loop with Aeron's Java client, as a
// cross-check. It accepts THREADS, SIZE and BENCH_FLAGS='--warmup 5 --measure 10 --idle spin'.
//
// Aeron's own benchmarks also isolate their cores, pin eight threads, idle without a pause instruction,
// use 64 MiB log terms and an echo without a digest, and offer the C media driver.
//
// # A node's status
//
// The TCP port at offset 9 of a node's ports serves GET /status, in which "applied" is the
// log position in bytes, and GET /writes?first=N&last=N.
package aeron
