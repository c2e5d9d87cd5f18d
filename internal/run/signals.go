package run

import (
	"context"
	"fmt"
	"time"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/cluster"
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

func (r *Run) observeSignals(ctx context.Context) (observer, error) {
	o := new(observation)
	if ctx.Value(surveyKey{}) != nil {
		o.surveyAgain = observe.Survey(ctx, r.can.Observation.Survey)
	}
	if r.signals = o; r.knobs.Observe {
		if !r.target.IsExisting(r.nodes) && !r.target.OnFleet() {
			o.stalls = &observe.Stalls{RealTime: r.placement.RealTime}
		}
		o.sources = r.sources(o.stalls)
	}
	return observer{
		windowDue: func(origin time.Time, warmup time.Duration) {
			o.watch = observe.StartAt(context.Background(), origin.Add(warmup), o.sources...) // an interrupted run closes its window too
		},
		windowCloses: func() { o.watch.Close() },
	}, nil
}

// sources returns what can be observed of the cluster, in order of preference.
func (r *Run) sources(stalls *observe.Stalls) (all []signals.Source) {
	switch c := (observe.Cluster{Hosts: r.hosts, Nodes: r.nodes}); {
	case r.target.IsExisting(r.nodes):
		all = append(all, observe.Client(c))
		if p := r.can.Observation.Ping; p != nil {
			all = append(all, observe.Replies(p, cluster.Numbers(r.nodes)))
		}
	case r.target.OnFleet():
		if all = append(all, observe.Client(c)); r.nodeHosts != nil {
			all = append(all, observe.Fleet(r.product, c, r.nodeHosts))
		}
	default:
		all = append(r.emulation.sources(), observe.Local(r.product, c, stalls))
	}
	if r.can.Observation.Observe != nil {
		all = append(all, observe.Members(r.productSource(), r.target.Roster.Has))
	}
	if !r.can.Observation.ObservesStatus && !cluster.Grouped(r.nodes) { // several groups have no common leader or index
		all = append(all, observe.Members(r.statusSource(), r.target.Roster.Has))
	}
	return all
}

// statusSource reports the nodes' Raft state. In a run with polls, it shares their requests.
func (r *Run) statusSource() signals.Source {
	if r.polls == nil {
		return observe.Status(r.cluster.System)
	}
	return observe.SharedStatus(r.cluster.System, r.polls.poller.PollForSource)
}

// productSource reports the servers' own metrics. Its readings replace the polls, if those would
// report nothing more.
func (r *Run) productSource() signals.Source {
	has := r.can.Observation
	if r.polls == nil || r.polls.long || has.Poller == nil || !has.ObservesStatus {
		return observe.Func(has.Observe)
	}
	return observe.Func(func(ctx context.Context) ([]signals.Sample, []string) {
		deliver := r.polls.poller.Substitute(ctx)
		samples, missing := has.Observe(ctx)
		if deliver != nil {
			deliver(observe.AsPoll(samples))
		}
		return samples, missing
	})
}

// recordSignals waits for the last readings, and stores the signals.
func (r *Run) recordSignals(ctx context.Context, run *record.Run) {
	o := r.signals
	if run.Observed = o.watch.Stop(); o.sources == nil {
		run.Observed.Missing = []string{"all signals: run without UNTIMED=1 and FLAGS=-observe=false"}
	} else {
		observe.AddProbed(run)
	}
	if o.surveyAgain != nil {
		o.surveyAgain(ctx, run)
	}
	if w := r.knobs.Window; w.Writes > 0 {
		run.Observed.WindowWrites, run.Observed.WindowSettings = w.Writes, w.Settings
	}
}

// diagnose explains a run that has its verdict.
func (r *Run) diagnose(_ context.Context, run *record.Run) {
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
