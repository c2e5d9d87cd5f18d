package run

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/cluster"
	"raftrig/internal/option/knobs"
	"raftrig/internal/render/terminal"
	"raftrig/internal/results/signals"
	"raftrig/internal/run/observe"
	"raftrig/internal/run/target"
	"raftrig/internal/system/parallel"
	"raftrig/internal/system/wait"
	"raftrig/internal/text/hint"
	"raftrig/internal/text/redact"
	"raftrig/loadgen"
	"raftrig/record"
)

// silentWindow is the longest watch of a cluster of which no member answers. It is enough for three
// readings of the metrics.
const silentWindow = 4 * time.Second

// Watch observes and diagnoses a cluster without applying any load, until the window or ctx ends.
// It takes no lock, so that it can watch another client's run.
func Watch(ctx context.Context, t *target.Target, stderr io.Writer, window time.Duration) (*record.Run, error) {
	defer terminal.Begin("connecting")()
	options := Options{Target: t, Knobs: new(knobs.Knobs), Stderr: stderr}
	first := New(options)
	run, resumed, err := first.watch(ctx, window)
	if resumed && ctx.Err() == nil {
		first.console.note("the cluster answered nothing for several seconds, and now answers again: starting over")
		t.ForgetMembers()
		run, _, err = New(options).watch(ctx, window)
	}
	return run, err
}

// watch also reports whether a cluster that was silent at first answers at the end. The result then
// has too short a window, and may lack members.
func (r *Run) watch(ctx context.Context, window time.Duration) (_ *record.Run, resumed bool, err error) {
	defer r.Close()
	r.hosts, err = r.target.Hosts(ctx)
	undiscovered := errors.Is(err, cluster.ErrSilent)
	if err != nil && !undiscovered {
		return nil, false, err
	}
	if err := r.connect(ctx); err != nil {
		return nil, false, err
	}
	r.nodes = r.cluster.Ask(ctx)
	silent, survey := undiscovered || r.isSilent(ctx), r.can.Observation.Survey
	if silent {
		window, survey = min(window, silentWindow), nil
	} else if err := r.requireAnyAnswer(); err != nil {
		return nil, false, err
	}
	run, err := r.beginWatch(ctx)
	if err != nil {
		return nil, false, err
	}
	surveyAgain := observe.Survey(ctx, survey)
	run.Started = time.Now()
	watch := observe.Start(ctx, r.sources(nil)...)
	run.MeasuredS = r.countDown(ctx, window).Seconds()
	watch.Close()
	closing := loadgen.Polling(context.WithoutCancel(ctx))
	after := r.cluster.Ask(closing)
	run.Observed = watch.Stop()
	run.Cluster.LeaderAfter, run.Cluster.TermAfter = cluster.Recorded(after)
	for _, n := range r.silentNodes(closing, after) {
		run.Observed.Signals = append(run.Observed.Signals, record.Signal{Name: signals.Silent, Node: n.Node, Of: n.Addr, AtS: []float64{run.MeasuredS}, Values: []float64{1}})
	}
	if undiscovered {
		run.Observed.Missing = slices.Insert(run.Observed.Missing, 0, "any other members, because no endpoint listed them: add their addresses to ENDPOINTS")
	}
	surveyAgain(ctx, run)
	redact.Learned(run)
	run.Diagnosis = diagnosis.Of(run)
	return run, silent && anyAnswers(after), nil
}

// beginWatch describes the cluster as the watch finds it.
func (r *Run) beginWatch(ctx context.Context) (run *record.Run, err error) {
	if err := r.findEmulation(ctx); err != nil {
		return nil, err
	}
	run = &record.Run{Product: r.product, Knobs: record.Knobs{Groups: loadgen.GroupCount(r.nodes)}}
	if run.Cluster, err = r.target.Describe(r.nodes, len(r.hosts)); err != nil {
		return nil, err
	}
	for i, n := range r.nodes {
		if l := loadgen.Leading(r.nodes); n.Learner || l != nil && slices.Contains(l.Learners, n.Node) {
			run.Cluster.Nodes[i].NonVoter = true
		}
	}
	return run, nil
}

func anyAnswers(nodes []loadgen.NodeStatus) bool {
	return slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err == nil })
}

// isSilent reports whether no node has answered or refused the client's settings, and some are silent.
func (r *Run) isSilent(ctx context.Context) bool {
	refuses := func(n loadgen.NodeStatus) bool { return errors.As(n.Err, new(*loadgen.AccessError)) }
	return !anyAnswers(r.nodes) && !slices.ContainsFunc(r.nodes, refuses) && r.silentNodes(ctx, r.nodes) != nil
}

// silentNodes returns those that accept connections but have not answered. It requires a product
// with discovery: the binary request of another may also time out on the port of another protocol.
func (r *Run) silentNodes(ctx context.Context, nodes []loadgen.NodeStatus) (silent []loadgen.NodeStatus) {
	if r.target.Product.Discover == nil {
		return nil
	}
	flags := parallel.Map(nodes, func(n loadgen.NodeStatus) bool { return cluster.IsSilent(ctx, n.Addr, n.Err) })
	for i, n := range nodes {
		if flags[i] {
			silent = append(silent, n)
		}
	}
	return silent
}

// requireAnyAnswer returns an error with a remedy if no node has answered.
func (r *Run) requireAnyAnswer() error {
	switch err := cluster.FirstError(r.nodes); {
	case anyAnswers(r.nodes):
		return nil
	case r.target.Endpoints != "" || errors.As(err, new(*loadgen.AccessError)):
		return err
	case r.target.Product.Discover != nil:
		return fmt.Errorf("no node answers (%w): name an existing cluster with ENDPOINTS=host:port, or start one (%s)", err, hint.Command("up"))
	default:
		return fmt.Errorf("no node answers (%w): start the cluster (%s)", err, hint.Command("up"))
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
		if !wait.Sleep(ctx, time.Second) {
			return time.Since(began)
		}
	}
}
