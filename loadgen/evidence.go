package loadgen

import (
	"slices"

	"raftrig/record"
)

// judgeObjective rejects a run that cannot decide its SLO, and names a load that would decide it.
func judgeObjective(run *record.Run, fail func(code string, value, limit float64, format string, args ...any)) {
	o := run.Objective()
	if o == nil || !o.Undecided || o.Confounder != "" { // a confounder leaves the figures valid
		return
	}
	slo, _ := record.ParseSLO(o.SLO)
	if o.Stalled > 0 {
		fail("undecided", o.Stalled, slo.Share(), "the closed loop waited beyond the bound of %s for %s of the window, and sent nothing meanwhile: use MODE=open to measure the requests that it omitted",
			o.SLO, percent(o.Stalled))
		return
	}
	fail("undecided", float64(run.Measured.Offered), float64(slo.RequestsOfAll(run.Knobs.Reads)), "%s", run.TooFewRequests("MEASURE"))
}

// judgeSteps rejects a run with a step that injected nothing: it would pass a fault that it
// never met. A run that ended early has its own reason.
func judgeSteps(run *record.Run, fail func(code string, value, limit float64, format string, args ...any)) {
	unmade := slices.DeleteFunc(slices.Clone(run.Faults), func(f record.Fault) bool { return !f.Unmade() })
	if len(unmade) > 0 && !run.Rig.Interrupted {
		fail("unmade", float64(len(unmade)), 0, "%d of %d steps injected nothing, first %q (%s): correct or remove that step",
			len(unmade), len(run.Faults), unmade[0].Line, unmade[0].Err)
	}
}
