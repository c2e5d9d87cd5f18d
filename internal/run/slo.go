package run

import (
	"time"

	"raftrig/internal/results"
	"raftrig/internal/run/slo"
	"raftrig/loadgen"
	"raftrig/record"
)

// sloObserver feeds the tracker, and calls closeWindow if the tracker decides to end a run that can no
// longer meet its SLO.
func sloObserver(tracker *slo.Tracker, closeWindow func()) observer {
	return observer{
		second: tracker.Second,
		interval: func(_, _ time.Time, h loadgen.Histograms) {
			if tracker.Interval(h.Latency, h.Reads()) {
				closeWindow()
			}
		},
	}
}

// judgeSLO records whether the run has met its SLO, if it has one.
func judgeSLO(run *record.Run, tracker *slo.Tracker, result *loadgen.Result) {
	run.SLO = tracker.Judge(run, result.Latency, result.Histograms.Reads(), result.Stalled)
}

// attributeSLO takes the misses that the rig may have caused out of the SLO's result. That requires the verdict.
func attributeSLO(run *record.Run) {
	if run.SLO != nil {
		run.SLO = new(results.Attribute(run, *run.SLO))
	}
}
