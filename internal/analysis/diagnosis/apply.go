package diagnosis

import (
	"fmt"
	"math"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results/limit"
	"raftrig/internal/results/signals"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// fullApply is the share of the time from which a state machine, which applies one write after
// another, is a bottleneck. Empirical.
const fullApply = 0.7

// The option APPLY makes the state machine spend CPU time on each write. Its rules reason from the
// rate and that cost. They use no signal that only some servers report, so the same load gets the
// same cause from every product.

// applyCores is the CPU that APPLY takes on each node, in all groups together.
func applyCores(setup evidence.Setup, load evidence.Load) float64 {
	return load.WriteRate() * setup.ApplyCost
}

// applyOverloaded reports whether a group is offered more writes than one core can apply.
func applyOverloaded(setup evidence.Setup, load evidence.Load) bool {
	return !load.ClosedLoop && load.Offered*load.WriteShare*setup.ApplyCost*setup.BusiestGroupShare > 1
}

// busyApply finds a group that spends most of the time on APPLY.
func busyApply(e evidence.Evidence) []finding {
	if e.Load.Watch || applyCores(e.Setup, e.Load)*e.Setup.BusiestGroupShare < fullApply {
		return nil
	}
	return only(applyLimit(e.Setup, e.Load, e.Leader))
}

// overloadedApply also applies if a busy host keeps the group from reaching its limit.
func overloadedApply(e evidence.Evidence) []finding {
	if !applyOverloaded(e.Setup, e.Load) {
		return nil
	}
	return only(applyLimit(e.Setup, e.Load, e.Leader))
}

func applyLimit(setup evidence.Setup, load evidence.Load, leader int) finding {
	group, nodes := "a group", []int{leader}
	if setup.SeveralGroups() {
		group, nodes = fmt.Sprintf("group %d", limit.BusiestGroup), nil
	}
	f := found(SlowApply, nodes, "APPLY allows %s at most %.0f writes/s", group, 1/setup.ApplyCost)
	switch {
	case !load.ClosedLoop:
		offered := max(load.Offered, load.Rate) * load.WriteShare * setup.BusiestGroupShare
		return f.because("the group is offered %.0f writes/s, and each takes %s of CPU time", offered, duration(setup.ApplyCost))
	case setup.SeveralGroups(): // a closed loop passes over a group that holds too many of its requests
		return f.because("the group has the keys of %s of the requests, and each write takes %s of CPU time", percent(setup.BusiestGroupShare), duration(setup.ApplyCost))
	}
	return f.because("applying fills %s of the time", percent(applyCores(setup, load)))
}

// applyFillsHost finds nodes or groups that are below their limit, because they share too few cores.
func applyFillsHost(e evidence.Evidence) []finding {
	perNode := applyCores(e.Setup, e.Load)
	h, ok := e.Hosts.FindOnPath(func(h record.HostShare) bool {
		return evidence.HostFull(h) && perNode*float64(len(nodesOn(h, e.Members.Nodes))) >= fullApply*float64(h.Cores)
	})
	if !ok || e.Load.Watch {
		return nil
	}
	nodes := nodesOn(h, e.Members.Nodes)
	return only(found(SlowApply, nodes, "APPLY takes most of a host's %s, on %s", plural.Count(h.Cores, "core"), named(nodes)).
		because("%.0f writes/s at %s each require %.2f cores per node", e.Load.WriteRate(), duration(e.Setup.ApplyCost), perNode))
}

// sharedApplyThread finds groups that together get no further than one would, with cores to spare.
func sharedApplyThread(e evidence.Evidence) []finding {
	const tolerance = 0.1 // in cores. Empirical.

	cores := applyCores(e.Setup, e.Load)
	atCeiling := e.Slow() && (e.Load.ClosedLoop || e.Load.Outpaced)
	if !e.Setup.SeveralGroups() || !atCeiling || math.Abs(cores-1) > tolerance || e.Hosts.AnyFull() {
		return nil
	}
	return only(found(SlowApply, nil, "probably the groups share one thread, which APPLY allows at most %.0f writes/s", 1/e.Setup.ApplyCost).
		because("APPLY takes %.2f cores per node, although no host is full", cores).
		withAdvice("lower APPLY, or use a library that applies its groups in parallel"))
}

// All of these are empirical.
const (
	// A state machine that is busy for less than idleApply of the time, with quick applies, is not what entries wait for.
	idleApply = 0.25
	// An apply below trivialApply does next to no work of its own.
	trivialApply = evidence.SlowStep / 10
	// The leader's stage of applying counts from one part in applyStageParts of the median.
	applyStageParts = 3
)

// slowApply finds a state machine that is slow by its own work, from the leader's timing of it.
func slowApply(e evidence.Evidence) []finding {
	n, p50 := e.Leader, e.Latency.P50
	// Applying waits for the CPU too, and in some products for the log's or the store's sync.
	if e.CPUs.Denied(n) || e.Disks.Saturated(n) {
		return nil
	}
	timer := e.Focus.Node(signals.ApplyTime, n)
	busy := timer.MedianRate()
	each := ratio(busy, e.Focus.Node(signals.Applies, n).MedianRate())
	if timer.Known() && busy < idleApply && each < evidence.SlowStep {
		return nil
	}
	// On a full host, the wall time of trivial applies is mostly that of waiting for a core. So is
	// that of APPLY, whose own work the rules above have judged.
	hostFull := e.Hosts.AnyFull()
	if hostFull && (e.Setup.ApplyCost > 0 || each < trivialApply && e.CPUs.RunQueueWait(n) > busy) {
		return nil
	}

	f := found(SlowApply, []int{n}, "the state machine of node %d is slow to apply committed writes", n)
	least := max(evidence.SlowStep, evidence.OutlierFactor*e.Disks.SyncTime(n)) // more than a wait for syncs explains
	busyWithSyncs := e.Disks.SyncTime(n) >= evidence.SlowStep && e.Focus.Node(signals.StateSyncs, n).Known()
	if busy >= fullApply && !busyWithSyncs || each >= max(least, evidence.SignificantShare*p50) {
		f = f.because("an apply takes %s, which fills %s of the time", duration(each), percent(busy))
	}
	if !hostFull { // otherwise entries wait for a core rather than for the state machine
		waiting := e.Replication.Unapplied(n)
		wait := ratio(waiting, e.Focus.Node(signals.Applied, n).Rate()) // by Little's law
		if waiting >= evidence.FewEntries && wait >= max(least, majorShare*p50) {
			f = f.because("%.0f committed entries wait %s to be applied", waiting, duration(wait))
		}
		if stage := e.Latency.MedianStages["apply"]; stage >= max(least, p50/applyStageParts) {
			f = f.because("the median write spends %s being applied", duration(stage))
		}
	}
	if len(f.Evidence) == 0 {
		return nil
	}
	return only(f)
}
