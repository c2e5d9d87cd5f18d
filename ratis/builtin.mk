# Declares ratis as a built-in product; see ../docs/adding-a-product.md.
class := library
order := 38
versions := 3.1.0 to 3.3
default-version := 3.3.0
jit-warmup := 145s
takes := PROFILE SNAPSHOT_EVERY PORT RAFT_PORT JAVA JAVA_OPTS

tune.raft.grpc.server.leader.outstanding.appends.max := --set raft.grpc.server.leader.outstanding.appends.max=2,8,128
tune.raft.server.log.appender.buffer.element-limit := --set raft.server.log.appender.buffer.element-limit=256,1024
tune.raft.server.log.appender.wait-time.min := --set raft.server.log.appender.wait-time.min=0ms,1ms,5ms
tune.raft.server.log.force.sync.num := --set raft.server.log.force.sync.num=128,4096
tune.JVM := JAVA_OPTS+=-XX:+UseG1GC,-XX:+UseSerialGC,-XX:+UseParallelGC | -XX:+UseG1GC,-XX:+UseSerialGC,-XX:+UseParallelGC

advice.disk-latency := raise raft.server.log.force.sync.num if a sync carries that many entries, 128 by default | --set in SERVER_FLAGS | cost: longer syncs
advice.election := raise raft.server.rpc.timeout.min to {ms} ms, and raft.server.rpc.timeout.max above that | ELECTION_TIMEOUT={ms}ms | cost: slower failover, and possibly elections and unsafe lease reads until all nodes have the same value
advice.lagging-replica := raise raft.grpc.server.leader.outstanding.appends.max if it is distant | --set in SERVER_FLAGS | cost: memory on the leader
advice.log := raft.server.storage.dir
advice.pauses := look for long collections with -Xlog:gc | JAVA_OPTS='auto -Xlog:gc' | cost: a restart of each node
advice.placement := call transferLeadership | cost: writes fail during the handover
advice.replication-window := raise raft.server.write.element-limit and raft.grpc.server.leader.outstanding.appends.max | --set in SERVER_FLAGS | cost: memory on the leader
advice.slow-apply := profile StateMachine.applyTransaction | cost: none
advice.snapshots := raise raft.server.snapshot.auto.trigger.threshold | SNAPSHOT_EVERY | cost: a longer log, and slower restarts
advice.tcp-window := raise raft.grpc.flow.control.window to match | --set in SERVER_FLAGS | cost: memory per connection

bug.ratis-slow-repair := a former leader discards its entries one at a time | in: 3.3.0 | violates: recovers | after: cut | text: Failed appendEntries, previous log entry | see: docs/bugs.md
