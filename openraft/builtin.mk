# Declares openraft as a built-in product; see ../docs/adding-a-product.md.
class := library
order := 30
versions := 0.9.17 to 0.9, 0.10.2 to 0.10
default-version := 0.10.2
takes := PROFILE SNAPSHOT_EVERY PORT RAFT_PORT

option.WORKERS := number | @starting | | threads per server; by default one per physical core
option.HEARTBEAT := number | @starting | | heartbeat interval in milliseconds; by default a tenth of the election timeout
build.CARGO := text | @clustered | cargo | the cargo command that builds the server

tune.api_batch_linger_ms := --batch-linger-ms 0,1,5
tune.broadcast_submitted_on_append := --early-broadcast false,true
tune.max_payload_entries := --max-payload 300,1024,4096
tune.snapshot_policy := --snapshot-every 20000,100000,500000 | LogsSinceLast(20000),LogsSinceLast(100000),LogsSinceLast(500000)
tune.worker_threads := WORKERS=1,2,4

advice.append-timeout := raise heartbeat_interval, after which an append of 0.9 times out, to {ms} ms, and keep both election timeouts above twice that | HEARTBEAT={ms}, and ELECTION_TIMEOUT at least 6 times that | cost: slower failover
advice.disk-latency := return from RaftLogStorage::append before the sync, so that appends share one; this requires 0.10 | cost: the log store needs a thread that syncs
advice.election := raise election_timeout_min and election_timeout_max in proportion, until their sum is {ms} ms | ELECTION_TIMEOUT={ms}ms | cost: slower failover, and lease reads are unsafe until all nodes have the same values
advice.lagging-replica := raise max_payload_entries if it is distant, and max_in_snapshot_log_to_keep so that it needs no snapshot | --max-payload and --keep in SERVER_FLAGS | cost: a longer log, and with 0.9 an append fails if it outlasts heartbeat_interval
advice.replication-window := raise max_payload_entries, and with 0.10 pipeline the appends in stream_append | --max-payload in SERVER_FLAGS | cost: with 0.9, an append fails if it outlasts heartbeat_interval
advice.server-cpu := raise Tokio's worker_threads to match | WORKERS | cost: a restart of each node
advice.slow-apply := profile RaftStateMachine::apply | cost: none
advice.snapshots := raise LogsSinceLast in snapshot_policy | SNAPSHOT_EVERY | cost: a longer log, and slower restarts
