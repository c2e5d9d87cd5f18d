// Package etcd is the client of etcd's own servers, which are not changed.
//
// It speaks gRPC on sockets that the lane polls (packages h2 and follow): each request
// is a call of its own, a KV.Put or a KV.Range, and many share a connection. Nothing
// is allocated on the path of a request. That also holds for the transactions, lists and
// watches of the Kubernetes workload; what precedes and follows it uses etcd's own client.
//
// # Who leads
//
// A node is asked by Maintenance.Status, and each answer to a request has the term: a
// new one says that the leader may be another. All members take requests and pass them
// on, but what a follower has passed on to a leader that died ends late and unknown.
//
// # How writes end
//
//	answer                                      applied  outcome
//	OK                                          yes      OK
//	"etcdserver: no leader"                     no       sent to the next leader
//	"raft proposal dropped": it hands over      no       sent to the next leader
//	"etcdserver: too many requests"             no       Failed
//	the request or the login is bad             no       Failed
//	"mvcc: database space exceeded"             perhaps  Unknown
//	any other error, or the connection is lost  perhaps  Unknown
//
// What fills the database is applied, and answered with an error all the same. Each
// request carries "hasleader: true": without it a server that has no leader keeps the
// request, and it is applied late or never.
//
// # What the diagnosis reads
//
// All releases from 3.4 to 3.7 report:
//
//   - alarms, the quota, open files, restarts, leader changes, failed proposals, and failed
//     sends to each peer;
//   - requests by type, and failed and rejected ones by method and gRPC code;
//   - bytes to and from clients, watchers, slow watchers, events, keys and expired leases;
//   - log syncs, database commits, snapshots, compactions and defragmentations;
//   - CPU time, memory and garbage collections.
//
// 3.7 times requests on the member that received them; older releases require
// --metrics=extensive. The execution time of log entries is reported from 3.5, that of
// ranges from 3.6, and that of a read-only Txn never. From 3.6, a member does not report
// its status while it defragments. The election timeout is known only if the command line
// sets it.
//
// Streams, status requests, member lists and health checks do not count as requests, but
// the bytes include raftrig's own status replies, about 100 per second. A write that its
// client cancels shows only as a failed proposal. A compaction's pause is its longest batch.
// A round trip is the lower edge of the lower quartile of etcd's histogram. It is lower
// still in a member's first minutes, and a busy host adds a millisecond or two.
//
// A round trip covers the member's lifetime, so a recent change does not show. etcd times an
// operation when it ends, so one that outlasts the observation is missed. Before 3.7, requests are
// timed only with --metrics=extensive, and a read-only Txn counts as a write.
//
// A page is limited to 8 MiB and 5 s, and is matched to its member by etcd_server_id. A
// member whose name does not resolve counts as down, and a load requires its address. Runs
// on raftrig's own cluster scrape less often (see benchmarkEvery). With CLIENT_AT, the pages
// cross the emulated network, and count in its bytes and packets per write.
//
// To test the diagnosis with another release:
//
//	ETCD_SERVER=/path/to/etcd go test ./etcd -run Diagnose
//
// # The safety check
//
// The check compares the order and revisions of the run's writes, and HashKV up to 500,000
// revisions. A put sent after another was acknowledged must have a higher revision.
//
// The compact step first notes the writes that it will discard. After any other compaction, writes
// are only counted, but final values and replicas are still compared. A later verify has only
// the counts and HashKV.
//
// # Logins
//
// A request whose token has expired is resent after a new login, which counts as latency.
package etcd
