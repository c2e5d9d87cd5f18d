# Declares etcd as a built-in product; see ../docs/adding-a-product.md.
class := system
order := 65
versions := 3.4.0 to 3.4.45, 3.5.0 to 3.7
default-version := 3.7.5
takes := PROFILE SNAPSHOT_EVERY PORT PEER_PORT STOCK ENDPOINTS CACERT CERT KEY LOGIN MONITOR_AT

option.WORKLOAD := plain, kubernetes | @loading | plain | kubernetes sends conditional updates, lists, leases and watches instead of plain puts
build.ETCD_VERSION := text | @clustered | | like SERVER_VERSION, but also accepts an unsupported release or a commit
build.ETCD_SERVER := path | @clustered | | a server binary to run instead of building one

advice.election := raise --election-timeout to {ms} on all members, and --heartbeat-interval to a tenth of that | ELECTION_TIMEOUT={ms}ms
advice.lagging-replica := raise --snapshot-catchup-entries (from 3.6) so that it needs no snapshot | SNAPSHOT_EVERY
advice.log := --wal-dir or --data-dir
advice.pauses := raise GOGC or GOMEMLIMIT if the pauses are garbage collections
advice.placement := run etcdctl move-leader
advice.replication-window := etcd's window is fixed, so combine writes in a Txn
advice.server-cpu := raise GOMAXPROCS to match
advice.slow-apply := find the requests that etcd logs with "took too long", and split large ranges, deletes and transactions
advice.snapshots := raise --snapshot-count; for compactions, lower --compaction-batch-limit (--experimental-compaction-batch-limit before 3.6), and defragment off-peak | SNAPSHOT_EVERY and SERVER_FLAGS
