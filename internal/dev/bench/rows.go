package bench

import (
	"fmt"
	"runtime"
	"slices"
	"time"
)

// The inputs avoid the defaults, on which raftrig was tuned. Windows are as short as a feature
// allows, so that the table takes minutes.
const (
	client = "raftrig etcdraft client "
	// brief is for rows that take a command's time, and warm for those that take a run's rate.
	brief = " WARMUP=0s MEASURE=0.5s"
	warm  = " WARMUP=2s WARM_JIT=1 MEASURE=1s" // until the cluster has settled
	// common is a warm run behind the common front end.
	common = "FRONTEND=common" + warm
	// Clusters that stay up avoid the ports of a user's own.
	ports = " PORT=18410 RAFT_PORT=18411"
	// sceneRecord is a copy of the record of a scene's run.
	sceneRecord = "scene.json"
)

var sizes = [...]string{"small", "large"}

// pair is a value for the small and the large input.
type pair [len(sizes)]string

// rows returns the table. Rows that share a scene are consecutive.
func rows() []Row { return slices.Concat(entries(), loads(), deployments(), onCluster(), series()) }

// both returns a feature's rows for the two inputs.
func both(feature string, inputs pair, sides func(input string) (subject, baseline probe)) (rows []Row) {
	for i, input := range inputs {
		subject, baseline := sides(input)
		rows = append(rows, Row{Name: feature + "/" + sizes[i], subject: subject, baseline: baseline})
	}
	return rows
}

// commands returns the rows of a command that makes runs.
func commands(feature, line string, inputs pair) []Row {
	return both(feature, inputs, func(input string) (probe, probe) { return elapsed(line + " " + input), loadTime })
}

// entries are the three ways to make a run.
func entries() []Row {
	inputs := pair{"THREADS=10 SIZE=200" + brief, "THREADS=500 SIZE=32k CLUSTER=5" + brief}
	return slices.Concat(
		commands("client", "raftrig etcdraft client", inputs),
		both("make", inputs, func(input string) (probe, probe) { return throughMake(input), loadTime }),
		both("rig.Run", inputs, func(input string) (probe, probe) { return throughGo(input), loadTime }),
	)
}

// loads are the dimensions of one run.
func loads() []Row {
	beside := func(name, subject, baseline string) func(string) (probe, probe) {
		return func(input string) (probe, probe) {
			return throughput(subject + " " + input), throughput(baseline + " " + input).named(name)
		}
	}
	// The nodes' heaps fill for longer with these, and a page's first touch can be slow in a virtual machine.
	const filled = "WARM_JIT=1 MEASURE=2s FRONTEND="
	values := pair{"SIZE=3k WARMUP=4s", "SIZE=1MiB THREADS=16 WARMUP=8s"}
	bytes := map[string]int{values[0]: 3 << 10, values[1]: 1 << 20}
	return slices.Concat(
		both("values", values, func(input string) (probe, probe) {
			return throughput(client + filled + "common " + input), sockets(bytes[input])
		}),
		both("stored", values, func(input string) (probe, probe) {
			return throughput(client + filled + "common " + input), storingSockets(bytes[input])
		}),
		both("native", values, beside("the common front end", client+filled+"native", client+filled+"common")),
		both("hashiraft", values, beside("etcdraft", "raftrig hashiraft client "+filled+"common", client+filled+"common")),
		both("dragonboat", values, beside("etcdraft", "raftrig dragonboat client "+filled+"common", client+filled+"common")),
		both("reads", pair{"SIZE=300 KEYS=1000", "SIZE=1MiB KEYS=32 THREADS=16"},
			beside("writes", client+common+" PRELOAD=1 READS=1", client+common)),
		both("connections", pair{"30", "5000"}, func(n string) (probe, probe) {
			return throughput(client + common + " THREADS=" + n + " CONNS=" + n), throughput(client + common + " THREADS=" + n).named("one connection")
		}),
		both("nodes", pair{"5", "7"}, func(n string) (probe, probe) {
			return throughput(client + common + " THREADS=1000 CLUSTER=" + n), throughput(client + common + " THREADS=1000").named("three nodes")
		}),
		both("keys", pair{"KEYS=50k", "KEYS=3M"}, func(input string) (probe, probe) {
			return elapsed(client + "PRELOAD=1 THREADS=2000 WARMUP=0s MEASURE=1s " + input), fillTime
		}),
		commands("history", client+"HISTORY=all READS=0.9 THREADS=2000 WARMUP=0s", pair{"MEASURE=0.5s KEYS=100", "MEASURE=8s KEYS=100k"}),
	)
}

