// Package nats is the client of NATS JetStream: it publishes to a stream with a
// replica on each server, and waits for the acknowledgements.
//
// It speaks the protocol of NATS on sockets that the lane polls (packages follow and
// sock). Many publishes are under way on one connection, their answers come in any order
// and are matched by the subject that they go to, and nothing is allocated on the path
// of a request.
//
// A message in the stream is a write. There is no read: a JetStream server answers
// one from its own replica, whoever leads.
//
// # The commit path
//
// The leader stores an append in its log, and with sync_interval: always syncs it, before it
// sends it (sendAppendEntryLocked in the server's raft.go). A follower's sync then follows.
//
// # The survey
//
// The diagnosis reports these causes from its two surveys:
//
//   - no-quorum: the meta group, a stream or a consumer has no majority, or no leader in
//     both readings.
//   - writes-refused: a stream that discards new messages is at max_bytes, max_msgs or
//     max_msgs_per_subject; an account or tier is at max_file or max_memory; or a server is
//     at max_file_store or max_memory_store.
//   - limit-reached: a consumer is at max_ack_pending, and stops or delivers under half of
//     what arrives; or max_waiting, max_connections or max_subscriptions is reached. If API
//     requests also fail, max_streams, max_consumers, max_ha_assets and reserved storage count.
//   - consumer-stalled: a consumer's readers get nothing, or mostly redeliveries.
//   - node-down, lagging-replica: a replica is offline or over a second behind, or a mirror
//     or source has no contact.
//   - slow-clients: a server counts slow consumers.
//   - api-failing: 60% of the API's requests fail, or 500 are in its queue.
//
// Through the client port, a survey takes one request per 256 streams, and one per stream
// that has consumers. A page of /jsz may have 32 MiB, and must begin within 5 s. Benchmark
// runs make no survey.
//
// A survey is limited to 30 s and 100,000 streams and consumers. It omits limits that discard
// old messages, and has an account's connection limit only if that refuses raftrig's login.
// The servers time the round trips, so hosts that are short of CPU inflate them.
//
// # The followed stream
//
// By default it is the replicated, unsealed stream that gains the most messages in one second,
// among the first 4,096. Without a meta leader the streams cannot be listed, so the diagnosis waits
// 15 s for an election and then follows none. These sources are read once per second:
//
//   - A PING to each server shows whether it is up, and its reply time. An existing cluster
//     gets six more, to catch pauses.
//   - The stream's information shows the leader, each replica's lag, messages, bytes, and
//     whether the stream is full or sealed.
//   - /varz has CPU time, GOMAXPROCS, memory, restarts and sync_interval.
//   - /routez has the round trips between the servers, and the bytes sent and pending.
//   - /raftz, which early 2.10 releases lack, has the term, the committed and applied index,
//     pending proposals and snapshots.
//
// The pages are read at MONITOR_AT, or else at MONITOR_PORT of each server's address; no
// other port is tried. A page counts only if it is from a server of this cluster.
//
// # Failover
//
// A new leader serves once its first entry commits. If its only follower must catch up
// first, those replies do not count toward the quorum (runCatchup in the server's raft.go),
// so the leader waits a second for the next heartbeat. It waits several if the follower has
// itself just been partitioned. With SERVER_FLAGS=-D, the log shows "Being asked to catch up
// follower" between "Switching to leader" and "new stream leader".
//
// Whichever node leads when it applies an entry acknowledges it, so a publish can get two
// replies; the client ignores the second unless it has a new sequence.
// A fault run never creates a stream again that the nodes had stored on disk. It
// reports that the stream has vanished, which is a safety violation if no node has it.
//
// # Large state and replacement
//
// The state is the stream's messages. PRELOAD=1 replaces them with KEYS new ones, and the
// load appends more. Memory storage keeps them on Go's garbage-collected heap, so a node
// needs several times their size. A replacement scales the stream up, removes the old server
// from the meta group through a system account, and scales down.
//
// # Older releases
//
// In 2.10, a leader cannot name its successor, so a transfer makes leaders step down until the
// requested node leads.
package nats
