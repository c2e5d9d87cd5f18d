package diagnosis

import (
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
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

// askedApply finds the limit that APPLY sets. It requires no signals, which only some servers report.
func askedApply(v *view) []finding {
	if v.applying[v.leader] < fullApply {
		return nil
	}
	f := found(SlowApply, 0, []int{v.leader}, "APPLY allows a group at most %.0f writes/s", 1/v.apply)
	return []finding{f.because("node %d spends %s of the time on it", v.leader, percent(v.applying[v.leader]))}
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
	// On a full host, the wall time of quick applies is mostly that of waiting for a core.
	if crowded && per < slowStep/10 && v.of(signals.RunQueueTime, n).rate() > busy {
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
