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

	"raftrig/internal/cluster"
	"raftrig/internal/option/knobs"
	"raftrig/internal/report/overview"
	"raftrig/internal/results/past"
	"raftrig/internal/results/signals"
	"raftrig/internal/run"
	"raftrig/internal/text/about"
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
	Search    *past.Search      `json:"search,omitempty"`
}

func (c *command) diagnose(ctx context.Context, args []string) error {
	ofRun := flag.NewFlagSet(diagnose, flag.ContinueOnError)
	ofRun.SetOutput(c.stderr)
	c.flags.VisitAll(func(f *flag.Flag) { ofRun.Var(f.Value, f.Name, f.Usage) })
	var window time.Duration
	c.flags.Var(knobs.Duration(&window, 30*time.Second), "measure", "`duration` for which the cluster is watched")
	loads := c.flags.Bool("foreign", false, "add a light load, which writes to the cluster")
	rate := c.flags.String("rate", "50", "with -foreign: the load's `rate` in writes per second")
	c.flags.String("size", "", "with -foreign: payload in `bytes` (default 64)")
	c.flags.String("out", "", "with -foreign: `directory` for the record (default results/"+c.product.Name+")")
	c.flags.String(lockTimeoutFlag, "", "with -foreign: longest `duration` to wait for another run on this host")
	var query past.Query
	if c.product.Recall != nil {
		registerQuery(c.flags, &query)
	}
	if err := c.parse(args); err != nil {
		return err
	}
	if recalls, err := c.recalls(query, *loads); err != nil {
		return err
	} else if recalls {
		return c.recall(ctx, query)
	}
	if window < time.Second {
		return about.Option("MEASURE", loadgen.Usagef("MEASURE=%v: expected at least 1s, because the nodes are read once per second", window))
	}
	var given, limit []string
	c.flags.Visit(func(f *flag.Flag) {
		if slices.Contains([]string{"rate", "size", "out"}, f.Name) {
			given = append(given, "-"+f.Name, f.Value.String())
		} else if f.Name == lockTimeoutFlag { // without a load, there is no wait for it to limit
			limit = []string{"-" + f.Name, f.Value.String()}
		} else if slices.Contains(c.productFlags, f.Name) {
			_ = ofRun.Set(f.Name, f.Value.String()) // a product may ask which of its flags were given
		}
	})
	if *loads {
		c.flags = ofRun
		err := c.diagnoseLoaded(ctx, slices.Concat(lightLoad, []string{"-measure", window.String(), "-rate", *rate}, given, limit))
		if !errors.Is(err, cluster.ErrSilent) {
			return err
		}
		c.note(err.Error() + ", so no load is added")
	} else if given != nil {
		c.note("diagnose adds a load only with FOREIGN=1, and ignores " + knobs.Variable(given[0][1:]) + " without it")
	}
	seen, err := run.Watch(signals.Passive(ctx), c.target, c.stderr, window)
	if err != nil {
		if ctx.Err() != nil {
			return errors.New("interrupted before the cluster had answered: nothing was observed")
		}
		return err
	}
	return cmp.Or(overview.Write(c.stdout, seen), c.writeResult(watched{seen.Product, seen.Started, seen.MeasuredS, seen.Cluster, seen.Observed, seen.Diagnosis, nil}))
}

// diagnoseLoaded makes an ordinary run, so that all guards of an existing cluster apply. A slow
// cluster makes it INVALID, which is no failure of the diagnosis.
func (c *command) diagnoseLoaded(ctx context.Context, args []string) error {
	if !c.product.Keyless {
		args = append(args, "-keys=100")
	}
	c.summary = func(w io.Writer, run *record.Run) error {
		err := overview.Write(w, run)
		if err == nil && c.target.Endpoints != "" && c.product.Cleanup != nil {
			_, err = fmt.Fprintln(w, "cleanup with FOREIGN=1 removes what the load has written")
		}
		return err
	}
	if err := c.load(run.Surveying(ctx), args); !errors.Is(err, errInvalid) {
		return err
	}
	return nil
}
