# Declares hashiraft as a built-in product; see ../docs/adding-a-product.md.
class := gateway
order := 10
versions := 1.6.0 or later
default-version := 1.8.0
takes := PROFILE SNAPSHOT_EVERY PORT RAFT_PORT

advice.disk-latency := set BatchApplyCh and raise MaxAppendEntries, so that more writes share a sync | PROFILE=tuned, or -max-append in SERVER_FLAGS
advice.election := raise HeartbeatTimeout, ElectionTimeout and LeaderLeaseTimeout to {ms} ms | ELECTION_TIMEOUT={ms}ms
advice.lagging-replica := raise MaxAppendEntries and MaxRPCsInFlight if it is distant, and TrailingLogs so that it needs no snapshot | -max-append, -max-rpcs-in-flight and -snapshot-trailing in SERVER_FLAGS
advice.pauses := raise GOGC or GOMEMLIMIT if the pauses are garbage collections
advice.placement := call LeadershipTransferToServer
advice.replication-window := raise MaxAppendEntries and MaxRPCsInFlight | -max-append and -max-rpcs-in-flight in SERVER_FLAGS
advice.server-cpu := raise GOMAXPROCS to match
advice.slow-apply := profile FSM.Apply, and implement BatchingFSM | -cpuprofile in SERVER_FLAGS
advice.snapshots := raise SnapshotThreshold and SnapshotInterval | SNAPSHOT_EVERY
