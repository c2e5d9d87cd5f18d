# Declares aeron as a built-in product; see ../docs/adding-a-product.md.
class := system
order := 60
versions := 1.46.7 to 1.51
default-version := 1.49.3
jit-warmup := 45s
takes := PROFILE

option.BASE_PORT := number | @clustered | 9000 | node i uses 100 ports from BASE_PORT + 100(i-1)
option.MTU := text | @clustered | | largest datagram in bytes; by default 8192 on loopback, and 1408 on a network or with PROFILE=stock
option.SPIN_IDLE := boolean | @starting | | idle threads spin, each on its own core, instead of sleeping; by default with 4 physical cores per node or more
option.APPOINTED_LEADER := number | @starting | | the only node that may lead; disables failover
option.TERM_LENGTH := text | @starting | 16m | size of a log term; 64m with PROFILE=stock
option.THREADING := text | @starting | | invoker, shared, shared-network or dedicated; by default it follows SPIN_IDLE
option.IDLE_NS := number | @starting | | nanoseconds that an idle thread of a node or of the client's driver sleeps, by default 50000; 0 is Aeron's backoff, as with PROFILE=stock
option.MAX_IDLE_NS := number | @starting | | that sleep doubles up to this; by default 300000 with THREADING=invoker and in the client's driver, unless IDLE_NS is set
option.PIN_CPUS := text | @starting | | CPUs of dedicated, spinning threads: none, auto or a list of six; by default auto on EC2
option.LOG_SPACE := text | @starting | 512m | free space that a node requires for its log at start
option.DRIVER_PROFILE := text | @starting | | the client's media driver: stock, laptop, shared-spin or low-latency
option.JAVA := text | @clustered | java | the java command that runs the servers
option.JAVA_OPTS := text | @starting java-client | | JVM options; the word auto stands for those that suit the host
option.BENCH_FLAGS := text | java-client | | flags of the Java reference client

tune.aeron.threading.mode := THREADING=shared,invoker | SHARED,INVOKER
tune.idleStrategy := IDLE_NS=0,50000,200000,500000 | backoff,sleep-ns 50000,sleep-ns 200000,sleep-ns 500000 | unless: spin=1
tune.aeron.mtu.length := MTU=1408,4096,8192

advice.election := raise aeron.cluster.leader.heartbeat.timeout to {ms}ms | ELECTION_TIMEOUT={ms}ms | cost: slower failover
advice.lagging-replica := if it is distant, raise net.core.rmem_max, aeron.socket.so_rcvbuf and aeron.rcv.initial.window.length, each to at most the one before | JAVA_OPTS | cost: memory for socket buffers
advice.log := aeron.archive.dir
advice.pauses := look for long collections with -Xlog:gc | JAVA_OPTS='auto -Xlog:gc' | cost: a restart of each node
advice.placement := Aeron cannot transfer leadership, so move the clients if they are distant | cost: the next election may move the leader again
advice.replication-window := raise net.core.rmem_max, aeron.socket.so_rcvbuf and aeron.rcv.initial.window.length, each to at most the one before | PROFILE=tuned, or system properties in JAVA_OPTS | cost: memory for socket buffers
advice.server-cpu := choose an aeron.threading.mode with no more spinning threads than cores, and offer messages in bursts, which share datagrams | THREADING, SPIN_IDLE and BURST | cost: threads that share a core or sleep add latency, and so does waiting for a burst
advice.slow-apply := profile ClusteredService.onSessionMessage | cost: none
advice.snapshots := request fewer with ClusterTool, and shorten ClusteredService.onTakeSnapshot | cost: a longer log, and slower restarts

bug.aeron-older-leader := a voter follows an older leader, and cannot rejoin | in: 1.47.4 to 1.51.0 | violates: recovers | text: cannot extend recording | see: docs/bugs.md
