# Declares braft as a built-in product; see ../docs/adding-a-product.md.
class := library
order := 35
takes := PROFILE PORT RAFT_PORT
data := written

option.WORKLOAD := exchange, compare-exchange | @loading | exchange | compare-exchange runs the reference harness's chains
option.CACHE := boolean | @starting | 1 | cache AppendEntries that arrive out of order
option.PIPELINE := number | @starting | 4 | AppendEntries in flight per follower; when tuned, one per 2 ms of round trip if that is more, up to 64
option.MAX_ENTRIES_SIZE := number | @starting | | entries in flight per follower; by default 1024, times PIPELINE when tuned
option.APPLY_BATCH := number | @starting | 32 | requests appended to the log at once
option.SNAPSHOT_INTERVAL := number | @starting | 10 | seconds between snapshots; 0 disables them
option.THREADS_SERVER := number | @starting | | worker threads per server; by default one per core, at least 9
option.LEASE := boolean | @starting | | enable the leader lease, for CONSISTENCY=lease
build.BRAFT_PREFIX := path | @clustered | | folder in which brpc and braft are installed
build.BRAFT_SERVER := path | @clustered | | a server binary to run instead of building one
build.BRAFT_VERSION := text | @clustered | | braft's version, for the record
build.CMAKE_TOOLCHAIN_FILE := path | @clustered | | toolchain file for the CMake build of the server

tune.raft_max_parallel_append_entries_rpc_num := PIPELINE=1,4,16,32
tune.raft_enable_append_entries_cache := CACHE=0,1 | false,true
tune.raft_max_entries_size := MAX_ENTRIES_SIZE=1024,8192,32768
tune.raft_apply_batch := APPLY_BATCH=32,256

advice.disk-latency := raise raft_max_append_buffer_size if a sync carries that many bytes, 256 KiB by default | cost: longer syncs
advice.election := raise election_timeout_ms to {ms} | ELECTION_TIMEOUT={ms}ms | cost: slower failover, and lease reads are unsafe until all nodes have the same value
advice.lagging-replica := if it is distant, raise raft_max_entries_size, and raft_max_parallel_append_entries_rpc_num with raft_enable_append_entries_cache | MAX_ENTRIES_SIZE, PIPELINE and CACHE | cost: memory
advice.log := log_uri
advice.placement := call transfer_leadership_to | cost: writes fail during the handover
advice.replication-window := raise raft_max_entries_size, and raft_max_parallel_append_entries_rpc_num with raft_enable_append_entries_cache | MAX_ENTRIES_SIZE, PIPELINE and CACHE | cost: memory
advice.resent-appends := set raft_enable_append_entries_cache, with raft_max_append_entries_cache_size at least raft_max_parallel_append_entries_rpc_num | CACHE=1 | cost: memory on the followers
advice.server-cpu := raise bthread_concurrency to match, and raft_apply_batch | THREADS_SERVER and APPLY_BATCH | cost: more threads, and a batch holds the node's lock longer
advice.slow-apply := profile StateMachine::on_apply | cost: none
advice.snapshots := raise snapshot_interval_s | SNAPSHOT_INTERVAL | cost: a longer log, and slower restarts
