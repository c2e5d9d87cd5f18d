package cli

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"time"

	"raftrig/internal/load/observe"
	"raftrig/internal/results/diagnosis"
	"raftrig/internal/results/overview"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/signals"
	"raftrig/internal/text/terminal"
	"raftrig/loadgen"
	"raftrig/record"
)

const diagnose = "diagnose"

// lightLoad neither spins nor changes the idle policy, because its host may be a server's.
var lightLoad = []string{"-mode=open", "-warmup=1s", "-pace=park", "-idle=kernel", "-foreign", "-degraded"}

// watched is the result of diagnose without load: the keys of a record that it can fill.
type watched struct {
	Product   string            `json:"product"`
	Started   time.Time         `json:"started"`
	MeasuredS float64           `json:"measured_s"`
	Cluster   record.Cluster    `json:"cluster"`
	Observed  *record.Observed  `json:"observed"`
	Diagnosis *record.Diagnosis `json:"diagnosis"`
}

func (c *command) diagnose(ctx context.Context, args []string) error {
	ofRun := flag.NewFlagSet(diagnose, flag.ContinueOnError)
	ofRun.SetOutput(c.stderr)
	c.flags.VisitAll(func(f *flag.Flag) { ofRun.Var(f.Value, f.Name, f.Usage) })
	var window time.Duration
	c.flags.Var(seconds(&window, 30*time.Second), "measure", "`duration` for which the cluster is watched")
	loads := c.flags.Bool("foreign", false, "add a light load, which writes to the cluster")
	rate := c.flags.String("rate", "50", "with -foreign: the load's `rate` in writes per second")
	c.flags.String("size", "", "with -foreign: payload in `bytes` (default 64)")
	c.flags.String("out", "", "with -foreign: `directory` for the record (default results/"+c.product.Name+")")
	if err := c.parse(args); err != nil {
		return err
	}
	if window < time.Second {
		return loadgen.Usagef("-measure %v: expected at least 1s, because the nodes are read once per second", window)
	}
	var given []string
	c.flags.Visit(func(f *flag.Flag) {
		if slices.Contains([]string{"rate", "size", "out"}, f.Name) {
			given = append(given, "-"+f.Name, f.Value.String())
		} else if slices.Contains(c.own, f.Name) {
			_ = ofRun.Set(f.Name, f.Value.String()) // a product may ask which of its flags were given
		}
	})
	if *loads {
		c.flags = ofRun
		return c.diagnoseLoaded(ctx, slices.Concat(lightLoad, []string{"-measure", window.String(), "-rate", *rate}, given))
	}
	if given != nil {
		c.note("diagnose adds a load only with FOREIGN=1, and ignores " + variableOf(given[0][1:]) + " without it")
	}
	c.ctx = signals.Passive(ctx)
	run, err := c.watchCluster(c.ctx, window)
	if err != nil {
		if ctx.Err() != nil {
			return errors.New("interrupted before the cluster had answered: nothing was observed")
		}
		return err
	}
	return cmp.Or(overview.Write(c.stdout, run), c.writeResult(watched{run.Product, run.Started, run.MeasuredS, run.Cluster, run.Observed, run.Diagnosis}))
}

// diagnoseLoaded makes an ordinary run, so that all guards of an existing cluster apply. A slow
// cluster makes it INVALID, which is no failure of the diagnosis.
func (c *command) diagnoseLoaded(ctx context.Context, args []string) error {
	if !c.product.Keyless {
		args = append(args, "-keys=100")
	}
	violated := false
	c.summary = func(w io.Writer, run *record.Run) error {
		violated = proof.Violated(run)
		err := overview.Write(w, run)
		if err == nil && c.endpoints != "" && c.product.Cleanup != nil {
			_, err = fmt.Fprintln(w, "cleanup with FOREIGN=1 removes what the load has written")
		}
		return err
	}
	if err := c.load(ctx, args); violated || !errors.Is(err, errInvalid) {
		return err
	}
	return nil
}

// watchCluster observes the cluster until the window or ctx ends. It takes no lock, so that it can
// watch another client's run.
func (c *command) watchCluster(ctx context.Context, window time.Duration) (*record.Run, error) {
	defer terminal.Begin("connecting")()
	hosts, err := c.hostList()
	if err != nil {
		return nil, err
	}
	sys, err := c.open(ctx)
	if err != nil {
		return nil, err
	}
	defer sys.Close()
	nodes := c.ask(ctx, sys)
	emulated, err := openEmulation()
	if err = cmp.Or(c.anyAnswers(nodes), err); err != nil {
		return nil, err
	}
	run := &record.Run{Product: c.product.Name, Started: time.Now(), Cluster: clusterOf(c.product.Name, c.topology, nodes)}
	if err := c.describe(run.Cluster.Nodes, &run.Cluster, len(hosts)); err != nil {
		return nil, err
	}
	for i, n := range nodes {
		if l := loadgen.Leading(nodes); n.Learner || l != nil && slices.Contains(l.Learners, n.Node) {
			run.Cluster.Nodes[i].NonVoter = true
		}
	}
	watch := observe.Start(ctx, c.sources(sys, observe.Cluster{Hosts: hosts, Nodes: nodes}, emulated, nil)...)
	run.MeasuredS = c.countDown(ctx, window).Seconds()
	run.Observed = watch.Stop()
	run.Cluster.LeaderAfter, run.Cluster.TermAfter = leader(c.ask(loadgen.Polling(context.WithoutCancel(ctx)), sys))
	run.Diagnosis = diagnosis.Of(run)
	return run, nil
}

// anyAnswers says what to do if no node has answered.
func (c *command) anyAnswers(nodes []loadgen.NodeStatus) error {
	switch err := down(nodes); {
	case slices.ContainsFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Err == nil }):
		return nil
	case c.endpoints != "" || errors.As(err, new(*loadgen.AccessError)):
		return err
	case c.product.Discover != nil:
		return fmt.Errorf("no node answers (%w): name an existing cluster with ENDPOINTS=host:port, or start one (make up)", err)
	default:
		return fmt.Errorf("no node answers (%w): start the cluster (make up)", err)
	}
}

// countDown shows the progress of a watch, and returns how long it lasted.
func (c *command) countDown(ctx context.Context, window time.Duration) time.Duration {
	if !terminal.Live() {
		c.note(fmt.Sprintf("watching for %v; Ctrl-C answers early", window))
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
