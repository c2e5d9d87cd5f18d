package knobs

import (
	"time"

	"raftrig/internal/text/typed"
	"raftrig/loadgen"
	"raftrig/record"
)

// FullSummaryFlag is what DETAILS=1 becomes.
const FullSummaryFlag = "full-summary"

// InspectUsage is the help of -inspect, which verify has too.
const InspectUsage = "with an existing cluster, download each node's data for the safety check"

// registerKnobs declares the flags that are also make variables. A knob is declared here and in
// loadgen.Config, and has its place in record.Knobs; make, help and the comparisons follow from that.
func (k *Knobs) registerKnobs() {
	f, p := k.flags, k.product
	f.StringVar(&k.mode, "mode", "closed", "what triggers the next request: closed (a reply) or open (the schedule)")
	f.IntVar(&k.Threads, "threads", 100, "closed loop: number of outstanding requests")
	f.Var((*rate)(&k.Config), "rate", "open loop: offered `rate` in requests per second, such as 5000 or 150k, or a ramp such as 10k..100k")
	f.IntVar(&k.Burst, "burst", 1, "open loop: number of requests scheduled at the same time")
	f.StringVar(&k.arrival, "arrival", "uniform", "open loop: arrival process, uniform or poisson")
	f.IntVar(&k.MaxInflight, "max-inflight", 0, "open loop: limit on outstanding requests; further requests count as dropped-by-rig (default 2 s of the offered rate, at least 1000)")
	f.Var(Duration(&k.Warmup, 10*time.Second), "warmup", "`duration` of the warm-up; unless it is given, the warm-up lasts longer until the cluster has settled")
	f.Var(&k.warmJIT, "warm-jit", "warm up until the cluster has settled, including a JVM's compilation, with WARMUP as the minimum: 1, 0 or auto (unless WARMUP is given)")
	f.Var(Duration(&k.Measure, 30*time.Second), "measure", "`duration` of the measurement window")
	f.Var(Duration(&k.DrainTimeout, 5*time.Second), "drain-timeout", "`duration` to wait for the last replies before they count as unanswered")
	f.StringVar(&k.WantPace, "pace", "auto", "how a lane waits: spin (requires a dedicated core), park or auto")
	f.StringVar(&k.WantIdle, "idle", "auto", "idle policy of this host's CPUs: kernel (the kernel's default), poll (never sleep; requires root) or auto (poll on a virtual machine, if permitted)")
	if k.workload.known = p.Workloads; len(p.Workloads) > 0 {
		f.Var(&k.workload, "workload", "operations to send: plain (writes, and READS) or kubernetes (conditional updates of 4 to 20 KiB, lists, leases and watches)")
	}
	k.Size = 64
	f.Var((*size)(&k.Config), "size", "request payload in `bytes`, such as 64, 16k or 1MiB, or a weighted mix, such as 64:90,4k:10")
	if !p.Keyless {
		f.Int64Var(&k.Keys, "keys", loadgen.DefaultKeys, "number of distinct `keys`; the default is reduced if their values would exceed 64 MiB")
		f.StringVar(&k.keyDist, "key-dist", loadgen.UniformKeys.String(), "key distribution: uniform or zipf (the hottest of 10,000 keys gets 10% of the requests)")
		f.BoolVar(&k.WantPreload, "preload", false, "write every key once before the warm-up, so that reads find values and the state has its full size")
	} else if p.Purge != nil {
		f.Int64Var(&k.Keys, "keys", loadgen.DefaultKeys, "number of `keys` that -preload stands in for, with one message each")
		f.BoolVar(&k.WantPreload, "preload", false, "replace the stored messages with -keys new ones before the warm-up")
	}
	f.IntVar(&k.wantActive, "active-groups", 0, "number of Raft groups that get the load, while the others stay idle (default all of RAFT_GROUPS)")
	if len(p.Reads) > 0 {
		f.Var((*fraction)(&k.Reads), "reads", "`fraction` of requests that are reads, such as 0.9 or 90%")
		f.StringVar(&k.consistency, "consistency", p.Reads[0].String(), "read consistency: "+levels(p))
		f.StringVar(&k.checkReads, "check-reads", "auto", "what the safety check requires of reads: auto (local reads may be stale) or linearizable (no read may be)")
		f.StringVar(&k.readFrom, "read-from", loadgen.FromLeader.String(), "nodes that serve reads: leader, nearest (the shortest round trip from the client) or all (in turn)")
	}
	f.StringVar(&k.history, "history", loadgen.SomeHistory.String(), "operations recorded for the safety check: auto (as many keys as can be checked in a few seconds), all, or 0 for none")
	f.Func("slo", "objective for latency and throughput, such as `p99<5ms` or write.p99<10ms,rate>1000; a run that misses it exits with status 4", func(s string) (err error) {
		k.SLO, err = record.ParseSLO(s)
		return err
	})
	f.IntVar(&k.Lanes, "lanes", 1, "number of sending threads, each with its own connections and part of the schedule; a client with a host of its own defaults to half its cores, up to 4")
	f.IntVar(&k.Conns, "conns", 0, "number of connections to the leader (default one per lane, or one per outstanding request if the protocol requires it)")
	f.Uint64Var(&k.Seed, "seed", 0, "seed of all random choices, such as arrivals, keys, damaged data, the order of a sweep and the scripts of a search; 0 picks one and prints it")
	f.StringVar(&k.Faults, "faults", "", "open loop: fault script, such as '10s kill leader for 10s; calm cut leader from nodes for 8s' or '10s rate 3x for 5s', or @FILE; the window lasts until the script ends, and at least MEASURE. The command faults also takes random, to search for bugs, and all, for the whole safety check")
	f.StringVar(&k.HDROut, "hdr-out", "", "write PREFIX.hgrm and PREFIX.hlog for the HdrHistogram tools (`PREFIX`)")
	f.StringVar(&k.Out, "out", "results/"+p.Name, "`directory` for the record")
	f.IntVar(&k.MetricsPort, "metrics", 0, "serve live Prometheus metrics on this `port` of the client's address, such as 9464")
	f.IntVar(&k.Leader, "leader", 1, "`node` that must be the leader when the run starts; 0 accepts any node, and leaves the leaders of several groups where they are")
	f.BoolVar(&k.Degraded, "degraded", false, "run even if a node is down")
	f.BoolVar(&k.Foreign, "foreign", false, "allow writes to an existing cluster that raftrig did not start; -leader then defaults to 0")
	f.BoolVar(&k.Inspect, "inspect", false, InspectUsage)
}

