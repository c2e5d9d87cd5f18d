package cli

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"raftrig/internal/text/typed"
	"raftrig/loadgen"
	"raftrig/loadgen/report"
	"raftrig/record"
)

// knobs are the flags of a run.
type knobs struct {
	loadgen.Config
	mode, arrival, pace, idle     string
	keyDist, consistency, history string
	readFrom                      string
	hdrOut, out, faults, durable  string
	leader, metrics               int
	degraded, inspect, preload    bool
	observe                       bool
	leaderFixed                   bool // a transfer was unsupported, and the user has been told
	warmJIT                       autoBool
	workload                      workloadFlag
	objective
	limits  loadgen.Limits
	minSync time.Duration
	window  report.Window
}

// register the knobs as flags, then the limits, which FLAGS sets. A knob is
// declared here and in loadgen.Config, and has its place in record.Knobs: make,
// its help, tables and comparisons take it from there.
func (c *command) register(k *knobs) {
	f, p := c.flags, c.product
	before := map[string]bool{}
	f.VisitAll(func(x *flag.Flag) { before[x.Name] = true })
	f.StringVar(&k.mode, "mode", "closed", "what triggers the next request: closed (a reply) or open (the schedule)")
	f.IntVar(&k.Threads, "threads", 100, "closed loop: number of outstanding requests")
	f.Var((*rate)(&k.Config), "rate", "open loop: offered `rate` in requests per second, such as 5000 or 150k, or a ramp such as 10k..100k")
	f.IntVar(&k.Burst, "burst", 1, "open loop: number of requests scheduled at the same time")
	f.StringVar(&k.arrival, "arrival", "uniform", "open loop: arrival process, uniform or poisson")
	f.IntVar(&k.MaxInflight, "max-inflight", 0, "open loop: limit on outstanding requests; further requests count as dropped-by-rig (default 2 s of the offered rate, at least 1000)")
	f.Var(seconds(&k.Warmup, 10*time.Second), "warmup", "`duration` of the warm-up")
	f.Var(&k.warmJIT, "warm-jit", "load a JVM before the warm-up until its compilation has settled: 1, 0 or auto (unless WARMUP is given)")
	f.Var(seconds(&k.Measure, 30*time.Second), "measure", "`duration` of the measurement window")
	f.Var(seconds(&k.DrainTimeout, 5*time.Second), "drain-timeout", "`duration` to wait for the last replies before they count as unanswered")
	f.StringVar(&k.pace, "pace", "auto", "how a lane waits: spin (requires a dedicated core), park or auto")
	f.StringVar(&k.idle, "idle", "auto", "idle policy of this host's CPUs: kernel (the kernel's default), poll (never sleep; requires root) or auto (poll on a virtual machine, if permitted)")
	if k.workload.known = p.Workloads; len(p.Workloads) > 0 {
		f.Var(&k.workload, "workload", "operations to send: plain (writes, and READS) or kubernetes (conditional updates of 4 to 20 KiB, lists, leases and watches)")
	}
	k.Size = 64
	f.Var((*size)(&k.Config), "size", "request payload in `bytes`, such as 64, 16k or 1MiB, or a weighted mix, such as 64:90,4k:10")
	if !p.Keyless {
		f.Int64Var(&k.Keys, "keys", loadgen.DefaultKeys, "number of distinct `keys`; the default is reduced if their values would exceed 64 MiB")
		f.StringVar(&k.keyDist, "key-dist", loadgen.UniformKeys.String(), "key distribution: uniform or zipf (the hottest of 10,000 keys gets 10% of the requests)")
		f.BoolVar(&k.preload, "preload", false, "write every key once before the warm-up, so that reads find values and the state has its full size")
	} else if p.Purge != nil {
		f.Int64Var(&k.Keys, "keys", loadgen.DefaultKeys, "number of `keys` that -preload stands in for, with one message each")
		f.BoolVar(&k.preload, "preload", false, "replace the stored messages with -keys new ones before the warm-up")
	}
	if len(p.Reads) > 0 {
		f.Var((*share)(&k.Reads), "reads", "`fraction` of requests that are reads, such as 0.9 or 90%")
		f.StringVar(&k.consistency, "consistency", p.Reads[0].String(), "read consistency: "+levels(p))
		f.StringVar(&k.readFrom, "read-from", loadgen.FromLeader.String(), "nodes that serve reads: leader, nearest (the shortest round trip from the client) or all (in turn)")
	}
	f.StringVar(&k.history, "history", loadgen.SomeHistory.String(), "operations recorded for the safety check: auto (as many keys as can be checked in a few seconds), all, or 0 for none")
	k.objective.register(f)
	f.IntVar(&k.Lanes, "lanes", 1, "number of sending threads, each with its own connections and part of the schedule")
	f.IntVar(&k.Conns, "conns", 0, "number of connections to the leader (default one per lane, or one per outstanding request if the protocol requires it)")
	f.Uint64Var(&k.Seed, "seed", 0, "random seed for Poisson arrivals; 0 picks one and prints it")
	f.StringVar(&k.faults, "faults", "", "open loop: fault script, such as '10s kill leader for 10s; calm cut leader from nodes for 8s' or '10s rate 3x for 5s', or @FILE; the window lasts until the script ends, and at least MEASURE")
	f.StringVar(&k.hdrOut, "hdr-out", "", "write PREFIX.hgrm and PREFIX.hlog for the HdrHistogram tools (`PREFIX`)")
	f.StringVar(&k.out, "out", "results/"+p.Name, "`directory` for the record")
	f.IntVar(&k.metrics, "metrics", 0, "serve live Prometheus metrics on this `port` of the client's address, such as 9464")
	f.IntVar(&k.leader, "leader", 1, "`node` that must be the leader when the run starts; 0 accepts any node")
	f.BoolVar(&k.degraded, "degraded", false, "run even if a node is down")
	f.BoolVar(&k.Foreign, "foreign", false, "allow writes to an existing cluster that raftrig did not start; -leader then defaults to 0")
	f.BoolVar(&k.inspect, "inspect", false, inspectUsage)
	f.VisitAll(func(x *flag.Flag) {
		if !before[x.Name] {
			c.knobNames = append(c.knobNames, variableOf(x.Name))
		}
	})
	f.StringVar(&k.durable, "want-durable", "", "refuse to run unless the cluster has this durability: memory, written or synced")
	f.Bool(fullSummaryFlag, false, "print the full summary on a terminal too")
	f.BoolVar(&k.end, "end-missed", false, "open loop: end the run as soon as the SLO can no longer be met")
	f.BoolVar(&k.observe, "observe", true, "record the signals of servers and hosts for the diagnosis")
	f.IntVar(&k.window.Writes, "window-writes", 0, "the most `writes` that the servers replicate per round trip; a run that reaches it says so")
	f.StringVar(&k.window.Settings, "window-settings", "the servers' limit", "the server `settings` behind -window-writes")
	k.limits = loadgen.DefaultLimits()
	l := &k.limits
	share := func(p *float64, name, what string) { f.Var((*share)(p), name, "limit: "+what+" (a `fraction`)") }
	share(&l.Achieved, "max-off", "shortfall of the achieved rate, relative to the offered rate")
	share(&l.Queue, "max-queue", "queue growth during the window, relative to the offered requests")
	share(&l.Dropped, "max-dropped", "requests dropped by the rig, relative to the offered requests")
	share(&l.Errors, "max-errors", "failed and unanswered requests, relative to the offered requests")
	share(&l.LagP50, "max-lag-p50", "p50 of schedule lag, relative to p50 of latency")
	share(&l.LagP99, "max-lag-p99", "p99 of schedule lag, relative to p99 of latency")
	share(&l.Little, "max-little", "deviation of the Little's law ratio from 1")
	share(&l.SpinShare, "min-spin-share", "minimum CPU time of a spinning lane, relative to one core")
	share(&l.Others, "max-others", "CPU time used by other processes on a host")
	share(&l.Stolen, "max-stolen", "CPU steal on a host")
	share(&l.Throttled, "max-throttled", "CPU time lost to a CPU quota on a host")
	share(&l.Away, "max-away", "time the client was stalled, relative to the window")
	f.Var(seconds(&k.minSync, 20*time.Microsecond), "min-sync", "limit: shortest plausible `duration` of an fsync; a run on synced servers is refused below it")
	f.Var(seconds(&l.GCPause, l.GCPause), "max-gc-pause", "limit: longest garbage collection `pause` in the client")
}

