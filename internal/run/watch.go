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
	console := &console{out: stderr, product: t.Product.Name}
	run, resumed, err := watchOnce(ctx, t, console, window)
	if resumed && ctx.Err() == nil {
		console.note("the cluster answered nothing for several seconds, and now answers again: starting over")
		t.ForgetMembers()
		run, _, err = watchOnce(ctx, t, console, window)
	}
	return run, err
}

// watchOnce also reports whether a cluster that was silent at first answers at the end. The result then
// has too short a window, and may lack members.
func watchOnce(ctx context.Context, t *target.Target, console *console, window time.Duration) (_ *record.Run, resumed bool, err error) {
	hosts, err := t.Hosts(ctx)
	undiscovered := errors.Is(err, cluster.ErrSilent)
	if err != nil && !undiscovered {
		return nil, false, err
	}
	conn, err := connect(ctx, t, hosts)
	if err != nil {
		return nil, false, err
	}
	defer conn.cluster.System.Close()
	nodes := conn.cluster.Ask(ctx)
	silent, survey := undiscovered || allSilent(ctx, t.Product, nodes), conn.can.Observation.Survey
	if silent {
		window, survey = min(window, silentWindow), nil
	} else if err := requireAnyAnswer(t, nodes); err != nil {
		return nil, false, err
	}
	emulation, err := openEmulation()
	if err != nil {
		return nil, false, err
	}
	run, err := describeWatched(t, len(hosts), nodes)
	if err != nil {
		return nil, false, err
	}
	surveyAgain := observe.Survey(ctx, survey)
	run.Started = time.Now()
	sources := signalSources{conn: conn, nodes: nodes, emulation: emulation}
	watch := observe.Start(ctx, sources.list(nil)...)
	run.MeasuredS = countDown(ctx, window, console.note).Seconds()
	watch.Close()
	closing := loadgen.Polling(context.WithoutCancel(ctx))
	after := conn.cluster.Ask(closing)
	run.Observed = watch.Stop()
	run.Cluster.LeaderAfter, run.Cluster.TermAfter = cluster.Recorded(after)
	for _, n := range silentNodes(closing, t.Product, after) {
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

// describeWatched describes the cluster as the watch finds it.
func describeWatched(t *target.Target, hosts int, nodes []loadgen.NodeStatus) (run *record.Run, err error) {
	run = &record.Run{Product: t.Product.Name, Knobs: record.Knobs{Groups: loadgen.GroupCount(nodes)}}
	if run.Cluster, err = t.Describe(nodes, hosts); err != nil {
		return nil, err
	}
	for i, n := range nodes {
		if l := loadgen.Leading(nodes); n.Learner || l != nil && slices.Contains(l.Learners, n.Node) {
			run.Cluster.Nodes[i].NonVoter = true
		}
	}
	return run, nil
}

func anyAnswers(nodes []loadgen.NodeStatus) bool {
	return slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err == nil })
}

// allSilent reports whether no node has answered or refused the client's settings, and some are silent.
func allSilent(ctx context.Context, p loadgen.Product, nodes []loadgen.NodeStatus) bool {
	refuses := func(n loadgen.NodeStatus) bool { return errors.As(n.Err, new(*loadgen.AccessError)) }
	return !anyAnswers(nodes) && !slices.ContainsFunc(nodes, refuses) && silentNodes(ctx, p, nodes) != nil
}

// silentNodes returns those that accept connections but have not answered. It requires a product
// with discovery: the binary request of another may also time out on the port of another protocol.
func silentNodes(ctx context.Context, p loadgen.Product, nodes []loadgen.NodeStatus) (silent []loadgen.NodeStatus) {
	if p.Discover == nil {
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
func requireAnyAnswer(t *target.Target, nodes []loadgen.NodeStatus) error {
	switch err := cluster.FirstError(nodes); {
	case anyAnswers(nodes):
		return nil
	case t.Endpoints != "" || errors.As(err, new(*loadgen.AccessError)):
		return err
	case t.Product.Discover != nil:
		return fmt.Errorf("no node answers (%w): name an existing cluster with ENDPOINTS=host:port, or start one (%s)", err, hint.Command("up"))
	default:
		return fmt.Errorf("no node answers (%w): start the cluster (%s)", err, hint.Command("up"))
	}
}

// countDown shows the progress of a watch, and returns how long it lasted.
func countDown(ctx context.Context, window time.Duration, note func(string)) time.Duration {
	if !terminal.Live() {
		note(fmt.Sprintf("%s %v; Ctrl-C answers early", terminal.WatchingLabel, window))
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
