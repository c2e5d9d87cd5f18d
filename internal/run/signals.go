package run

import (
	"context"
	"fmt"
	"time"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/report/summary"
	"raftrig/internal/results/signals"
	"raftrig/internal/run/observe"
	"raftrig/record"
)

// observation records the signals of the measured window, for the diagnosis.
type observation struct {
	sources []signals.Source // none with -observe=false or -untimed
	watch   *observe.Watch
	stalls  *observe.Stalls // nil unless a source follows them
	// surveyAgain is nil unless the run is for diagnose.
	surveyAgain func(context.Context, *record.Run)
}

type surveyKey struct{}

// Surveying marks ctx as that of a run which also reads all streams and limits, outside its window.
func Surveying(ctx context.Context) context.Context { return context.WithValue(ctx, surveyKey{}, true) }

// newObservation returns an observation without sources. If ctx is Surveying, it takes the first survey.
func newObservation(ctx context.Context, survey signals.Survey) *observation {
	o := new(observation)
	if ctx.Value(surveyKey{}) != nil {
		o.surveyAgain = observe.Survey(ctx, survey)
	}
	return o
}

// follow gives the observation its sources. realTime reports whether the lanes have real-time priority.
func (o *observation) follow(from signalSources, realTime func() bool) {
	if from.conn.serversAreLocal(from.nodes) {
		o.stalls = &observe.Stalls{RealTime: realTime}
	}
	o.sources = from.list(o.stalls)
}

func (o *observation) observer() observer {
	return observer{
		windowDue: func(origin time.Time, warmup time.Duration) {
			o.watch = observe.StartAt(context.Background(), origin.Add(warmup), o.sources...) // an interrupted run closes its window too
		},
		windowCloses: func() { o.watch.Close() },
	}
}

// record waits for the last readings, and stores the signals with the product's replication window.
func (o *observation) record(ctx context.Context, run *record.Run, replication summary.Window) {
	run.Observed = o.watch.Stop()
	if o.sources == nil {
		run.Observed.Missing = []string{"all signals: run without UNTIMED=1 and FLAGS=-observe=false"}
	} else {
		observe.AddProbed(run)
	}
	if o.surveyAgain != nil {
		o.surveyAgain(ctx, run)
	}
	if replication.Writes > 0 {
		run.Observed.WindowWrites, run.Observed.WindowSettings = replication.Writes, replication.Settings
	}
}

// diagnose explains a run that has its verdict.
func diagnose(run *record.Run) {
	run.Diagnosis = explain.Run(run)
	run.Verdict.Reasons = explain.Reasons(run)
	run.Verdict.Notes = append(run.Verdict.Notes, lagNotes(run)...)
}

// lagNotes flags the replicas that fell behind steadily, but too slowly to count as absent.
func lagNotes(run *record.Run) (notes []string) {
	for _, r := range run.Diagnosis.Replicas {
		if n := run.Cluster.Node(r.Node); r.GrowthPerS > 0 && n != nil && n.Absent == "" && len(run.Faults) == 0 {
			notes = append(notes, fmt.Sprintf("node %d did not sustain this load: its lag grew by %.0f entries per second, to %.0f (%.1f s)",
				r.Node, r.GrowthPerS, r.Entries, r.BehindS))
		}
	}
	return notes
}
