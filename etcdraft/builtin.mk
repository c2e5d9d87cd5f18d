# Declares etcdraft as a built-in product; see ../docs/adding-a-product.md.
class := gateway
order := 15
versions := 3.7.0 to 3.7
default-version := 3.7.0
takes := PROFILE SNAPSHOT_EVERY PORT RAFT_PORT

tune.MaxInflightMsgs := -max-inflight=64,512,1024
tune.AsyncStorageWrites := -async-writes=false,true
tune.GOGC := GOGC=400
tune.GOMAXPROCS := GOMAXPROCS=1,2,4

advice.disk-latency := keep AsyncStorageWrites on, so that a sync delays no messages | -async-writes in SERVER_FLAGS | cost: the application must serve the storage messages
advice.election := raise ElectionTick until it lasts {ms} ms | ELECTION_TIMEOUT={ms}ms | cost: slower failover
advice.lagging-replica := raise MaxInflightMsgs if it is distant, and keep more entries in Compact so that it needs no snapshot | -max-inflight and -snapshot-trailing in SERVER_FLAGS | cost: memory, and a longer log
advice.placement := call TransferLeadership | cost: writes fail during the handover
advice.replication-window := raise MaxInflightMsgs or MaxSizePerMsg, or batch proposals | -max-inflight and -max-batch in SERVER_FLAGS | cost: memory on the leader
advice.server-cpu := raise GOMAXPROCS to match, if it is set | cost: a restart of each node
advice.slow-apply := profile the handling of CommittedEntries, and move it off the Ready loop | -cpuprofile in SERVER_FLAGS | cost: the application must bound the unapplied entries
advice.snapshots := apply more entries between calls of CreateSnapshot and Compact | SNAPSHOT_EVERY | cost: a longer log, and slower restarts
