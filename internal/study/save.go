package study

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/option"
	"raftrig/internal/option/repeat"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/saved"
	"raftrig/internal/results/table"
	"raftrig/internal/study/engine"
	"raftrig/internal/text/plural"
	"raftrig/internal/text/secret"
	"raftrig/record"
)

// Answerer is a Strategy whose result does not begin with its answer.
type Answerer interface {
	// Answer is one sentence, or "" for the result's first. It is called after Report.
	Answer() string
}

// Charter is a Strategy with charts of its own. The report page shows them as they are.
type Charter interface {
	// Charts is called after Report, and also for a plan that has ended without one.
	Charts() []table.Chart
}

// Titled is a Strategy whose result the report page names otherwise than after its command.
type Titled interface{ Title() string }

// Save keeps what the command has shown, for the report page. asked are the options as the user gave
// them, and status is the command's error. A plan without a result keeps the medians of its runs.
func (c *Command) Save(asked option.Set, result render.Result, status error) error {
	p := cmp.Or(c.plan, new(Plan))
	runs := p.recorded()
	measured := runs != nil || c.plan == nil && result != nil                // a search has no plan
	if !measured || asked.Applies(option.RATES) && asked.Has(option.RATES) { // a sweep's CSV file is its result
		return nil
	}
	hide, err := p.hider(asked, runs)
	if err != nil {
		return err
	}
	r := saved.Result{Command: asked.Command(), Name: hide(asked.Text(option.NAME)), Started: time.Now()}
	plan := repeat.Plan{Command: r.Command, Options: asked, Running: c.plan != nil && p.Cluster == Running}
	for _, run := range runs {
		r.Runs = append(r.Runs, saved.Run{Subject: hide(run.Subject.label()), Record: run.Row.Record})
	}
	if runs != nil {
		r.Started, plan.First = runs[0].Started, runs[0].Run
	}
	r.Products = results.Distinct(p.Subjects, func(s *Subject) string { return s.Product })
	dir := c.Path("results", r.Command)
	if c.Product != nil {
		r.Products, plan.Product = []string{c.Product.Name}, c.Product.Name
		dir = c.Path(cmp.Or(asked.Text(option.OUT), "results/"+c.Product.Name))
	}
	r.Repeat, r.Lacks = plan.Line(hide)
	if result == nil {
		r.Answer, r.Blocks = "No result after "+plural.Count(len(runs), "run")+".", saved.Blocks(render.Document{p.medians()}, hide)
	} else {
		r.Answer, r.Blocks = hide(p.answer(result.Document())), saved.Blocks(result.Document(), hide)
	}
	if own, ok := p.Strategy.(Charter); ok {
		r.Charts = results.Map(own.Charts(), func(c table.Chart) table.Chart { return c.MapText(hide) })
	}
	if own, ok := p.Strategy.(Titled); ok {
		r.Title = own.Title()
	}
	r.Problem = hide(p.problem(status))
	return r.Write(dir)
}

// recorded returns the runs that have a record, in the order of time.
func (p *Plan) recorded() (runs []Result) {
	for _, s := range p.Subjects {
		runs = append(runs, results.Where(s.Results, func(r Result) bool { return r.Run != nil })...)
	}
	slices.SortStableFunc(runs, func(a, b Result) int { return a.Started.Compare(b.Started) })
	return runs
}

// hider returns a function that takes hosts and secrets out of a text about the runs.
func (p *Plan) hider(asked option.Set, runs []Result) (func(string) string, error) {
	public, err := record.Hider(Records(runs), hosts(asked), p.quotes(runs))
	return func(text string) string { return public(secret.InSentences().Hide(text)) }, err
}

// Repeat is [repeat.Plan.Line] for a comparison of products that has made a run.
func (c *Command) Repeat() (line string, lacks []string, err error) {
	runs := c.plan.recorded()
	hide, err := c.plan.hider(c.Options, runs)
	if err != nil {
		return "", nil, err
	}
	line, lacks = repeat.Plan{Command: c.Options.Command(), Options: c.Options, First: runs[0].Run}.Line(hide)
	return line, lacks, nil
}

// label adds what a side of ab has changed to its name.
func (s *Subject) label() string {
	if s.Variant == "" {
		return s.Name
	}
	return s.Name + " (" + s.Side() + ")"
}

// Side returns the subject's Variant as a result shows it.
func (s *Subject) Side() string { return option.SideLabel(s.Product, s.Variant) }

func (p *Plan) answer(d render.Document) string {
	if own, ok := p.Strategy.(Answerer); ok && own.Answer() != "" {
		return own.Answer()
	}
	for _, block := range d {
		if lines, ok := block.(render.Lines); ok && len(lines) > 0 {
			return lines[0]
		}
	}
	return plural.Count(len(p.Subjects), "product") + " measured."
}

// problem describes a command's error. Only those of a result's own are quoted, because any other may name a host.
func (p *Plan) problem(status error) string {
	violated := results.Where(p.Subjects, (*Subject).Violated)
	switch {
	case status == nil:
		return ""
	case len(violated) > 0:
		return "safety violation in " + Names(violated)
	case errors.Is(status, engine.ErrInterrupted):
		return "interrupted"
	case errors.As(status, new(Negative)), errors.Is(status, ErrInvalid), errors.Is(status, ErrUnmade):
		return OneLine(status)
	}
	if failed := results.Where(p.Subjects, func(s *Subject) bool { return s.Problems != nil }); len(failed) > 0 {
		return fmt.Sprint(Names(failed), " failed")
	}
	return "failed"
}

// quotes returns what other programs have said, in each form in which a result may repeat it.
func (p *Plan) quotes(runs []Result) []string {
	all := slices.Clone(p.skipped)
	for _, s := range p.Subjects {
		for _, err := range s.Problems {
			all = append(all, err.Error(), OneLine(err))
		}
	}
	for _, r := range runs {
		for _, line := range cmp.Or(r.Diagnosis, new(record.Diagnosis)).Log {
			all = append(all, diagnosis.LogText(line, true), diagnosis.LogText(line, false))
		}
	}
	return results.Map(all, secret.InSentences().Hide)
}

// hosts returns this one and those in the options, which include those of products that made no record.
func hosts(options option.Set) []string {
	own, _ := os.Hostname()
	return append(option.Hosts(options.Written(option.Environment, option.EnvFile, option.PrivateFleet, option.CommandLine)), own)
}
