# Declares ratis as a built-in product; see ../docs/adding-a-product.md.
class := library
order := 38
versions := 3.1.0 to 3.3
default-version := 3.3.0
takes := PROFILE SNAPSHOT_EVERY PORT RAFT_PORT JAVA JAVA_OPTS

advice.disk-latency := raise raft.server.log.force.sync.num, so that more writes share a sync | --set in SERVER_FLAGS
advice.election := raise raft.server.rpc.timeout.min to {ms} ms, and raft.server.rpc.timeout.max above that | ELECTION_TIMEOUT={ms}ms
advice.lagging-replica := raise raft.grpc.server.leader.outstanding.appends.max if it is distant | --set in SERVER_FLAGS
advice.log := raft.server.storage.dir
advice.pauses := if the pauses are garbage collections, raise -Xmx or use -XX:+UseZGC | JAVA_OPTS
advice.placement := call transferLeadership, or raise that peer's priority
advice.replication-window := raise raft.server.write.element-limit and raft.grpc.server.leader.outstanding.appends.max | --set in SERVER_FLAGS
advice.slow-apply := profile StateMachine.applyTransaction
advice.snapshots := raise raft.server.snapshot.auto.trigger.threshold | SNAPSHOT_EVERY
advice.tcp-window := raise raft.grpc.flow.control.window to match | --set in SERVER_FLAGS
