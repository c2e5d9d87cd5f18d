package loadgen

import (
	"fmt"
	"slices"

	"raftrig/record"
)

// judgeLagging invalidates a run after which a node did not catch up or respond. No fault
// script excuses that, because all faults have been undone by then.
func judgeLagging(run *record.Run, fail func(code string, value, limit float64, format string, args ...any)) {
	for _, n := range run.Cluster.All() {
		if n.Behind != "" {
			fail("node", float64(n.ID), 0, "%s: see the node's log", n.Behind)
		}
	}
}

// stallNotes reports each stalled node with its longest stall.
func stallNotes(run *record.Run) (notes []string) {
	for _, n := range run.Cluster.Nodes {
		if len(n.Stalls) == 0 {
			continue
		}
		s := slices.MaxFunc(n.Stalls, func(a, b record.Stall) int { return int(1e3 * (a.MinS - b.MinS)) })
		what := "did not respond"
		if s.Kind == record.NotApplying {
			what = "applied nothing"
		}
		length := fmt.Sprintf("%.1f to %.1f s", s.MinS, s.MaxS)
		if s.Open {
			length = fmt.Sprintf("at least %.1f s", s.MinS)
		}
		text := fmt.Sprintf("node %d %s for %s, first seen %.1f s into the run", n.ID, what, length, s.AtS)
		if len(n.Stalls) > 1 {
			text += fmt.Sprintf(" (the longest of %d stalls)", len(n.Stalls))
		}
		notes = append(notes, text+": "+stallMeaning(run, s))
	}
	return notes
}

// stallMeaning says that the cluster ran without a node only if it could have. A follower that
// applies nothing may still store and acknowledge entries.
func stallMeaning(run *record.Run, s record.Stall) string {
	if run.BandwidthLimited() {
		return "a link was full, which delays entries and the news of their commit"
	}
	overlaps := func(o record.Stall) bool { return o.AtS <= s.AtS+s.MinS && s.AtS <= o.AtS+o.MinS }
	voters, stalled := run.Cluster.Voters(), 0
	for _, id := range voters {
		if slices.ContainsFunc(run.Cluster.Node(id).Stalls, overlaps) {
			stalled++
		}
	}
	if stalled > 1 && 2*stalled >= len(voters) {
		return fmt.Sprintf("%d of %d voters stalled in that time; see the nodes' logs", stalled, len(voters))
	}
	return "the cluster ran without it meanwhile; see the node's log"
}