// fullSummaryFlag is what DETAILS=1 becomes.
const fullSummaryFlag = "full-summary"

// Values of -idle.
const (
	idleKernel = "kernel"
	idlePoll   = "poll"
)

// resolve what flags depend on each other, and check.
func (k *knobs) resolve(f *flag.FlagSet, p loadgen.Product) error {
	set := map[string]bool{}
	f.Visit(func(f *flag.Flag) { set[f.Name] = true })
	if err := cmp.Or(
		k.resolveWorkload(set),
		choose("mode", &k.mode, "closed", "open"),
		choose("pace", &k.pace, "spin", "park", "auto"),
		choose("idle", &k.idle, idleKernel, idlePoll, "auto"),
		among("arrival", &k.Arrival, k.arrival, loadgen.Uniform, loadgen.Poisson),
		among("key-dist", &k.KeyDist, cmp.Or(k.keyDist, "uniform"), loadgen.UniformKeys, loadgen.Zipf),
		among("read-from", &k.ReadFrom, cmp.Or(k.readFrom, "leader"), loadgen.FromLeader, loadgen.FromNearest, loadgen.FromAll),
	); err != nil {
		return err
	}
	k.Mode = loadgen.Closed
	if k.mode == "open" {
		k.Mode = loadgen.Open
	}
	switch {
	case k.Mode == loadgen.Closed && set["rate"]:
		return loadgen.Usagef("-rate %d: a rate requires -mode open (MODE=open); in a closed loop the rate is a result", k.Rate)
	case k.Mode == loadgen.Open && !set["rate"]:
		return loadgen.Usagef("-rate is missing: -mode open needs a rate in requests per second (RATE=5000)")
	}
	if len(p.Reads) > 0 && among("consistency", &k.Consistency, k.consistency, p.Reads...) != nil {
		return loadgen.Usagef("-consistency %q: %s supports %s", k.consistency, p.Name, levels(p))
	}
	if on, err := typed.Bool(k.history); err == nil && !on {
		k.history = loadgen.NoHistory.String()
	}
	if err := among("history", &k.History, k.history, loadgen.SomeHistory, loadgen.WholeHistory, loadgen.NoHistory); err != nil {
		return err
	}
	if k.durable != "" {
		if err := choose("want-durable", &k.durable, record.Memory, record.Written, record.Synced); err != nil {
			return err
		}
	}
	injects, err := k.resolveSpikes()
	if err != nil {
		return err
	}
	if k.Sizes != nil && !p.MixedSizes {
		return loadgen.Usagef("-size %s: the client of %s sends requests of one size: give a single size or, for a library, use FRONTEND=common", k.Sizes, p.Name)
	}
	if p.Size > 0 {
		if set["size"] && k.Size != p.Size {
			return loadgen.Usagef("-size %d: the protocol of %s fixes the request size at %d bytes", k.Size, p.Name, p.Size)
		}
		k.Size = p.Size
	}
	if n := cmp.Or(p.NumberLen, loadgen.NumberLen); k.Size < n {
		if k.Reads > 0 {
			return loadgen.Usagef("-size %d: reads require values of at least %d bytes, which identify the write", k.Size, n)
		}
		k.History = loadgen.NoHistory // nobody could tell them apart
	} else if injects && !set["reads"] && slices.Contains(p.Reads, k.Consistency) {
		k.Reads = 0.1 // a leader that others have replaced shows by what it still answers
	}
	if !set["max-inflight"] {
		k.MaxInflight = loadgen.DefaultMaxInflight(k.PeakRate(), k.Burst, k.MeanSize(), p.MaxInflight)
		// Every lane has to hold a burst.
		k.MaxInflight = max(k.MaxInflight, min(k.Burst*max(k.Lanes, 1), loadgen.MaxSlots))
	}
	switch {
	case p.Keyless && !k.preload:
		k.Keys = 0
	case !set["keys"]:
		k.Keys = loadgen.FitKeys(k.MeanSize())
	case k.Keys < 1:
		return loadgen.Usagef("-keys %d: expected 1 or more", k.Keys)
	}
	if !k.warmJIT.given {
		k.warmJIT.on = !set["warmup"]
	}
	if k.Foreign && !set["leader"] {
		k.leader = 0
	}
	switch {
	case set["conns"]:
		if k.Conns < 1 {
			return loadgen.Usagef("-conns %d: expected at least one per lane", k.Conns)
		}
	case p.OneRequest:
		k.Conns = k.Outstanding()
	default:
		k.Conns = k.Lanes
	}
	if k.metrics < 0 || k.metrics > 65535 {
		return loadgen.Usagef("-metrics %d: expected a port from 1 to 65535, or 0 for none", k.metrics)
	}
	if k.leader < 0 {
		return loadgen.Usagef("-leader %d: expected a node number, or 0 for any node", k.leader)
	}
	for k.Seed == 0 {
		k.Seed = rand.Uint64() >> 32 // short enough to type again
	}
	if err := cmp.Or(k.Validate(), k.objective.check(k.Config, p)); err != nil || p.Check == nil {
		return err
	}
	return p.Check(k.Config)
}

func levels(p loadgen.Product) string {
	var names []string
	for _, c := range p.Reads {
		names = append(names, c.String())
	}
	return strings.Join(names, ", ")
}

// writes says how much a run writes to, and where.
func (k *knobs) writes(p loadgen.Product) string {
	n, what := k.Keys, "keys that begin with "+loadgen.KeyPrefix
	if k.Workload != "" {
		what += ", and to one more with a lease for every tenth request"
	}
	if p.Keyless && strings.HasPrefix(p.Writes, "stream ") { // there is only one
		return p.Writes
	}
	if p.Keyless { // each slot has its own
		n = int64(k.MaxInflight)
		if k.Mode == loadgen.Closed {
			n = int64(k.Threads)
		}
	}
	return fmt.Sprintf("%d %s", n, cmp.Or(p.Writes, what))
}
