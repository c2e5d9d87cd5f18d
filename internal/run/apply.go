package run

import (
	"time"

	"raftrig/internal/text/hint"
	"raftrig/loadgen"
	"raftrig/record"
)

// sameApply refuses nodes that run with another APPLY than was asked for, or than each other.
func sameApply(nodes []loadgen.NodeStatus, asked *time.Duration) error {
	var want time.Duration
	for _, n := range nodes {
		want = max(want, record.ApplyOf(n.Settings))
	}
	if asked != nil {
		want = *asked
	}
	for _, n := range nodes {
		if have := record.ApplyOf(n.Settings); n.Err == nil && have != want {
			return loadgen.Usagef("node %d runs with APPLY=%s, not %s: run %s APPLY=%[3]s", n.Node, record.ApplyText(have), record.ApplyText(want), hint.Command("stop up"))
		}
	}
	return nil
}

// recordApply records the work that each node did for APPLY in the window. A restart resets a
// node's counters, so one that shows it has no figures.
func recordApply(run *record.Run, w windowStatus) {
	for _, before := range w.opened {
		for _, after := range w.closed {
			n := run.Cluster.Node(before.Node)
			if n == nil || after.Node != before.Node || before.Err != nil {
				continue
			}
			if after.Apply.Writes <= before.Apply.Writes || after.Apply.CPUS <= before.Apply.CPUS {
				continue
			}
			toWindow := 1.0 // makes up for an opening status that came late
			if covered := w.coveredBy(n.ID, run); covered > 0 {
				toWindow = run.MeasuredS / covered
			}
			n.Apply = record.ApplyCost{Writes: uint64(toWindow * float64(after.Apply.Writes-before.Apply.Writes)), CPUS: toWindow * (after.Apply.CPUS - before.Apply.CPUS)}
		}
	}
}
