# Declares nats as a built-in product; see ../docs/adding-a-product.md.
class := system
order := 70
versions := 2.10.0 or later
default-version := 2.15.3
takes := PROFILE PORT PEER_PORT STOCK ENDPOINTS CACERT CERT KEY LOGIN MONITOR_AT

option.MONITOR_PORT := number | @clustered | 8222 | port for HTTP monitoring on each server
option.STREAM := text | diagnose | | stream to watch on an existing cluster; by default the busiest replicated one
build.NATS_VERSION := text | @clustered | | like SERVER_VERSION, but also accepts an unsupported release or a commit
build.NATS_SERVER := path | @clustered | | a server binary to run instead of building one

advice.bandwidth := set the cluster's compression to s2_fast if the messages compress
advice.disk-latency := a sync_interval other than always avoids the wait, but a power failure can then lose acknowledged messages | DURABLE=written
advice.election := NATS fixes its election timeout at 4 to 9 s, so only removing the cause helps
advice.lagging-replica := raise max_outstanding_catchup if it is distant, or move the replica with nats stream cluster peer-remove
advice.log := store_dir
advice.pauses := raise GOGC or GOMEMLIMIT if the pauses are garbage collections
advice.placement := run nats stream cluster step-down, from 2.11 with a preferred server
advice.replication-window := NATS has no setting for it, so divide the subjects among several streams
advice.round-trip := the stream's placement tags select its servers
advice.server-cpu := raise GOMAXPROCS to match
advice.slow-apply := check the disk of store_dir, the stream's compression, and limits that delete on each publish, such as max_msgs_per_subject
advice.snapshots := NATS has no setting for their interval, so lower the stream's max_bytes or max_msgs
