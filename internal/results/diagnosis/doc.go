// Package diagnosis explains a run's latency, throughput and elections from what was observed.
//
// It asks three questions. Whether the cluster works is for the failures, which come first. Where
// the time goes is for the accounts. Why is for the rules of the median, each of which recognizes
// one lasting condition, and for the spells of the tail, each of which gets what coincides with it.
// A finding's standing decides which others it hides, and the latency that it explains ranks it.
//
// Rules see only a view, which lacks the requested conditions and the fault script.
// That no rule applies shows nothing: "none" has requirements, each of which needs evidence.
// Times are in seconds. docs/diagnosis.md says what each cause means.
//
// The thresholds of 5 ms and 25 ms come from etcd's FAQ, which allows a p99 of 10 ms for a sync and 25
// ms for a commit. The 100 ms are etcd's limit for a slow apply. The other thresholds are raftrig's
// own.
//
// # Failures
//
//   - node-down: on an existing cluster, "no quorum" requires that the members that answer report no
//     leader or too few peers, or that the silent ones come back as new processes.
//   - partition: for three readings, every member answers but one lacks a peer.
//   - requests-rejected: at least 10 requests, and 2% as many as were served, had one client error.
//   - api-failing: 60% of JetStream's API requests fail, or 500 are waiting.
//   - lagging-replica: a replica is 1 s behind, or 0.2 s and falling back steadily, or a mirror has
//     lost its origin.
//
// # The median
//
// The median is normal up to the client's round trip + 2 quorum round trips + 6 syncs + an allowance,
// with more for large values and bursts. The allowance is 5 ms where servers share a host, or may do so.
// On hosts of their own it is 1.5 floors (at least 0.5 ms) plus a request's CPU time, up to those 5 ms.
// Servers that spin need no wakeups, and get only what raises their second round trip to 0.25 ms.
//
// A round trip or sync that was not observed counts as 0 for "normal", and as 2 ms for "high".
// If only part of the window was slow, for three readings or more,
// that part is diagnosed, and so is a member whose clients alone are slow.
//
// A node counts only if it serves the slow requests or the fastest quorum needs it. A saturated
// resource counts only if the median is high or unknown, or the loop is closed. The step is 5 ms, or a
// quarter of a missed SLO's bound if that is less.
//
//   - disk-latency: syncs take a step, a busy disk syncs once per write, or the database's commits take
//     25 ms. Utilization alone is no evidence, because group commit keeps any disk busy.
//   - disk-throughput: a busy disk's syncs take 5 ms and three times as long as its fastest. If the
//     fastest is unknown, each sync must write 256 KiB, or the device's own counters must show a queue.
//   - round-trip: the quorum is a step from even the best leader. The estimates of a server's first
//     three minutes count only if the client's own round trips support them.
//   - placement: another leader would save a step and 30%, or the client is a step from the leader.
//   - tcp-window: data waits 5 ms in the socket at an unchanged round trip, or five requests'
//     worth of retransmissions come with a high p99. UDP sockets count if they drop datagrams in most seconds while latency is high.
//   - bandwidth: data waits and the round trip has grown by 30%, or it waits 250 ms in a server's own
//     queue. Large writes count if they hold up the link, or cannot cross it within an append timeout.
//   - replication-window: writes per round trip match the product's declared window, or writes queue at
//     a distance while nothing is saturated. A leader also counts if it sends twice the bytes that the
//     load needs while TCP loses nothing, as braft does without its append cache.
//   - server-cpu: a node is throttled 5% of the time, uses 80% of its cores, or answers most pings 5 ms
//     late. A busy host, and then a thread of the leader that runs 90% of the time, count only if
//     nothing else explains the symptom.
//   - slow-apply: the state machine is 70% busy, or applying takes 5 ms and a large part of the
//     latency.
//   - load-generator: the client is 95% busy, stalled for 100 ms, or causes half of the latency by
//     sending late.
//
// # The tail
//
// The tail is a symptom if p99 is over three times p50, if it misses the SLO, or if any request takes
// 100 ms longer than usual. A watch has no percentiles, so it also counts a delay of 25 ms and five
// times the usual latency that a third of its seconds have.
//
// Each second with such a request is a spell. It gets the interruption that happened at that time, on a
// node that the request needed, and lasted at least a third as long. A cause is named if it has a
// quarter of the spells' time (half, with only one spell), or a long stall. Whatever is in progress
// during an interruption is timed as long too, so each of these hides the later ones:
//
//   - defragmentation: etcd defragmented its database.
//   - pauses: the process was stopped or frozen.
//   - server-cpu: a quota stopped the process.
//   - disk-stalls, slow-apply: a leader that got new proposals finished no sync, or a node with committed
//     entries applied none, for the window's last 2.5 readings or longer.
//   - server-cpu: one of the process's threads waited for a core.
//   - pauses: the process collected garbage, or answered a ping late while the observer was punctual. A
//     watch requires two such replies, or 300 ms.
//   - snapshots: one batch of a compaction blocked writes.
//   - disk-stalls: a sync took three times the usual, or a commit of the database was long.
//   - slow-apply: one apply was long.
//
// If most seconds of an open loop fall behind, occasional stalls are no cause unless their time
// accounts for a third of the shortfall.
//
// An activity that coincides with the spells, or with half of a slow median's time, replaces its
// effects:
//
//   - snapshots: three quarters of the spells' time come with a snapshot or compaction, and most of
//     those come with a spell.
//   - watchers: a watcher is behind, or each write has 20 events and there are 5,000 per second.
//   - expensive-requests: reads return 5 MB/s in replies of 200 kB, or take 30% of the time. It also
//     applies if leases expire at 100 per second, large writes arrive at 2 MB/s, one type of request
//     takes ten times as long as the commonest, requests that neither read nor write come with 5 ms of
//     CPU time each beyond the other members', or there are 2,000 reads per second and ten per write.
//
// # The requirements of "none"
//
//   - No alarm: a run had every write acknowledged. A watch has read the alarms, and every stream and
//     consumer.
//   - Requests succeed: a run had every request served. In a watch, the servers count no failed
//     request, and accepted a write in about the last third of the window.
//   - Members: there is a leader, every member always answered, and its lag is known. In a watch, none
//     restarted, and their connections were read.
//   - The median is normal: the client's, or in a watch that of every member that times writes.
//   - The tail is normal: p99 is at most three times p50, the SLO was met, and no unexplained request
//     took 500 ms, which is the limit of etcdctl check perf. In a watch, at most two spells, or one per
//     15 s, are unexplained, and none of 250 ms.
//   - Syncs and round trips were observed, or the median is below 3.5 ms. If the servers time no syncs,
//     a normal median suffices.
//   - The signals of stalls were read, or no request of a run took 100 ms.
//   - CPU and connections or queues were read, or a run's p99 is normal too.
//
// A signal may have gaps of 2.5 readings, plus a sixteenth of a window of over 60. One that the cluster
// does not have is excused only if every source could be read. A record without signals never gets
// "none".
//
// # Advice
//
// For etcd and NATS, a test follows each advised setting and procedure on the default release,
// under writes, and then finds every acknowledged write on every member.
//
// # Limits
//
// Evidence is matched by the second and by its length. Of several delays in one second, only the
// longest is explained.
//
// Round trips are the shortest that TCP has seen, so under jitter they and the observed floor are
// below the mean.
//
// A link near its capacity drops bursts, which shrinks TCP's window. Unless its queue persists, that
// reads as tcp-window instead of bandwidth. UDP drops are not read on the client's side. A partition is
// identified only if the servers report their peers, and have noticed it.
package diagnosis
