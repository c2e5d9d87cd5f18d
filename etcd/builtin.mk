# Declares etcd as a built-in product; see ../docs/adding-a-product.md.
class := system
order := 65
versions := 3.4.0 to 3.4.45, 3.5.0 to 3.7
default-version := 3.7.5
takes := PROFILE SERVER_CONFIG SNAPSHOT_EVERY PORT PEER_PORT STOCK ENDPOINTS CACERT CERT KEY LOGIN MONITOR_AT LOGS PROMETHEUS PROMETHEUS_HEADERS SINCE UNTIL MATCH

variable.ETCDCTL_ENDPOINTS := ENDPOINTS
variable.ETCDCTL_CACERT := CACERT
variable.ETCDCTL_CERT := CERT
variable.ETCDCTL_KEY := KEY
unread.ETCDCTL_USER := a login comes only from LOGIN, a file that holds name:password
unread.ETCDCTL_PASSWORD := a login comes only from LOGIN, a file that holds name:password
unread.ETCDCTL_AUTH_JWT_TOKEN := a login comes only from LOGIN, a file that holds name:password
unread.ETCDCTL_INSECURE_SKIP_TLS_VERIFY := raftrig always verifies a server's certificate, with CACERT or the system's CAs
unread.ETCDCTL_INSECURE_TRANSPORT := raftrig uses TLS only with https:// or a certificate
unread.ETCDCTL_DISCOVERY_SRV := raftrig finds the members only from ENDPOINTS

option.WORKLOAD := plain, kubernetes | @loading | plain | kubernetes sends conditional updates, lists, leases and watches instead of plain puts
build.ETCD_VERSION := text | @clustered | | like SERVER_VERSION, but also accepts an unsupported release or a commit
build.ETCD_SERVER := path | @clustered | | a server binary to run instead of building one

tune.backend-batch-limit := --backend-batch-limit=1000,10000,100000
tune.backend-batch-interval := --backend-batch-interval=20ms,100ms,500ms
tune.GOGC := GOGC=100,400
tune.GOMAXPROCS := GOMAXPROCS=1,2,4

advice.election := raise --election-timeout to {ms} on one member at a time | ELECTION_TIMEOUT={ms}ms | cost: a failed or frozen leader blocks writes for up to twice that, and the shortest lease lasts 1.5 times that | steps: restart-the-members
advice.lagging-replica := if the leader keeps logging "sending merged snapshot", raise --snapshot-catchup-entries, which is --experimental-snapshot-catchup-entries in 3.5, from 3.5.14 | SNAPSHOT_EVERY | cost: memory for that many entries, and a rolling restart | steps: restart-the-members
advice.log := --wal-dir or --data-dir | steps: move-the-log
advice.no-space := etcd refuses writes until you make room and disarm its NOSPACE alarm | cost: defragmenting blocks one member at a time, and a larger quota takes disk and memory | steps: recover-from-a-full-etcd-database
advice.corrupt := do not disarm it yet: compare the members' hashes, and replace a member if it alone differs | cost: one voter fewer until its successor has caught up | steps: replace-an-etcd-member
advice.pauses := look for the pause in the host's kernel log | cost: none
advice.collections := etcd reports this time as garbage collection: if its host does not swap and it uses under half of its memory limit, raise GOGC from 100 to 200 | cost: half as much heap again, and a rolling restart | steps: restart-the-members
advice.placement := run etcdctl move-leader | cost: writes fail during the handover | steps: move-the-leader
advice.replication-window := etcd's window is fixed, so combine up to 128 writes to different keys in a Txn | cost: they share one revision, and fail together
advice.server-cpu := raise GOMAXPROCS to match, if it is set | cost: a rolling restart | steps: restart-the-members
advice.slow-apply := find the requests that etcd logs with "took too long", and the clients that send them | cost: none
advice.compaction := if the disk's syncs are otherwise fast, halve --compaction-batch-limit, which is 1000 by default and --experimental-compaction-batch-limit before 3.6 | SERVER_FLAGS | cost: longer compactions, and a rolling restart | steps: restart-the-members
advice.snapshots := etcd's Raft snapshot is small, but it first commits the database and then syncs a file, so check the disk's latency at those times | cost: none
advice.defragmentation := etcd never defragments by itself: find the job or operator that does, and check that it takes one member at a time, outside busy hours and only when much space is free | cost: none
advice.expensive-reads := find the clients that list without a limit: etcd logs a request of over 300 ms as "request stats", with the client's address, the key range and the response size | cost: none
advice.large-writes := find the clients that write these values: etcd logs a request of over 300 ms as "request stats", with the client's address, the key and the request size | cost: none
advice.expensive-requests := find these requests in etcd's log: "took too long" shows what took over 100 ms to execute, and "request stats" has the client's address from 300 ms; each Authenticate checks a password hash, so clients should reuse their tokens | cost: none
advice.slow-watcher := find the client of that member whose watch starts at an old revision or reads too slowly: etcd blocks writes while it rereads the history, so the writes that it logs as "took too long" are victims | cost: none
advice.watch-fanout := find the clients of that member that watch the same keys, and whether they can share a watch, because etcd sends each event to every watcher separately | cost: none
advice.lease-expiry := find the clients whose leases expire together, and whether they failed to renew them: each expiry is a write, which blocks others until all of the lease's keys are gone | cost: none
advice.restarts := keep its data directory, and find why it ends: read the end of its previous log for a panic or a signal, and look for the OOM killer or a failing liveness probe | cost: none
advice.partition := check the firewall, routes and certificates between the members' peer URLs (port 2380 by default); etcd logs the peer and the error as "prober detected unhealthy status" | cost: none

