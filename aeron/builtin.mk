# Declares aeron as a built-in product; see ../docs/adding-a-product.md.
class := system
order := 60
versions := 1.46.7 to 1.51
default-version := 1.51.0
takes := PROFILE

option.BASE_PORT := number | @clustered | 9000 | node i uses 100 ports from BASE_PORT + 100(i-1)
option.MTU := text | @clustered | 1408 | largest datagram in bytes
option.SPIN_IDLE := boolean | @starting | | idle threads spin, each on its own core, instead of sleeping 50 us; by default with 4 physical cores per node or more
option.APPOINTED_LEADER := number | @starting | | the only node that may lead; disables failover
option.TERM_LENGTH := text | @starting | 16m | size of a log term; 64m with PROFILE=stock
option.THREADING := text | @starting | | shared, shared-network or dedicated; by default it follows SPIN_IDLE
option.LOG_SPACE := text | @starting | 512m | free space that a node requires for its log at start
option.DRIVER_PROFILE := text | @starting | | the client's media driver: stock, laptop, shared-spin or low-latency
option.JAVA := text | @clustered | java | the java command that runs the servers
option.JAVA_OPTS := text | @starting java-client | | JVM options; the word auto stands for those that suit the host
option.BENCH_FLAGS := text | java-client | | flags of the Java reference client

advice.buffers := aeron.socket.so_rcvbuf, aeron.socket.so_sndbuf, net.core.rmem_max and net.core.wmem_max
advice.election := raise aeron.cluster.leader.heartbeat.timeout to {ms}ms | ELECTION_TIMEOUT={ms}ms
advice.lagging-replica := raise aeron.rcv.initial.window.length if it is distant | JAVA_OPTS
advice.log := aeron.archive.dir
advice.pauses := if the pauses are garbage collections, raise -Xmx or use -XX:+UseZGC | JAVA_OPTS
advice.placement := aeron.cluster.appointed.leader.id selects the leader, but disables failover | APPOINTED_LEADER
advice.replication-window := raise aeron.rcv.initial.window.length and aeron.socket.so_rcvbuf | PROFILE=tuned, or system properties in JAVA_OPTS
advice.server-cpu := choose an aeron.threading.mode with no more spinning threads than cores | THREADING and SPIN_IDLE
advice.slow-apply := profile ClusteredService.onSessionMessage
advice.snapshots := request fewer with ClusterTool, and shorten ClusteredService.onTakeSnapshot
