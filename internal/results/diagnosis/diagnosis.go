package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"raftrig/internal/results"
	"raftrig/record"
)

// The values of record.Cause.Name.
const (
	None              = "none"
	Unknown           = "unknown"
	DiskLatency       = "disk-latency"
	DiskThroughput    = "disk-throughput"
	DiskStalls        = "disk-stalls"
	RoundTrip         = "round-trip"
	Placement         = "placement"
	TCPWindow         = "tcp-window"
	Bandwidth         = "bandwidth"
	ReplicationWindow = "replication-window"
	Concurrency       = "concurrency"
	ServerCPU         = "server-cpu"
	Pauses            = "pauses"
	Snapshots         = "snapshots"
	SlowApply         = "slow-apply"
	LaggingReplica    = "lagging-replica"
	LoadGenerator     = "load-generator"
	NodeDown          = "node-down"
	WritesRefused     = "writes-refused"
	RequestsRejected  = "requests-rejected"
	Partition         = "partition"
	ExpensiveRequests = "expensive-requests"
	Watchers          = "watchers"
	Defragmentation   = "defragmentation"
)

const (
	// slowStep is where a sync, a round trip or an apply becomes a cause. It is above what zones of
	// one region and their network disks take, and half of the p99 that etcd asks of a sync.
	slowStep = 0.005
	// stall is the delay that counts however rare it is: etcd's heartbeat and its limit for an apply.
	stall = 0.1
	// saturated is the utilization from which a resource explains a queue.
	saturated = 0.8
	// tailWeight converts a delay of few requests into a cost.
	tailWeight = 0.1
	// minor is the share of the first cause's cost below which another is omitted.
	minor = 0.1
)

// A queue fills everything upstream of its bottleneck, so several rules may claim it. These are
// the shares that they get, by the strength of their evidence.
const (
	direct         = 1.0
	likely         = 0.7
	circumstantial = 0.4
)

// standing orders the findings. It alone decides which of them hides which; their costs decide
// only among those that remain.
type standing int

const (
	// failure means that a part of the cluster does not work. It precedes all others.
	failure standing = iota - 2
	// source is a cause that can produce the effects, and hides them.
	source
	ordinary
	effect
	// floor accounts for normal latency only, and aside for none that the clients see. Neither explains
	// a symptom, so neither is omitted for explaining too little.
	floor
	aside
)

type finding struct {
	record.Cause
	standing standing
	// cost is the latency that it explains.
	cost float64
	// delay is the longest that it explains, if it is a cause of the tail.
	delay float64
	// topic selects advice other than its cause's.
	topic string
}

func found(name string, cost float64, nodes []int, format string, args ...any) finding {
	return finding{Cause: record.Cause{Name: name, Nodes: nodes, Summary: fmt.Sprintf(format, args...)}, cost: cost}
}

func (f finding) because(format string, args ...any) finding {
	f.Evidence = append(slices.Clip(f.Evidence), fmt.Sprintf(format, args...))
	return f
}

func (f finding) fix(format string, args ...any) finding {
	f.Advice = fmt.Sprintf(format, args...)
	return f
}

func (f finding) as(s standing) finding {
	f.standing = s
	return f
}

// within reports whether it explains only delays of the tail, up to a limit.
func (f finding) within(limit float64) bool { return f.delay > 0 && f.delay < limit }

type rule func(*view) []finding

var rules = []rule{
	pastOutage, restarts, downNodes, absences, partitions, unaddressedNodes, rejections,
	loadGenerator, heavyWorkloads, serverCPU, diskThroughput, diskLatency, slowDatabase, fullLinks, backloggedLinks, packetLoss, appendTimeout, resentAppends,
	distance, declaredWindow, slowApply, tailCauses, laggingReplicas, slowReads,
}

// fallbacks rest on elimination. Each is tried only while nothing explains the clients' symptom.
var fallbacks = []rule{largeWrites, longerPath, busyDevice, droppedDatagrams, busyHost, inferredWindow, saturatedThread, concurrency, unexplained}

func (v *view) diagnose() *record.Diagnosis {
	d := &record.Diagnosis{
		AdviceRevision: AdviceRevision, Limits: v.limits(), Covered: v.covered(), SinceStart: v.sinceStart(),
		FloorUS: 1e6 * v.floor, Latency: v.latencyText(), Grew: v.grew(), Replicas: v.replicas(),
	}
	d.Median, d.Tail = v.accounts()
	var all []finding
	d.Elections, all = v.elections()
	for _, r := range rules {
		all = append(all, r(v)...)
	}
	if slices.ContainsFunc(all, func(f finding) bool { return f.standing == source }) {
		all = results.Where(all, func(f finding) bool { return f.standing != effect })
	}
	// An alarm precedes every cause of latency, and leaves nothing to guess.
	for _, f := range v.failures() {
		d.Causes = append(d.Causes, f.Cause)
	}
	if d.Causes == nil {
		all = v.completed(all)
	}
	for _, f := range ranked(all) {
		if !slices.ContainsFunc(d.Causes, func(c record.Cause) bool { return c.Name == f.Name }) {
			d.Causes = append(d.Causes, v.advised(f))
		}
	}
	return d
}

// ranked puts the failures first, and then the findings that explain most. It omits minor ones.
func ranked(all []finding) []finding {
	slices.SortStableFunc(all, func(a, b finding) int { return cmp.Compare(b.cost, a.cost) })
	most := 0.0 // of the latency that clients see
	for _, f := range all {
		if f.standing != aside {
			most = max(most, f.cost)
		}
	}
	return slices.Concat(results.Where(all, func(f finding) bool { return f.standing == failure }), results.Where(all, func(f finding) bool {
		return f.standing >= floor || f.standing != failure && f.cost >= minor*most
	}))
}

// completed adds what the rules have left unexplained. Its result is never empty.
func (v *view) completed(all []finding) []finding {
	for _, r := range fallbacks {
		if !v.explained(all) {
			all = append(all, r(v)...)
		}
	}
	// A queue, an election or a lost member has a tail of its own.
	tail := v.tailUnexplained() && every(all, func(f finding) bool {
		return f.standing == floor || f.delay > 0 || f.standing == aside && len(v.reigns) < 2
	})
	// Only a symptom's cause, or a member that is lost, can account for a malfunction. A run's own
	// limits can turn a stall into failures, but other clients wait for longer.
	harmless := stall
	if !v.loaded {
		harmless = 10 * stall
	}
	if every(all, func(f finding) bool {
		return f.within(harmless) || (f.standing >= floor || f.standing == failure) && f.Name != NodeDown && f.Name != Partition
	}) {
		all = append(all, v.malfunction()...)
	}
	if tail {
		if f := v.unexplainedTail(); f.Name != Unknown || !slices.ContainsFunc(all, func(f finding) bool { return f.Name == Unknown }) {
			all = append(all, f)
		}
	}
	if v.sloMissed != "" && every(all, func(f finding) bool { return f.standing == aside || f.standing == floor && v.floor < v.sloLimit }) {
		all = append(all, v.unknown(0, "the SLO %s was missed", v.sloMissed).as(aside))
	}
	if len(all) == 0 {
		all = append(all, v.withoutFinding())
	}
	return all
}

// explained reports whether the findings account for a quarter of the latency above normal.
func (v *view) explained(all []finding) bool {
	sum := 0.0
	for _, f := range all {
		if f.standing < floor && !(f.within(stall) && (v.slow() || v.closed || v.unserved > 0.01)) {
			sum += f.cost
		}
	}
	return sum > 0 && sum >= (v.mean-v.normal)/4
}