// deployments are the options that describe a sharded service.
func deployments() []Row {
	groups := pair{"RAFT_GROUPS=48", "RAFT_GROUPS=4096"}
	zones := pair{"ZONES=a,b,c RTT=10ms THREADS=20", "ZONES=a,a,b,b,c,c,d RTT=40ms THREADS=1000"}
	perRoundTrip := map[string]float64{zones[0]: 20 / 0.010, zones[1]: 1000 / 0.040}
	return slices.Concat(
		commands("groups-start", client+"MODE=open RATE=700"+brief, groups),
		both("groups-rate", groups, func(input string) (probe, probe) {
			const line = client + common + " THREADS=500 "
			// Writes to different groups share no append.
			return throughput(line + input), throughput(line + "'SERVER_FLAGS=-max-batch 1'").named("one group that appends each write alone")
		}),
		both("apply", pair{"30us", "2ms"}, func(cost string) (probe, probe) {
			const nodes = 3
			each, _ := time.ParseDuration(cost)
			cores := min(nodes, runtime.NumCPU())
			return throughput(client + common + " APPLY=" + cost), bound(fmt.Sprintf("%d cores that only apply", cores), float64(cores)/nodes/each.Seconds())
		}),
		commands("zones-start", client+"DISK=gp3"+brief, zones),
		both("zones-rate", zones, func(input string) (probe, probe) {
			return throughput(client + common + " " + input), bound("THREADS per round trip", perRoundTrip[input])
		}),
		commands("sizing", "raftrig choose 'SLO=p90<80ms' QUICK=1 WINDOW=1s PAUSE=0 PRODUCTS=etcdraft",
			pair{"RATE=400 ONLY=healthy", "RATE=1k RAFT_GROUPS=48 APPLY=20us SIZE=1k ZONES=a,b,c"}),
	)
}

// onCluster are the commands that use a running cluster or its results.
func onCluster() (rows []Row) {
	version := elapsed("raftrig version").named("raftrig version")
	reading := elapsed("sha256sum " + sceneRecord).named("sha256sum of the record")
	scenes := pair{"THREADS=10 KEYS=500" + brief, "CLUSTER=7 THREADS=1000 KEYS=300k PRELOAD=1 READS=0.5 HISTORY=all WARMUP=0s MEASURE=3s"}
	for i, input := range scenes {
		s := &scene{"raftrig etcdraft up client " + input + ports}
		add := func(feature string, subject, baseline probe) {
			rows = append(rows, Row{feature + "/" + sizes[i], s, subject, baseline})
		}
		on := func(words string) probe { return elapsed("raftrig etcdraft " + words + ports) }
		add("verify", on("verify"), elapsed("gzip -t results/etcdraft/*.history.gz").named("gzip -t of the history"))
		add("timeline", elapsed("raftrig etcdraft timeline"), reading)
		add("submit", elapsed("raftrig submit RECORD="+sceneRecord), reading)
		add("report", elapsed("raftrig report"), reading)
		copies := [...]int{30, 1000}[i]
		add("records", amongCopies(copies, elapsed("raftrig report")), amongCopies(copies, decoding))
		add("doctor", elapsed("raftrig doctor "+pair{"PRODUCTS=etcdraft", ""}[i]), version)
		add("predict", elapsed("raftrig predict "+pair{"PRODUCTS=etcdraft RTT=3ms", "RTT=70ms SYNC_LATENCY=4ms RATE=30k"}[i]), version)
		add("status", on("status"), version)
		add("leader", on("leader"), version)
		add("logs", on("logs N=-1"), version)
		add("signal", on("signal SIG=CONT"), version)
		add("transfer-leader", on("transfer-leader TO=2 "), version)
		add("diagnose", on("diagnose MEASURE=1s"), elapsed("sleep 1").named("its window"))
	}
	return rows
}

