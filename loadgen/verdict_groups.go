package loadgen

import (
	"slices"

	"raftrig/record"
)

// judgeGroups holds each Raft group to the limits of a cluster with one, so that a group that
// failed does not hide behind the others. found are the reasons so far.
func judgeGroups(run *record.Run, l Limits, found []record.Reason, fail func(code string, value, limit float64, format string, args ...any)) {
	g := run.Groups
	if g == nil {
		return
	}
	reported := slices.ContainsFunc(found, func(r record.Reason) bool { return r.Code == "errors" || r.Code == "dropped" })
	if w := g.Worst; w != nil && run.Steady() && w.Share() >= l.Errors && !reported {
		fail("errors", w.Share(), l.Errors, "group %d did not acknowledge %d of its %d requests, %s (limit %s): check the server logs",
			w.Group, w.Unserved, w.Offered, percent(w.Share()), percent(l.Errors))
	}
	if g.Elections > 0 && run.Script == "" {
		fail("leader", float64(g.Elections), 0, "the leader of %d of %d groups changed in the measured window: check the server logs", g.Elections, run.Knobs.Groups)
	}
}
