package cli

import (
	"context"
	"fmt"
	"time"

	"raftrig/internal/load/observe"
	"raftrig/internal/load/optional"
	"raftrig/internal/results/explain"
	"raftrig/internal/results/signals"
	"raftrig/loadgen"
	"raftrig/loadgen/report"
	"raftrig/record"
)

// sources returns what can be observed of a cluster, in order of preference. They share their
// status requests with polls, unless that is nil.
func (c *command) sources(sys loadgen.System, cluster observe.Cluster, emulated *emulation, polls *logs) (all []signals.Source) {
	switch {
	case c.isExisting(cluster.Nodes):
		all = append(all, observe.Client(cluster))
		if p, ok := sys.(optional.Pinger); ok {
			all = append(all, observe.Replies(p, numbers(cluster.Nodes)))
		}
	case c.machines != "":
		all = append(all, observe.Client(cluster))
	default:
		all = append(emulated.sources(), observe.Local(c.product.Name, cluster))
	}
	if own, ok := sys.(signals.Source); ok {
		all = append(all, observe.Members(polls.listenTo(own), c.roster.Has))
	}
	if optional.Of(sys).StatusObserver == nil {
		all = append(all, observe.Members(polls.source(sys), c.roster.Has))
	}
	return all
}

func (c *command) isExisting(nodes []loadgen.NodeStatus) bool {
	return c.endpoints != "" || loadgen.Foreign(nodes) != nil
}

// observation records the signals of a run's measured window.
type observation struct {
	cluster observe.Cluster
	sources []signals.Source // none with -observe=false
	fleet   *watch           // nil unless it reads the nodes' hosts
	watch   *observe.Watch
}

func (o *observation) start(opens time.Time) {
	o.watch = observe.StartAt(context.Background(), opens, o.sources...) // an interrupted run closes its window too
}

// finish stores the signals in run. The window must have closed.
func (o *observation) finish(run *record.Run, window report.Window) {
	if o.fleet != nil {
		o.watch.AddFleet(o.cluster, o.fleet.asked, o.fleet.edges())
	}
	if run.Observed = o.watch.Stop(); o.sources == nil {
		run.Observed.Missing = []string{"all signals: run without -observe=false"}
	} else {
		observe.AddProbed(run)
	}
	if window.Writes > 0 {
		run.Observed.WindowWrites, run.Observed.WindowSettings = window.Writes, window.Settings
	}
}

// addDiagnosis completes a run that has its verdict.
func addDiagnosis(run *record.Run) {
	run.Diagnosis = explain.Run(run)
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
