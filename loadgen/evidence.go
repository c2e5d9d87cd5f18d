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
	k, offered := run.Knobs, run.Measured.Offered
	rate, even := float64(offered)/run.MeasuredS, false
	if k.Mode == Open.String() && k.RampTo == 0 && len(run.Spikes) == 0 {
		rate, even = float64(k.Rate), k.Arrival != Poisson.String() && k.Burst <= 1
	}
	required := slo.RequestsOfAll(k.Reads)
	fail("undecided", float64(offered), float64(required), "%s requires %d requests, and the window had %d: use MEASURE=%.0fs or more at this load",
		o.SLO, required, offered, record.WindowFor(required, rate, even, k.Burst).Seconds())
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
