# Declares nats as a built-in product; see ../docs/adding-a-product.md.
class := system
order := 70
versions := 2.10.0 or later
default-version := 2.15.3
takes := PROFILE SERVER_CONFIG PORT PEER_PORT STOCK ENDPOINTS CACERT CERT KEY LOGIN MONITOR_AT LOGS SINCE UNTIL

option.MONITOR_PORT := number | @clustered | 8222 | port for HTTP monitoring on each server
option.STREAM := text | diagnose | | stream to watch on an existing cluster; by default the busiest replicated one
build.NATS_VERSION := text | @clustered | | like SERVER_VERSION, but also accepts an unsupported release or a commit
build.NATS_SERVER := path | @clustered | | a server binary to run instead of building one

tune.GOGC := GOGC=400
tune.GOMAXPROCS := GOMAXPROCS=1,2,4

advice.bandwidth := if the messages compress, set compression: s2_fast in the cluster block of one server at a time | cost: CPU, and a rolling restart | steps: restart-the-members
advice.delivery-limit := nats consumer info shows its outstanding acks; a message with a delayed NAK counts until it is acknowledged | cost: none
advice.election := NATS fixes its election timeout at 4 to 9 s, so only removing the cause helps | cost: none
advice.lagging-replica := look for "Slow Consumer" and "Catchup" in its log and the leader's | cost: none
advice.log := store_dir | steps: move-the-log
advice.no-quorum := nats stream report shows each replica, and two replicas survive no failure | cost: none
advice.no-space := the stream discards new messages at that limit: check that its consumers keep up, or raise the limit if the account and the servers have room | cost: that much more storage on each replica
advice.pauses := look for the pause in the host's kernel log | cost: none
advice.placement := run nats stream cluster step-down, from 2.11 with --preferred | cost: writes fail during the handover | steps: move-the-leader
advice.redeliveries := compare ack_wait in nats consumer info with the time that a whole batch takes | cost: none
advice.replication-window := NATS has no setting for it | cost: none
advice.server-cpu := raise GOMAXPROCS to match, if it is set | cost: a rolling restart | steps: restart-the-members
advice.slow-apply := check whether the disk of store_dir is saturated, with iostat -x | cost: none
advice.slow-clients := the log calls them "Slow Consumer", and /connz?state=closed lists them | cost: none
advice.snapshots := NATS has no setting for their interval: check whether the disk of store_dir is saturated, with iostat -x | cost: none

log.start := ^Starting nats-server
log.shutdown := ^Initiating Shutdown|^Entering lame duck mode|^Server Exiting
log.election := new metadata leader: (.*)|Self is new JetStream cluster metadata leader|new stream leader for
log.slow-clients := cid:.*Slow Consumer Detected
log.writes-refused.offline := JetStream out of (space|.*resources)
log.writes-refused.full := resource limits exceeded for (server|account)|maximum (bytes|messages) exceeded
log.limit-reached.connection-limit := maximum (account active )?(connections|subscriptions) exceeded
log.requests-rejected := maximum payload exceeded
log.api-failing.api-queue := JetStream API (info )?queue limit reached
log.no-quorum := has NO quorum, stalled

bug.nats-6188 := a stream is deleted after a power failure | in: 2.10.0 to 2.10.22 | violates: writes, recovers, serves | after: power-off | text: Detected orphaned stream | see: https://github.com/nats-io/nats-server/issues/6188
bug.nats-slow-repair := a deposed leader discards its uncommitted entries at one per second | in: 2.12.1 to 2.15.4 | violates: recovers:stuck, serves | text: Expected first catchup entry to be a snapshot | see: docs/bugs.md
bug.nats-6027 := a deposed leader keeps and applies entries that had no quorum | in: 2.10.0 to 2.10.22 | violates: writes:lost, writes:refused, replicas | nodes: 3, 5 | after: cut | see: https://github.com/nats-io/nats-server/pull/6027
bug.nats-6888 := a stream vanishes after its servers are killed | in: 2.10.20 to 2.10.22 | violates: writes:vanished, recovers:vanished | after: kill | see: https://github.com/nats-io/nats-server/issues/6888
