# Declares hashiraft as a built-in product; see ../docs/adding-a-product.md.
class := gateway
order := 10
versions := 1.6.0 or later
default-version := 1.7.2
takes := PROFILE SNAPSHOT_EVERY PORT RAFT_PORT

tune.MaxAppendEntries := -max-append=64,256,1024
tune.MaxRPCsInFlight := -max-rpcs-in-flight=2,16,128
tune.BatchApplyCh := -batch-apply=false,true
tune.CommitTimeout := -commit-timeout=10ms,50ms
tune.GOGC := GOGC=400
tune.GOMAXPROCS := GOMAXPROCS=1,2,4

advice.disk-latency := set BatchApplyCh and raise MaxAppendEntries, to at most 1024, so that more writes share a sync | PROFILE=tuned, or -max-append in SERVER_FLAGS | cost: Apply can exceed its timeout
advice.election := raise HeartbeatTimeout, ElectionTimeout and LeaderLeaseTimeout to {ms} ms | ELECTION_TIMEOUT={ms}ms | cost: slower failover, and possibly elections until all nodes have the same value
advice.lagging-replica := raise MaxAppendEntries, to at most 1024, if it is distant, and TrailingLogs if it receives snapshots | -max-append and -snapshot-trailing in SERVER_FLAGS | cost: memory, and a longer log
advice.placement := call LeadershipTransferToServer | cost: writes fail during the handover
advice.replication-window := raise MaxAppendEntries, to at most 1024, and then MaxRPCsInFlight | -max-append and -max-rpcs-in-flight in SERVER_FLAGS | cost: memory, and over 2 RPCs in flight add latency under load on a short link
advice.server-cpu := raise GOMAXPROCS to match, if it is set | cost: a restart of each node
advice.slow-apply := profile FSM.Apply, and implement BatchingFSM | -cpuprofile in SERVER_FLAGS | cost: a write is answered only after its whole batch
advice.snapshots := raise SnapshotThreshold and SnapshotInterval | SNAPSHOT_EVERY | cost: a longer log, and slower restarts

bug.raft-530 := without pre-vote, a returning follower deposes the leader | in: 1.6.0 to 1.6.1 | violates: keeps-leader | see: https://github.com/hashicorp/raft/pull/530
bug.raft-695 := a deposed leader logs writes in its successor's term | in: 1.6.0 to 1.8.0 | violates: writes:lost, replicas | after: pause | see: https://github.com/hashicorp/raft/issues/695
bug.raft-696 := two timed-out transfers make a leader refuse all writes | in: 1.6.0 to 1.8.0 | violates: serves | after: transfer | text: leadership transfer in progress | see: https://github.com/hashicorp/raft/issues/696
bug.raft-697 := a deposed leader stays in a loop of snapshots | in: 1.6.0 to 1.8.0 | violates: recovers:stuck | text: previous log term mis-match | see: https://github.com/hashicorp/raft/issues/697
bug.raft-697-pause := a paused node stays in a loop of snapshots | in: 1.6.0 to 1.8.0 | violates: recovers:stuck | after: pause | text: failed to get previous log | see: https://github.com/hashicorp/raft/issues/697
