# Declares dragonboat as a built-in product; see ../docs/adding-a-product.md.
class := gateway
order := 20
versions := 4.0.0-20250723143628-076c7f6497dc or later
default-version := 4.0.0-20250723143628-076c7f6497dc
takes := PROFILE SNAPSHOT_EVERY PORT RAFT_PORT

option.SHM := text | @clustered | /dev/shm | tmpfs folder for the log in memory

advice.bandwidth := set EntryCompressionType if the values compress
advice.disk-throughput := set EntryCompressionType if the values compress
advice.election := raise ElectionRTT times RTTMillisecond to {ms} ms | ELECTION_TIMEOUT={ms}ms
advice.lagging-replica := raise CompactionOverhead so that it needs no snapshot | -snapshot-trailing in SERVER_FLAGS
advice.log := WALDir and NodeHostDir
advice.pauses := raise GOGC or GOMEMLIMIT if the pauses are garbage collections
advice.placement := call RequestLeaderTransfer
advice.replication-window := raise MaxSendQueueSize and MaxInMemLogSize if they are set
advice.server-cpu := raise GOMAXPROCS to match
advice.slow-apply := profile Update, and implement IConcurrentStateMachine, which takes batches | -cpuprofile in SERVER_FLAGS
advice.snapshots := raise SnapshotEntries | SNAPSHOT_EVERY