// registerControls declares the flags that FLAGS or another command of raftrig sets.
func (k *Knobs) registerControls() {
	f := k.flags
	f.StringVar(&k.WantDurable, "want-durable", "", "refuse to run unless the cluster has this durability: memory, written or synced")
	f.IntVar(&k.WantGroups, "want-groups", 0, "refuse to run unless the cluster has this `number` of Raft groups")
	f.Func("want-apply", "refuse to run unless the cluster's state machine spends this `time` on each write", func(text string) error {
		d, err := typed.Duration(text)
		k.WantApply = &d
		return err
	})
	f.Bool(FullSummaryFlag, false, "print the full summary on a terminal too")
	f.BoolVar(&k.StillWarm, "still-warm", false, "set by comparisons: the JVMs were warm in their previous run, which had this load")
	f.BoolVar(&k.EndMissed, "end-missed", false, "open loop: end the run as soon as the SLO can no longer be met")
	f.BoolVar(&k.Untimed, "untimed", false, "with -faults: share this host with other untimed runs, and wait longer for a slow node")
	f.BoolVar(&k.Observe, "observe", true, "record the signals of servers and hosts for the diagnosis")
	f.IntVar(&k.Window.Writes, "window-writes", 0, "the most `writes` that the servers replicate per round trip; a run that reaches it says so")
	f.StringVar(&k.Window.Settings, "window-settings", "the servers' limit", "the server `settings` behind -window-writes")
}

// registerLimits declares the limits of the verdict, which FLAGS sets.
func (k *Knobs) registerLimits() {
	f := k.flags
	k.Limits = loadgen.DefaultLimits()
	l := &k.Limits
	limit := func(p *float64, name, what string) { f.Var((*fraction)(p), name, "limit: "+what+" (a `fraction`)") }
	limit(&l.Achieved, "max-off", "shortfall of the achieved rate, relative to the offered rate")
	limit(&l.Queue, "max-queue", "queue growth during the window, relative to the offered requests")
	limit(&l.Dropped, "max-dropped", "requests dropped by the rig, relative to the offered requests")
	limit(&l.Errors, "max-errors", "failed and unanswered requests, relative to the offered requests")
	limit(&l.LagP50, "max-lag-p50", "p50 of schedule lag, relative to p50 of latency")
	limit(&l.LagP99, "max-lag-p99", "p99 of schedule lag, relative to p99 of latency")
	limit(&l.Little, "max-little", "deviation of the Little's law ratio from 1")
	limit(&l.SpinShare, "min-spin-share", "minimum CPU time of a spinning lane, relative to one core")
	limit(&l.Others, "max-others", "CPU time used by other processes on a host")
	limit(&l.Stolen, "max-stolen", "CPU steal on a host")
	limit(&l.Throttled, "max-throttled", "CPU time lost to a CPU quota on a host")
	limit(&l.Away, "max-away", "time the client was stalled, relative to the window")
	f.Var(Duration(&k.MinSync, 20*time.Microsecond), "min-sync", "limit: shortest plausible `duration` of an fsync; a run on synced servers is refused below it")
	f.Var(Duration(&l.GCPause, l.GCPause), "max-gc-pause", "limit: longest garbage collection `pause` in the client")
}
