# Declares dragonboat as a built-in product; see ../docs/adding-a-product.md.
class := gateway
order := 20
versions := 4.0.0-20250723143628-076c7f6497dc or later
default-version := 4.0.0-20250723143628-076c7f6497dc
takes := PROFILE SNAPSHOT_EVERY PORT RAFT_PORT

option.SHM := text | @clustered | /dev/shm | tmpfs folder for the files of a node in memory

tune.SnapshotEntries := -snapshot-threshold=32768,131072,524288
tune.GOGC := GOGC=400
tune.GOMAXPROCS := GOMAXPROCS=1,2,4

advice.bandwidth := set EntryCompressionType to Snappy if the values compress | cost: CPU
advice.disk-throughput := set EntryCompressionType to Snappy if the values compress | cost: CPU
advice.election := raise ElectionRTT until it lasts {ms} ms | ELECTION_TIMEOUT={ms}ms | cost: slower failover
advice.lagging-replica := if it receives snapshots, raise CompactionOverhead | -snapshot-trailing in SERVER_FLAGS | cost: a longer log
advice.log := WALDir and NodeHostDir
advice.placement := call RequestLeaderTransfer | cost: writes fail during the handover
advice.replication-window := raise MaxSendQueueSize and MaxInMemLogSize unless they are 0, which is unlimited | cost: memory on the leader
advice.server-cpu := raise GOMAXPROCS to match, if it is set | cost: a restart of each node
advice.slow-apply := profile Update, and implement IConcurrentStateMachine, which takes batches | -cpuprofile in SERVER_FLAGS | cost: lookups and snapshots then run concurrently with Update
advice.snapshots := raise SnapshotEntries | SNAPSHOT_EVERY | cost: a longer log, and slower restarts

bug.tan-torn-write := tan does not recover from a torn write | in: 4.0.0-20250723143628-076c7f6497dc | violates: recovers | after: power-off | text: tan: crc mismatch | see: docs/bugs.md
