package reproduce

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"raftrig/internal/analysis/swept"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/results"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

type product struct {
	*study.Subject
	ref     reference
	steps   []step
	results map[step]study.Result
	// failures counts the failed runs since the last result.
	failures int
}

// kind is the step's name in the journal.
func (x step) kind() string {
	text, _ := json.Marshal(x) // it has only strings and integers
	return string(text)
}

func (p *product) step(kind string) (step, bool) {
	if i := slices.IndexFunc(p.steps, func(x step) bool { return x.kind() == kind }); i >= 0 {
		return p.steps[i], true
	}
	return step{}, false
}

// Study is the strategy, which measures one product at a time.
type Study struct {
	*study.Grid
	Settings
	// Published is the folder of the published sweeps.
	Published string
	// Given are the user's options, which the report lists as differences.
	Given []string

	products []*product
	notes    io.Writer
	// prefix begins the paths of its files.
	prefix string
	note   *quick.Note
}

// Enter appends a product.
func (s *Study) Enter(subject *study.Subject) error {
	if s.Grid == nil {
		s.Grid = study.NewGrid(s.cells)
	}
	ref, err := referenceOf(subject.Product, s.Published)
	subject.Unfinished = subject.Skipped != "" // the same command adds it once it can be built
	s.products = append(s.products, &product{Subject: subject, ref: ref, steps: s.steps(ref), results: map[step]study.Result{}})
	return err
}

func (s *Study) find(subject *study.Subject) *product {
	return s.products[slices.IndexFunc(s.products, func(p *product) bool { return p.Subject == subject })]
}

// cells returns a product's steps as runs. The user's options override the reference's.
func (s *Study) cells(subject *study.Subject) []study.Cell {
	p := s.find(subject)
	servers := p.servers()
	return results.Map(p.steps, func(x step) study.Cell {
		l, known := s.load(p, x)
		return study.Cell{
			Kind: x.kind(), Name: fmt.Sprint(x.Part, " ", l), Progress: fmt.Sprintf("%s %s  ", p.Name, x.Part),
			Servers: servers, Load: p.load(l), Pause: l.Pause, ExactWarmup: true, Waiting: !known,
		}
	})
}

// servers returns the reference's, apart from the options that the user has given.
func (p *product) servers() (servers spec.Servers) {
	servers.Settings = slices.DeleteFunc(slices.Clone(p.ref.options), func(v option.Var) bool { return p.overrides(option.Named(v.Name)) })
	if !p.overrides(option.DURABLE) {
		servers.Durable.Set(record.Memory)
	}
	return servers
}

// load returns a step's load, as the reference's client sent it.
func (p *product) load(l Load) spec.Load {
	load := spec.OpenLoop(l.Rate)
	load.Burst.Set(l.Burst)
	if l.Threads > 0 {
		load = spec.ClosedLoop(l.Threads)
		load.Burst.Clear()
	}
	load.Warmup.Set(l.Warmup)
	load.Measure.Set(l.Measure)
	load.Lanes, load.Pace = p.client()
	if l.MaxInflight > 0 && !p.overrides(option.MAX_INFLIGHT) {
		load.MaxInflight.Set(l.MaxInflight)
	}
	return load
}

// overrides reports whether the user has given an option, also as empty.
func (p *product) overrides(k option.Key) bool {
	if p.Subject.Options().Given(k) {
		return true
	}
	value := study.Chosen(p.Subject, k)
	return value != "" && k.Row().ForValue(value).Of(p.Product) // .env may have another product's WORKLOAD
}

// Add implements study.Strategy.
func (s *Study) Add(r study.Result) bool {
	p := s.find(r.Subject)
	if !s.Grid.Add(r) {
		return false
	}
	x, _ := p.step(r.Kind)
	p.results[x], p.failures = r, 0
	if _, ok := s.load(p, agreeOpenStep); x == agreeClosedStep && !ok {
		p.Fail(fmt.Errorf("%s: the closed-loop run gave no rate for the open-loop run", x.Part))
	}
	return true
}

// Recover replaces the cluster after one failure, because a node may not survive the
// overload at the end of a sweep. Two failures in a row end the product.
func (s *Study) Recover(subject *study.Subject, job study.Job, _ error) bool {
	p := s.find(subject)
	s.GiveUp(subject, job.Kind)
	p.failures++
	return p.failures < 2
}

// Progress implements study.Strategy.
func (s *Study) Progress(r *study.Result) string {
	runs, left := s.left()
	if r == nil {
		done := 0
		for _, p := range s.products {
			done += len(p.results)
		}
		return fmt.Sprintf("%d runs to make, %d done: about %s, plus builds\n", runs, done, minutes(left))
	}
	p := s.find(r.Subject)
	x, _ := p.step(r.Kind)
	l, _ := s.load(p, x)
	return fmt.Sprintf("%s %s %s: %.0f req/s, p50 %s, p99 %s, %s; %s left (%s)\n",
		p.Name, x.Part, l, r.Throughput(), swept.Text(50, r.Row), swept.Text(99, r.Row), r.Row.Verdict, plural.Count(runs, "run"), minutes(left))
}

// left returns the number of pending runs and an estimate of their duration.
func (s *Study) left() (runs int, d time.Duration) {
	for _, p := range s.products {
		runs += len(s.Left(p.Subject))
	}
	return runs, s.products[0].TimeLeft()
}

func minutes(d time.Duration) string { return fmt.Sprintf("%.0f min", max(1, d.Minutes())) }

// Began returns the start of the first run, or the zero time.
func (s *Study) Began() (began time.Time) {
	for _, p := range s.products {
		if p.Results != nil && (began.IsZero() || p.Results[0].Started.Before(began)) {
			began = p.Results[0].Started
		}
	}
	return began
}