log.start := ^starting an etcd server|^(etcdmain: )?etcd Version:
log.shutdown := received signal; shutting down|received [a-z]+ signal, shutting down|^closed etcd server
log.election := (?:elected leader|changed leader from [0-9a-f]+ to) ([0-9a-f]+) at term (?P<term>[0-9]+)
log.campaign := is starting a new election
log.disk-stalls := ^slow fdatasync|sync duration of
log.writes-refused.no-space := database space exceeded|exceed(s|ed) backend quota|alarm NOSPACE raised|^alarm raised.* alarm=NOSPACE
log.writes-refused.corrupt := etcdserver: corrupt cluster|alarm CORRUPT raised|^alarm raised.* alarm=CORRUPT|found hash mismatch|found different hash values|hashes must match|Detected compaction hash mismatch

bug.etcd-13766 := a crash under load makes a replica skip entries | in: 3.5.0 to 3.5.2 | violates: writes:lost, replicas | nodes: 3, 5 | after: kill, power-off | see: https://github.com/etcd-io/etcd/issues/13766
bug.etcd-14370 := a single node loses an acknowledged write | in: 3.4.0 to 3.4.20, 3.5.0 to 3.5.4 | violates: writes:lost, history, watches:increasing-revisions, watches:same-event | nodes: 1 | after: kill, power-off | see: https://github.com/etcd-io/etcd/issues/14370
bug.etcd-14685 := writes are applied twice after a crash in a defragmentation | in: 3.5.0 to 3.5.5 | violates: writes:twice, replicas | after: defragment | see: https://github.com/etcd-io/etcd/issues/14685
bug.etcd-15220 := a progress notification overtakes events | in: 3.5.0 to 3.5.7 | violates: watches:bookmarkable, watches:ordered | see: https://github.com/etcd-io/etcd/issues/15220
bug.etcd-15247 := a stalled leader revokes renewed leases | in: 3.5.0 to 3.5.12 | violates: leases | after: stall-disk, slow-disk | see: https://github.com/etcd-io/etcd/issues/15247
bug.etcd-15271 := a watch goes back in time after its node receives a snapshot | in: 3.5.0 to 3.5.7 | violates: watches:start-revision, watches:unique | nodes: 3, 5 | text: restored mvcc store | see: https://github.com/etcd-io/etcd/issues/15271
bug.etcd-17529 := a slow watch loses events in a compaction | in: 3.5.0 to 3.5.12 | violates: watches:reliable | after: compact | see: https://github.com/etcd-io/etcd/issues/17529
bug.etcd-18089 := a watch drops a delete at the compacted revision | in: 3.5.0 to 3.5.15 | violates: watches:resumable, watches:atomic, watches:reliable | after: compact | see: https://github.com/etcd-io/etcd/issues/18089
bug.etcd-19179 := a watch misses a delete after a compaction | in: 3.5.16 to 3.5.17 | violates: watches:resumable, watches:atomic, watches:reliable | after: compact | see: https://github.com/etcd-io/etcd/issues/19179
bug.etcd-20221 := a watch reports progress before its start | in: 3.5.0 to 3.5.21, 3.6.0 to 3.6.1 | violates: watches:progress-before-start | see: https://github.com/etcd-io/etcd/issues/20221
bug.etcd-20418 := a deposed leader serves a stale read | in: 3.4.20 to 3.4.41, 3.5.0 to 3.5.27, 3.6.0 to 3.6.8 | violates: history, watches:increasing-revisions | nodes: 3, 5 | after: delay, pause | see: https://github.com/etcd-io/etcd/issues/20418
bug.etcd-paused-lease := a paused leader revokes a renewed lease | in: 3.5.0 to 3.7.5 | violates: leases | after: pause | see: docs/bugs.md
bug.etcd-snapshot-order := a follower cannot restart after two snapshots at once | in: 3.7.0 to 3.7.5 | violates: recovers | text: wal: slice bounds out of range | see: docs/bugs.md
