package reproduce

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"raftrig/record"
	"raftrig/sweep/engine"
	"raftrig/sweep/ladder"
)

// Bench runs one product.
type Bench interface {
	// Missing returns what this host lacks to build the product, or "".
	Missing(ctx context.Context) string
	// Run builds the product, starts a cluster, and makes the runs that next returns until that
	// is nil. It passes each result to done. If earlier is not nil, the servers must have the
	// build and settings of that run.
	Run(ctx context.Context, earlier *record.Run, next func() *Load, done func(Result) error) error
}

// Result is one finished run.
type Result struct {
	*record.Run
	Path string
	// Paused is the second in which the leader was stopped, if it was.
	Paused int
}

func (r Result) row() ladder.Row { return ladder.FromRun(r.Run) }

// entry is a line of the journal.
type entry struct {
	Product string `json:"product"`
	Step    step   `json:"step"`
	Record  string `json:"record"`
	Paused  int    `json:"paused,omitempty"`
}

type product struct {
	name    string
	bench   Bench
	ref     reference
	steps   []step
	results map[step]Result
	// first is the earliest result.
	first *record.Run
	// missing is why the product is skipped, and ended why it was given up.
	missing   string
	ended     error
	violation string
	failed    map[step]error
}

// pending returns the steps that have been neither measured nor given up.
func (p *product) pending() []step {
	if p.missing != "" || p.ended != nil || p.violation != "" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.steps), func(x step) bool { return p.results[x].Run != nil || p.failed[x] != nil })
}

func (p *product) take(x step, r Result) {
	if p.results[x] = r; p.first == nil {
		p.first = r.Run
	}
	if r.Proof.State == record.Violated {
		p.violation = fmt.Sprintf("%s (%s)", r.Proof.Text, r.Path)
	}
}

// Study is the plan and its results so far.
type Study struct {
	Settings
	// Published is the folder of the published sweeps.
	Published string
	// Given are the user's options, which the report lists as differences.
	Given []string
	// Progress receives the time estimate and a line for each run.
	Progress io.Writer

	products []*product
	journal  *engine.Journal
}

// Add appends a product. open receives the options with which the reference ran it.
func (s *Study) Add(name string, open func(options []string) Bench) error {
	if s.find(name) != nil {
		return fmt.Errorf("PRODUCTS: %s is listed twice", name)
	}
	ref, err := referenceOf(name, s.Published)
	if err != nil {
		return err
	}
	s.products = append(s.products, &product{
		name: name, bench: open(ref.options), ref: ref, steps: s.steps(ref), results: map[step]Result{}, failed: map[step]error{},
	})
	return nil
}

func (s *Study) find(name string) *product {
	if i := slices.IndexFunc(s.products, func(p *product) bool { return p.name == name }); i >= 0 {
		return s.products[i]
	}
	return nil
}

// Open starts the journal, or resumes from it. place identifies the fleet.
func (s *Study) Open(path, place string) error {
	plan := []string{fmt.Sprintf("%+v", s.Settings), place}
	for _, p := range s.products {
		plan = append(plan, p.name)
	}
	entries, journal, err := engine.OpenJournal[entry](path, strings.Join(append(plan, slices.Sorted(slices.Values(s.Given))...), " "))
	if err != nil {
		return err
	}
	s.journal = journal
	for _, e := range entries {
		// A run whose record has been deleted is made again.
		if run, err := record.Read(e.Record); err == nil && s.find(e.Product) != nil {
			s.find(e.Product).take(e.Step, Result{run, e.Record, e.Paused})
		}
	}
	return nil
}

// Close ends the journal. It stays if the results were not reported, or if the same command
// could add to them.
func (s *Study) Close(reported bool) error {
	incomplete := slices.ContainsFunc(s.products, func(p *product) bool { return p.violation == "" && len(p.results) < len(p.steps) })
	return s.journal.Finish(reported, incomplete)
}

// What a cluster's start and a run take in addition to the run's windows, for the estimate.
const (
	startOverhead = 15 * time.Second
	runOverhead   = 6 * time.Second
)

