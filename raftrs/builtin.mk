# Declares raftrs as a built-in product; see ../docs/adding-a-product.md.
class := library
order := 32
versions := 0.7.0
default-version := 0.7.0
takes := PROFILE SNAPSHOT_EVERY PORT RAFT_PORT WORKERS CARGO

tune.max_size_per_msg := --max-size-per-msg 65536,1048576
tune.max_inflight_msgs := --max-inflight 256,2048,8192
tune.skip_bcast_commit := --skip-bcast-commit false,true
tune.advance_append_async := --async-writes false,true
tune.worker_threads := WORKERS=1,2,4

advice.disk-latency := write with advance_append_async, so that a sync does not block the Ready loop | --async-writes in SERVER_FLAGS | cost: the application must hold back persisted_messages and on_persist_ready until the sync
advice.election := raise election_tick until it lasts {ms} ms | ELECTION_TIMEOUT={ms}ms | cost: slower failover
advice.lagging-replica := raise max_inflight_msgs if it is distant, and keep more log so that it needs no snapshot | --max-inflight and --keep in SERVER_FLAGS | cost: memory, and a longer log
advice.placement := call transfer_leader | cost: writes fail during the handover
advice.replication-window := raise max_size_per_msg and max_inflight_msgs | --max-size-per-msg and --max-inflight in SERVER_FLAGS | cost: memory on the leader
advice.server-cpu := keep skip_bcast_commit on and batch proposals | --skip-bcast-commit and --max-batch in SERVER_FLAGS | cost: followers apply later, which delays their reads
advice.slow-apply := profile the handling of committed_entries, and move it off the Ready loop with advance_apply_to | cost: the application must bound the unapplied entries
advice.snapshots := apply more entries between compactions of the Storage | SNAPSHOT_EVERY | cost: a longer log, and slower restarts
