package diagnosis

import (
	"fmt"
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results/limit"
	"raftrig/internal/results/signals"
)

// A queue has one bottleneck, but fills everything upstream of it. These lists therefore have the
// most specific evidence first, and the first rule that applies is the answer.
var (
	// fullResources are at a limit that no stall can imitate.
	fullResources = []rule{
		singleGroup(appendTimeout), saturatedClient, cpuQuota, busyApply, heavyWorkloads, singleGroup(resentAppends),
		diskThroughput, fullLinks, backloggedLinks, slowDatabase, overloadedApply, applyFillsHost, singleGroup(declaredWindow),
	}
	// busyResources are also busy while the backlog of a stall or an outage drains.
	busyResources = []rule{
		constantStalls, singleGroup(slowApply), singleGroup(unbatchedSyncs), starvedNodes, busyCores, packetLoss, largeWrites,
		singleGroup(longerPath), busyDevice, droppedDatagrams, lateSends, busyHost, sharedApplyThread, singleGroup(saturatedThread), busyDisk,
	}
	// tailConditions last, yet may delay only some requests.
	tailConditions = []rule{cpuQuota, busyApply, slowDatabase, singleGroup(resentAppends), packetLoss, largeWrites, droppedDatagrams, stolenTime}
)

// withLatencyCauses adds the cause of each symptom of latency to the findings about the members.
func withLatencyCauses(e evidence.Evidence, aboutMembers []finding) []finding {
	all := slices.Concat(aboutMembers, stalledClient(e), stallCauses(e))

	openQueue := !e.Load.ClosedLoop && queued(e)
	if e.Load.ClosedLoop {
		all = append(all, closedLoopLimit(e)...)
	} else if openQueue {
		afterStall := slices.ContainsFunc(all, func(f finding) bool {
			return f.priority != sideIssue && f.cost >= evidence.SignificantShare*e.QueueTime()
		})
		all = append(all, bottleneck(e, afterStall)...)
	}

	// An election or an outage has a tail of its own, as do an open loop's queue and a stalled client.
	disrupted := slices.ContainsFunc(aboutMembers, func(f finding) bool {
		return f.priority != sideIssue || f.Name == Unknown && e.Elections.Occurred()
	})
	if tailUnexplained(e) && !disrupted && !openQueue && !e.Client.Stalled() {
		all = append(all, remainingTail(e))
	}
	all = append(all, singleGroup(slowReads)(e)...)

	// A high floor is a cause without any queue, but explains a missed SLO only if it is above the bound.
	highFloor := allOf(e, slowSyncs, singleGroup(distance))
	floorMissesSLO := len(highFloor) > 0 && e.Baseline.Floor >= e.Latency.MissedBound
	if e.Latency.MissedSLO != "" && !floorMissesSLO && every(all, func(f finding) bool { return f.priority == sideIssue }) {
		all = append(all, unknown(e, "the SLO %s was missed", e.Latency.MissedSLO).withPriority(sideIssue))
	}
	all = append(all, highFloor...)
	if len(all) == 0 {
		return slowReadIndexes(e)
	}
	return all
}

// remainingTail explains the slow periods with which no named interruption coincides.
func remainingTail(e evidence.Evidence) finding {
	f, ok := firstOf(e, tailConditions...)
	if !ok {
		f = unexplainedTail(e)
	}
	return f.withCost(tailCost(e, unattributed(e.Tail)))
}

// slowReadIndexes is the last symptom that a watch can show, and has no known cause.
func slowReadIndexes(e evidence.Evidence) []finding {
	counted := func(n int) bool { return e.Focus.Node(signals.SlowReadIndexes, n).Increase() > 0 }
	if !e.Load.Watch || !slices.ContainsFunc(e.Members.Nodes, counted) {
		return nil
	}
	return only(unknown(e, "linearizable reads waited long for the leader's confirmation"))
}

// bottleneck explains a queue. afterStall means that a stall or an outage may account for it, and
// then only a full resource is a further cause.
func bottleneck(e evidence.Evidence, afterStall bool) []finding {
	f, ok := firstOf(e, fullResources...)
	if !ok && afterStall {
		return nil
	}
	if !ok {
		f, ok = firstOf(e, busyResources...)
	}
	switch {
	case ok:
	case !e.Slow() && !e.Load.Watch:
		f = concurrencyLimit(e.Load, e.Latency)
	default:
		f = unexplainedQueue(e)
	}
	return only(f.withCost(max(f.cost, e.QueueTime())))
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

// closedLoopLimit is the one statement of what limits a closed loop, which always has a limit. Its
// rate shows none if it spent a significant share of the window in a stall.
func closedLoopLimit(e evidence.Evidence) []finding {
	stalledFor := max(e.Latency.LongestGap-e.Latency.P50, e.Client.StalledTime)
	all := bottleneck(e, stalledFor >= evidence.SignificantShare*e.Signals.Duration())
	if len(all) == 0 || e.Latency.P50 == 0 {
		return nil
	}
	f := all[0]
	setup, limitedBySetup := setupLimits[e.Load.LimitedBy]
	noResource := f.Name == Concurrency || f.Name == Unknown
	switch {
	case limitedBySetup && noResource && setup.cause == ServerCPU:
		f = hostFinding(e, e.Hosts.Of(e.Leader), "").withCost(f.cost)
	case limitedBySetup && noResource:
		f = found(setup.cause, nil, "no capacity is left").withCost(f.cost)
	case f.Name == Concurrency:
		f.priority = sideIssue
	}
	if limitedBySetup {
		f.Summary = fmt.Sprintf("limited by %s, so %s: %s", setup.name, Sustains(e.Load.Rate), f.Summary)
	}
	f.Limit = true
	return only(f)
}

// Sustains words the lower bound of a closed loop that the test setup has limited.
func Sustains(rate float64) string {
	return fmt.Sprintf("the product sustains at least %.0f req/s", rate)
}