// series are the commands that make several runs.
func series() []Row {
	const (
		product = "raftrig etcdraft "
		only    = " PRODUCTS=etcdraft"
	)
	loads := pair{"SIZE=200", "SIZE=20k CLUSTER=5"}
	return slices.Concat(
		both("restart", pair{"", "CLUSTER=7"}, func(input string) (probe, probe) {
			return elapsed(product + "up restart clean DURABLE=written " + input + ports), elapsed(product + "up clean DURABLE=written " + input + ports).named("up and clean alone")
		}),
		both("conformance", pair{"RULES=status", ""}, func(input string) (probe, probe) {
			return elapsed(product + "up conformance clean FRONTEND=common " + input + ports), elapsed(product + "up clean FRONTEND=common" + ports).named("up and clean alone")
		}),
		commands("demo", "raftrig demo"+brief, loads),
		both("calm", loads, func(input string) (probe, probe) {
			return despiteInvalid(elapsed("raftrig calm RUNS=1" + brief + " " + input)), loadTimeAnd(10*time.Second, "of an idle host")
		}),
		commands("agree", product+"up agree clean PAUSE=0"+brief+ports, loads),
		commands("stall", product+"up stall clean PAUSE=0 RATE=300 MS=100 WARMUP=0s MEASURE=8.1s"+ports, loads),
		commands("sweep", product+"up sweep clean RATES=700,3k REPEATS=1 PAUSE=0"+brief+ports, loads),
		commands("edge", product+"up edge clean START=2k RUNS=2 REPEATS=1 WINDOW=1s PAUSE=0"+brief+ports, loads),
		commands("compare", "raftrig compare RATE=300 WINDOW=1s RTT=7ms ONLY=moderate"+only, loads),
		commands("groups", "raftrig compare RATE=300 WINDOW=1s PAUSE=0 ONLY=idle,active"+only, pair{"RAFT_GROUPS=5", "RAFT_GROUPS=300"}),
		commands("choose", "raftrig choose 'SLO=p99<80ms' QUICK=1 PAUSE=0"+only, pair{"ONLY=crashes " + loads[0], "ONLY=rate WINDOW=1s TIME_LIMIT=30s " + loads[1]}),
		both("recheck", pair{"etcdraft", "hashiraft,dragonboat"}, func(products string) (probe, probe) {
			return elapsed("raftrig recheck QUICK=1 PRODUCTS=" + products), loadTimeAnd(4*time.Second, "of calibration")
		}),
		commands("operations", "raftrig operations ONLY=spike RATE=300 WARMUP=0s"+only, pair{"STATE=1M", "STATE=100M"}),
		commands("ab", product+"ab B=SNAPSHOT_EVERY=50000 PAIRS=7 PAUSE=0 WARMUP=0s MEASURE=0.2s", loads),
		commands("tune", product+"tune TRY=GOGC=100,400 RUNS=4 PAIRS=7 PAUSE=0 WARMUP=0s MEASURE=0.2s", loads),
		commands("faults", product+"faults 'FAULTS=0.5s kill follower for 0.5s' REPEATS=1 RATE=300 WARMUP=0s MEASURE=1.5s", loads),
		commands("power", product+"power ROUNDS=1", loads),
		commands("reproduce", "raftrig reproduce ONLY=sweep POINTS=2 PAUSE=0 WARMUP=0s MEASURE=1s"+only, pair{"SCALE=0.002", "SCALE=0.2"}),
	)
}
