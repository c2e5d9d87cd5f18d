package run

import (
	"context"
	"time"

	"raftrig/internal/results"
	"raftrig/internal/run/slo"
	"raftrig/loadgen"
	"raftrig/record"
)

// trackSLO ends a run that can no longer meet its SLO, if that is wanted. A fault script always
// runs to its end.
func (r *Run) trackSLO(context.Context) (observer, error) {
	r.slo = slo.NewTracker(r.knobs.SLO, r.knobs.Config, r.knobs.EndMissed && r.script == nil)
	return observer{
		second: r.slo.Second,
		interval: func(_, _ time.Time, h loadgen.Histograms) {
			if r.slo.Interval(h.Latency, h.Reads()) {
				r.rig.Finish()
			}
		},
	}, nil
}

func (r *Run) judgeSLO(_ context.Context, run *record.Run) {
	run.SLO = r.slo.Judge(run, r.result.Latency, r.result.Histograms.Reads(), r.result.Stalled)
}

func (r *Run) attributeSLO(_ context.Context, run *record.Run) {
	if run.SLO != nil {
		run.SLO = new(results.Attribute(run, *run.SLO))
	}
}