// left returns the number of pending runs and an estimate of their duration.
func (s *Study) left() (runs int, d time.Duration) {
	for _, p := range s.products {
		for i, x := range p.pending() {
			if runs, d = runs+1, d+s.Warmup+s.window(x)+runOverhead; i == 0 {
				d += startOverhead
			}
		}
	}
	return runs, d
}

func minutes(d time.Duration) string { return fmt.Sprintf("%.0f min", max(1, d.Minutes())) }

// Run measures what is pending, one product at a time. A product that fails does not stop
// the others; Problems reports it.
func (s *Study) Run(ctx context.Context) error {
	done := 0
	for _, p := range s.products {
		if done += len(p.results); len(p.pending()) > 0 {
			if p.missing = p.bench.Missing(ctx); p.missing != "" && ctx.Err() == nil {
				fmt.Fprintf(s.Progress, "SKIP %s: %s\n", p.name, p.missing)
			}
		}
	}
	runs, d := s.left()
	fmt.Fprintf(s.Progress, "%d runs to make, %d done: about %s, plus builds\n", runs, done, minutes(d))
	for _, p := range s.products {
		s.measure(ctx, p)
	}
	if ctx.Err() != nil {
		return engine.ErrInterrupted
	}
	return nil
}

// maxFailures in a row end a product. One failure only replaces its cluster, because a
// node may not survive the overload at the end of a sweep.
const maxFailures = 2

func (s *Study) measure(ctx context.Context, p *product) {
	failures := 0
	for len(p.pending()) > 0 && ctx.Err() == nil {
		var current *step
		var load Load
		next := func() *Load {
			for _, x := range p.pending() {
				if load, p.failed[x] = s.load(p, x); p.failed[x] == nil {
					_, d := s.left()
					current, load.Progress = &x, fmt.Sprintf("%s %s, %s left  ", p.name, x.Part, minutes(d))
					return &load
				}
			}
			return nil
		}
		err := p.bench.Run(ctx, p.first, next, func(r Result) error {
			x := *current
			p.take(x, r)
			current, failures = nil, 0
			runs, d := s.left()
			fmt.Fprintf(s.Progress, "%s %s %s: %.0f req/s, p50 %s us, p99 %s us, %s; %d runs left (%s)\n",
				p.name, x.Part, load, r.Throughput(), latency(r.Run, 50), latency(r.Run, 99), r.row().Verdict, runs, minutes(d))
			return s.journal.Add(entry{p.name, x, r.Path, r.Paused})
		})
		if err == nil || ctx.Err() != nil {
			return
		}
		fmt.Fprintf(s.Progress, "%s failed: %v\n", p.name, err)
		// A failure outside a run, such as a build error, would repeat.
		if failures++; current == nil || failures == maxFailures {
			p.ended = err
		} else {
			p.failed[*current] = fmt.Errorf("%s: %w", load, err)
		}
	}
}

// problems describes what went wrong with a product.
func (p *product) problems() (all []string) {
	if p.violation != "" {
		all = append(all, fmt.Sprintf("%s: safety violation: %s", p.name, p.violation))
	}
	for _, x := range p.steps {
		if err := p.failed[x]; err != nil {
			all = append(all, fmt.Sprintf("%s %s: %v", p.name, x.Part, err))
		}
	}
	if p.ended != nil {
		all = append(all, fmt.Sprintf("%s: %v", p.name, p.ended))
	}
	return all
}

// Problems returns an error if a product failed or nothing was measured.
func (s *Study) Problems() error {
	var failed []string
	for _, p := range s.products {
		if p.violation != "" {
			return errors.New(p.problems()[0])
		}
		if p.problems() != nil {
			failed = append(failed, p.name)
		}
	}
	switch {
	case failed != nil:
		return fmt.Errorf("runs of %s failed: the same command retries them", strings.Join(failed, ", "))
	case s.Began().IsZero():
		return errors.New("no product could be measured: raftrig doctor lists what is missing")
	}
	return nil
}

// Began returns the start of the first run, or the zero time.
func (s *Study) Began() (began time.Time) {
	for _, p := range s.products {
		if p.first != nil && (began.IsZero() || p.first.Started.Before(began)) {
			began = p.first.Started
		}
	}
	return began
}
