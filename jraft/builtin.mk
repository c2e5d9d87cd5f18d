# Declares jraft as a built-in product; see ../docs/adding-a-product.md.
class := library
order := 37
versions := 1.3.15 to 1.4
default-version := 1.4.1
jit-warmup := 75s
takes := PROFILE SNAPSHOT_EVERY PORT RAFT_PORT JAVA JAVA_OPTS

tune.applyBatch := --apply-batch 32,256,1024
tune.maxEntriesSize := --max-entries 1024,4096
tune.maxReplicatorInflightMsgs := --max-inflight 16,256,1024
tune.JVM := JAVA_OPTS+="-XX:-UseG1GC -XX:+UseSerialGC","-XX:-UseG1GC -XX:+UseParallelGC" | -XX:+UseSerialGC,-XX:+UseParallelGC

advice.disk-latency := raise maxAppendBufferSize if a sync carries that many bytes, 256 KiB by default | --append-buffer-kib in SERVER_FLAGS | cost: longer syncs
advice.election := raise electionTimeoutMs to {ms} | ELECTION_TIMEOUT={ms}ms | cost: slower failover, and lease reads are unsafe until all nodes have the same value
advice.lagging-replica := raise maxReplicatorInflightMsgs and maxEntriesSize if it is distant | --max-inflight and --max-entries in SERVER_FLAGS | cost: memory on the leader
advice.log := logUri
advice.pauses := look for long collections with -Xlog:gc | JAVA_OPTS='auto -Xlog:gc' | cost: a restart of each node
advice.placement := call transferLeadershipTo | cost: writes fail during the handover
advice.replication-window := raise disruptorBufferSize, to a power of two, and maxReplicatorInflightMsgs | --queue and --max-inflight in SERVER_FLAGS | cost: memory, and longer queues under overload
advice.server-cpu := raise applyBatch | --apply-batch in SERVER_FLAGS | cost: a batch holds the node's lock longer
advice.slow-apply := profile StateMachine.onApply | cost: none
advice.snapshots := raise snapshotIntervalSecs | SNAPSHOT_EVERY | cost: a longer log, and slower restarts
