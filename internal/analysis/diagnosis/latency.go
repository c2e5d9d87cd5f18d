package diagnosis

import (
	"fmt"
	"slices"

	"raftrig/internal/results/limit"
	"raftrig/internal/results/signals"
)

// A queue has one bottleneck, but fills everything upstream of it. These lists therefore have the
// most specific evidence first, and the first rule that applies is the answer.
var (
	// fullResources are at a limit that no stall can imitate.
	fullResources = []rule{
		ofOneLeader(appendTimeout), saturatedClient, cpuQuota, busyApply, heavyWorkloads, ofOneLeader(resentAppends), diskThroughput, fullLinks, backloggedLinks, slowDatabase,
		overloadedApply, applyFillsHost, ofOneLeader(declaredWindow),
	}
	// busyResources are also busy while the backlog of a stall or an outage drains.
	busyResources = []rule{
		constantStalls, ofOneLeader(slowApply), ofOneLeader(unbatchedSyncs), starvedNodes, busyCores, packetLoss, largeWrites, ofOneLeader(longerPath), busyDevice, droppedDatagrams,
		lateSends, busyHost, sharedApplyThread, ofOneLeader(saturatedThread), busyDisk,
	}
	// tailConditions last, yet may delay only some requests.
	tailConditions = []rule{cpuQuota, busyApply, slowDatabase, ofOneLeader(resentAppends), packetLoss, largeWrites, droppedDatagrams, stolenTime}
)

func (v *view) firstOf(rules []rule) (finding, bool) {
	for _, r := range rules {
		if all := r(v); len(all) > 0 {
			return all[0], true
		}
	}
	return finding{}, false
}

// withLatencyCauses adds the cause of each symptom of latency to what is known of the members.
func (v *view) withLatencyCauses(all []finding) []finding {
	// An election or an outage has a tail of its own, as does an open loop's queue.
	disrupted := slices.ContainsFunc(all, func(f finding) bool { return f.standing != aside || f.Name == Unknown && len(v.reigns) > 1 })
	all = append(all, v.stallCauses()...)
	switch {
	case v.closed:
		all = append(all, v.limitOfLoop()...)
	case v.queued():
		outage := slices.ContainsFunc(all, func(f finding) bool { return f.standing != aside && f.cost >= realShare*v.queue() })
		all = append(all, v.bottleneck(outage)...)
	}
	if v.tailUnexplained() && (v.closed || !v.queued()) && !disrupted && !v.clientStalled() {
		f, ok := v.firstOf(tailConditions)
		if !ok {
			f = v.unexplainedTail()
		}
		all = append(all, f.costing(v.tailCost(v.openSpells())))
	}
	all = append(all, ofOneLeader(slowReads)(v)...)
	floor := slices.Concat(slowSyncs(v), ofOneLeader(distance)(v))
	if v.sloMissed != "" && every(all, func(f finding) bool { return f.standing == aside }) && (floor == nil || v.floor < v.sloLimit) {
		all = append(all, v.unknown("the SLO %s was missed", v.sloMissed).as(aside))
	}
	if len(all)+len(floor) == 0 && !v.loaded && slices.ContainsFunc(v.nodes, func(n int) bool { return v.of(signals.SlowReadIndexes, n).increase() > 0 }) {
		return []finding{v.unknown("linearizable reads waited long for the leader's confirmation")}
	}
	return append(all, floor...)
}

// bottleneck explains a queue, unless nothing is full and a stall or an outage accounts for it.
func (v *view) bottleneck(outage bool) []finding {
	f, ok := v.firstOf(fullResources)
	if !ok && outage {
		return nil
	}
	if !ok {
		f, ok = v.firstOf(busyResources)
	}
	switch {
	case ok:
	case !v.slow() && v.loaded:
		f = v.concurrency()
	default:
		f = v.unexplainedQueue()
	}
	f.cost = max(f.cost, v.queue())
	return []finding{f}
}

// setupLimits are the parts of the test setup that make a throughput a lower bound, with their causes.
var setupLimits = map[string]struct{ cause, name string }{
	limit.ByHost:    {ServerCPU, "the host's CPU"},
	limit.ByClient:  {LoadGenerator, "the client"},
	limit.ByLink:    {Bandwidth, "BANDWIDTH"},
	limit.ByBuffers: {TCPWindow, "socket buffers"},
}

// LimitCause returns the cause that a result of limit.Of stands for, or "" unless the test setup was the limit.
func LimitCause(by string) string { return setupLimits[by].cause }

// limitOfLoop is the one statement of what limits a closed loop, which always has a limit. Its rate
// shows none if it spent a real share of the window in a stall.
func (v *view) limitOfLoop() []finding {
	all := v.bottleneck(max(v.silence-v.p50, v.away) >= realShare*v.window)
	if len(all) == 0 || v.p50 == 0 {
		return nil
	}
	f := all[0]
	setup, bound := setupLimits[v.limitedBy]
	switch unnamed := f.Name == Concurrency || f.Name == Unknown; {
	case bound && unnamed && setup.cause == ServerCPU:
		f = v.hostFinding(v.hostOf(v.leader), "").costing(f.cost)
	case bound && unnamed:
		f = found(setup.cause, f.cost, nil, "no capacity is left")
	case f.Name == Concurrency:
		f.standing = aside
	}
	if bound {
		f.Summary = fmt.Sprintf("limited by %s, so %s: %s", setup.name, Sustains(v.rate), f.Summary)
	}
	f.Limit = true
	return []finding{f}
}

// Sustains words the lower bound of a closed loop that the test setup has limited.
func Sustains(rate float64) string {
	return fmt.Sprintf("the product sustains at least %.0f req/s", rate)
}
