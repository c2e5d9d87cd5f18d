# Declares jraft as a built-in product; see ../docs/adding-a-product.md.
class := library
order := 37
versions := 1.3.15 to 1.4
default-version := 1.4.1
takes := PROFILE SNAPSHOT_EVERY PORT RAFT_PORT JAVA JAVA_OPTS

advice.disk-latency := raise maxAppendBufferSize, so that more writes share a sync | --append-buffer-kib in SERVER_FLAGS
advice.election := raise electionTimeoutMs to {ms} | ELECTION_TIMEOUT={ms}ms
advice.lagging-replica := raise maxReplicatorInflightMsgs and maxEntriesSize if it is distant | --max-inflight and --max-entries in SERVER_FLAGS
advice.log := logUri
advice.pauses := if the pauses are garbage collections, raise -Xmx or use -XX:+UseZGC | JAVA_OPTS
advice.placement := call transferLeadershipTo, or raise that node's electionPriority
advice.replication-window := raise disruptorBufferSize and maxReplicatorInflightMsgs | --queue and --max-inflight in SERVER_FLAGS
advice.server-cpu := raise applyBatch | --apply-batch in SERVER_FLAGS
advice.slow-apply := profile StateMachine.onApply
advice.snapshots := raise snapshotIntervalSecs | SNAPSHOT_EVERY
