package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"raftrig/internal/load/cluster"
	"raftrig/internal/load/knobs"
	"raftrig/internal/load/observe"
	"raftrig/internal/load/target"
	"raftrig/internal/results/diagnosis"
	"raftrig/internal/results/redact"
	"raftrig/internal/text/terminal"
	"raftrig/loadgen"
	"raftrig/record"
)

// Watch observes and diagnoses a cluster without applying any load, until the window or ctx ends.
// It takes no lock, so that it can watch another client's run.
func Watch(ctx context.Context, t *target.Target, stderr io.Writer, window time.Duration) (_ *record.Run, err error) {
	defer terminal.Begin("connecting")()
	r := New(Options{Target: t, Knobs: new(knobs.Knobs), Stderr: stderr})
	defer r.Close()
	if r.hosts, err = t.Hosts(ctx); err != nil {
		return nil, err
	}
	if err := r.connect(ctx); err != nil {
		return nil, err
	}
	r.nodes = r.cluster.Ask(ctx)
	if err := cmp.Or(r.requireAnyAnswer(), r.findEmulation(ctx)); err != nil {
		return nil, err
	}
	run := &record.Run{Product: r.product}
	if run.Cluster, err = t.Describe(r.nodes, len(r.hosts)); err != nil {
		return nil, err
	}
	for i, n := range r.nodes {
		if l := loadgen.Leading(r.nodes); n.Learner || l != nil && slices.Contains(l.Learners, n.Node) {
			run.Cluster.Nodes[i].NonVoter = true
		}
	}
	surveyAgain := observe.Survey(ctx, r.optional.Surveyor)
	run.Started = time.Now()
	watch := observe.Start(ctx, r.sources(nil)...)
	run.MeasuredS = r.countDown(ctx, window).Seconds()
	run.Observed = watch.Stop()
	run.Cluster.LeaderAfter, run.Cluster.TermAfter = cluster.Leader(r.cluster.Ask(loadgen.Polling(context.WithoutCancel(ctx))))
	surveyAgain(ctx, run)
	redact.Learned(run)
	run.Diagnosis = diagnosis.Of(run)
	return run, nil
}

// requireAnyAnswer returns an error with a remedy if no node has answered.
func (r *Run) requireAnyAnswer() error {
	switch err := cluster.FirstError(r.nodes); {
	case slices.ContainsFunc(r.nodes, func(n loadgen.NodeStatus) bool { return n.Err == nil }):
		return nil
	case r.target.Endpoints != "" || errors.As(err, new(*loadgen.AccessError)):
		return err
	case r.target.Product.Discover != nil:
		return fmt.Errorf("no node answers (%w): name an existing cluster with ENDPOINTS=host:port, or start one (make up)", err)
	default:
		return fmt.Errorf("no node answers (%w): start the cluster (make up)", err)
	}
}

// countDown shows the progress of a watch, and returns how long it lasted.
func (r *Run) countDown(ctx context.Context, window time.Duration) time.Duration {
	if !terminal.Live() {
		r.console.note(fmt.Sprintf("%s %v; Ctrl-C answers early", terminal.WatchingLabel, window))
	}
	ctx, cancel := context.WithTimeout(ctx, window)
	defer cancel()
	for began := time.Now(); ; {
		done, total := time.Since(began).Seconds(), window.Seconds()
		terminal.Show(terminal.Status{Text: "watching", Done: done, Total: total, Clock: fmt.Sprintf("%.0f/%.0fs", done, total)})
		select {
		case <-ctx.Done():
			return time.Since(began)
		case <-time.After(time.Second):
		}
	}
}
