package diagnosis

import (
	"fmt"
	"math"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/limit"
	"raftrig/internal/results/signals"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// unapplied is how many committed entries usually wait for a node's state machine.
func (v *view) unapplied(node int) float64 {
	committed, applied := v.of(signals.Committed, node), v.whole(signals.Applied, node)
	if !applied.known() {
		return 0
	}
	return results.Quantile(results.Map(committed.at, func(at float64) float64 { return committed.value(at) - applied.value(at) }), 0.5)
}

// fullApply is the share of the time from which a state machine, which applies one write after another, is a bottleneck.
const fullApply = 0.7

// The rules for APPLY reason from the rate and the cost per write. They use no signal that only
// some servers report, so the same load gets the same cause from every product.

// applyCores is the CPU that APPLY takes on each node at a rate of requests, in all groups together.
func (v *view) applyCores(rate float64) float64 { return rate * v.writeShare * v.apply }

// applyOverloaded reports whether a group is offered more writes than APPLY allows on any host.
func (v *view) applyOverloaded() bool {
	return !v.closed && v.applyCores(v.offered)*v.busiestShare > 1
}

// busyApply finds a group that spends most of the time on APPLY.
func busyApply(v *view) []finding {
	return findingIf(v.applyLimit(), v.loaded && v.applyCores(v.rate)*v.busiestShare >= fullApply)
}

// overloadedApply also applies if a busy host keeps the group from reaching its limit.
func overloadedApply(v *view) []finding { return findingIf(v.applyLimit(), v.applyOverloaded()) }

func (v *view) applyLimit() finding {
	group, nodes := "a group", []int{v.leader}
	if v.raftGroups > 1 {
		group, nodes = fmt.Sprintf("group %d", limit.BusiestGroup), nil
	}
	f := found(SlowApply, 0, nodes, "APPLY allows %s at most %.0f writes/s", group, 1/v.apply)
	offered := max(v.offered, v.rate) * v.writeShare * v.busiestShare
	switch {
	case !v.closed:
		return f.because("the group is offered %.0f writes/s, and each takes %s of CPU time", offered, duration(v.apply))
	case v.raftGroups > 1: // a closed loop passes over a group that holds too many of its requests
		return f.because("the group has the keys of %s of the requests, and each write takes %s of CPU time", percent(v.busiestShare), duration(v.apply))
	}
	return f.because("applying fills %s of the time", percent(v.applyCores(v.rate)))
}

// applyFillsHost finds nodes or groups that are below their limit, because they share too few cores.
func applyFillsHost(v *view) []finding {
	nodesOf := func(h record.HostShare) []int {
		return results.Where(v.nodes, func(n int) bool { return slices.Contains(h.Members, n) })
	}
	h, full := v.neededHost(func(h record.HostShare) bool {
		return h.Idle < 1-saturated && v.applyCores(v.rate)*float64(len(nodesOf(h))) >= fullApply*float64(h.Cores)
	})
	if !full || !v.loaded {
		return nil
	}
	return []finding{found(SlowApply, 0, nodesOf(h), "APPLY takes most of a host's %s, on %s", plural.Count(h.Cores, "core"), named(nodesOf(h))).
		because("%.0f writes/s at %s each require %.2f cores per node", v.rate*v.writeShare, duration(v.apply), v.applyCores(v.rate))}
}

// sharedApplyThread finds groups that together get no further than one would, with cores to spare.
func sharedApplyThread(v *view) []finding {
	_, crowded := v.fullHost()
	oneCore := math.Abs(v.applyCores(v.rate)-1) <= 0.1
	f := found(SlowApply, 0, nil, "probably the groups share one thread, which APPLY allows at most %.0f writes/s", 1/v.apply).
		because("APPLY takes %.2f cores per node, although no host is full", v.applyCores(v.rate))
	return findingIf(f.fix("lower APPLY, or use a library that applies its groups in parallel"), v.raftGroups > 1 && oneCore && !crowded && v.slow() && (v.closed || v.outpaced))
}

func slowApply(v *view) []finding {
	n := v.leader
	// Applying waits for the CPU too, and in some products for the log's or the store's sync.
	if v.shortOfCPU(n) || v.diskFull(n) {
		return nil
	}
	least := max(slowStep, 3*v.sync(n))
	_, crowded := v.fullHost()
	busy := v.of(signals.ApplyTime, n).usualRate()
	per := ratio(busy, v.of(signals.Applies, n).usualRate())
	wait := ratio(v.unapplied(n), v.of(signals.Applied, n).rate())
	f := found(SlowApply, 0, []int{n}, "the state machine of node %d is slow to apply committed writes", n)
	if v.of(signals.ApplyTime, n).known() && busy < 0.25 && per < slowStep { // entries wait for something else
		return nil
	}
	// On a full host, the wall time of quick applies is mostly that of waiting for a core. So is
	// that of APPLY, whose own work the rules above have judged.
	if crowded && (v.apply > 0 || per < slowStep/10 && v.of(signals.RunQueueTime, n).rate() > busy) {
		return nil
	}
	if busy >= fullApply && (v.sync(n) < slowStep || !v.of(signals.StateSyncs, n).known()) || per >= max(least, realShare*v.p50) {
		f = f.because("an apply takes %s, which fills %s of the time", duration(per), percent(busy))
	}
	// On a full host, entries wait for a core rather than for the state machine.
	if !crowded && v.unapplied(n) >= fewEntries && wait >= max(least, v.p50/2) {
		f = f.because("%.0f committed entries wait %s to be applied", v.unapplied(n), duration(wait))
	}
	if stage := v.stages["apply"]; !crowded && stage >= max(least, v.p50/3) {
		f = f.because("the median write spends %s being applied", duration(stage))
	}
	return findingIf(f, f.Evidence != nil)
}
