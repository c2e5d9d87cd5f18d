package rig

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/textfile"
	"raftrig/record"
)

// Plan is a command for the [Product.Planner], after its build and the checks that require a description.
type Plan struct {
	Product *Product
	// Options include those of the Makefile. Their Command names the command.
	Options option.Set
	// Knobs go to every run, as NAME=value.
	Knobs   []string
	Streams Streams
}

// planner hands a command that makes several runs to the [Product.Planner], or without one to make.
type planner struct {
	product *Product
	options option.Set
	tuning  tuning
	knobs   knobReader
	// runTarget leaves a command to the Makefile.
	runTarget func(ctx context.Context, s Streams, target string) error
}

func (p planner) tunes() bool { return p.options.Command() == "tune" }

func (p planner) plan(s Streams, knobs []string) Plan {
	options := p.options
	if p.tunes() {
		options = options.With(option.TRY.Is(p.tuning.try))
	}
	return Plan{Product: p.product, Options: options, Knobs: knobs, Streams: s}
}

// handOver carries out the command with these knobs for each run.
func (p planner) handOver(ctx context.Context, s Streams, knobs []string) error {
	if p.product.Planner == nil {
		return p.runTarget(ctx, s, p.options.Command())
	}
	return p.product.Planner(ctx, p.plan(s, knobs))
}

// run carries out the command with the user's knobs, except those that the plan sets itself.
func (p planner) run(ctx context.Context, s Streams, except ...option.Key) error {
	knobs, err := p.knobs.forPlan(ctx, except...)
	if err != nil {
		return err
	}
	p.product.AssumeBuilt() // nothing is built between runs
	return p.handOver(ctx, s, knobs)
}

// runOnFreshClusters carries out a comparison that starts its own clusters, which get the user's server options too.
func (p planner) runOnFreshClusters(ctx context.Context, s Streams) error {
	if err := checkLogin(p.product.identity(), p.options); err != nil {
		return err
	}
	appended := []option.Key{option.SERVER_FLAGS}
	if p.tunes() {
		if err := p.tuning.check(ctx); err != nil {
			return err
		}
		appended = append(appended, p.tuning.appendedOptions()...)
	}
	knobs, err := p.knobs.forPlan(ctx, option.OUT)
	if err != nil {
		return err
	}
	for _, v := range p.product.line.written {
		o := option.Lookup(v.Name)
		ofCluster := o == nil || !o.Group.PerCall || o.Group == option.Fleet
		if ofCluster && v.Value != "" && v.Name != rootEnv {
			knobs = append(knobs, v.String())
		}
	}
	// A variant adds words to these options, and a plan cannot read the Makefile's values itself.
	for _, k := range appended {
		if !p.options.Given(k) && p.options.Has(k) {
			knobs = append(knobs, k.Is(p.options.Text(k)))
		}
	}
	p.product.AssumeBuilt() // nothing is built between runs
	return p.handOver(ctx, s, knobs)
}

// runOnRecord carries out a command that reads RECORD, by default the latest in the folder out.
func (p planner) runOnRecord(ctx context.Context, s Streams, out string) error {
	file := p.options.Text(option.RECORD)
	if file == "" {
		files, _ := filepath.Glob(filepath.Join(out, "2*.json*")) // their names begin with the year
		files = slices.DeleteFunc(files, func(f string) bool { return !record.IsName(f) || strings.HasSuffix(textfile.Stem(f), ".partial") })
		if len(files) == 0 {
			return exit.Usagef("there is no record in %s: run client first, or name one with RECORD=FILE", out)
		}
		file = slices.Max(files)
	}
	p.options = p.options.With(option.RECORD.Is(file))
	return p.handOver(ctx, s, nil)
}

// Planned returns a command's plan as far as it is known without a build or a cluster, so that its
// options can be checked first. It is nil if the command has none, or if the Makefile decides what it accepts.
func (p *Product) Planned(ctx context.Context, command string) (*Plan, error) {
	if _, ofProduct := steps[command]; !ofProduct || !makesRuns(command) {
		return nil, nil
	}
	a, err := p.assemble(ctx, command)
	if err != nil {
		return nil, err
	}
	options := a.described.options
	if hooksOf(a.described.desc).changes(command) || command == "client" && !options.Has(option.REPEATS) {
		return nil, nil
	}
	if err := options.CheckBooleans(); err != nil {
		return nil, UsageError{Err: err}
	}
	return new(a.planner().plan(Streams{}, loadKnobs(options, option.PerRun()))), nil
}
