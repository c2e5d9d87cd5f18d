// Package size is the strategy of raftrig choose with RATE. It makes the runs that a sizing.Series
// selects, for one product after another, with a fresh cluster for each number of groups.
package size

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/sizing"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/quick"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/loadgen"
	"raftrig/record"
)

const (
	fullWindow, quickWindow     = results.MinWindow, 5 * time.Second
	fullAttempts, quickAttempts = 3, 2
)

// Run implements [study.Func].
func Run(ctx context.Context, c *study.Command) (render.Result, error) {
	for _, k := range []option.Key{option.TURNS, option.CONFIRM, option.TIME_LIMIT} {
		if c.Options.Given(k) {
			return nil, option.About(k, exit.Usagef("%s: with RATE, choose searches for no rate: remove one of the two", k))
		}
	}
	if !c.Options.Has(option.SLO) {
		return nil, option.About(option.SLO, exit.Usagef("SLO is missing: give a latency objective, as in SLO='p99<5ms'"))
	}
	parts := []sizing.Part{sizing.Healthy, sizing.Down}
	q := sizing.Question{
		Rate: c.Rate(option.RATE, 0), Scale: study.Read(c, option.SCALE, parseScale, 1),
		WithOutage: slices.Contains(study.Only(c, parts, parts), sizing.Down), Attempts: study.Default(c, fullAttempts, quickAttempts),
	}
	y := &strategy{command: c, window: c.Window(study.Default(c, fullWindow, quickWindow)), series: map[*study.Subject]*sizing.Series{}}
	slo := study.Read(c, option.SLO, parseSLO, nil)
	if !c.Options.Has(option.DURABLE) { // the products' own default, a log in memory, would size no disk
		c.Fix(spec.Run{Servers: spec.Servers{Durable: spec.Is[spec.Durability](record.Synced)}})
	}
	var err error
	if _, y.subjects, err = c.Subjects(ctx); err != nil {
		return nil, err
	}
	if _, err := study.FloorOf(slo, y.subjects[0]); err != nil { // it checks that the load has what the SLO names
		return nil, err
	}
	if y.question, err = complete(q, slo, y.subjects[0]); err != nil {
		return nil, err
	}
	for _, s := range y.subjects {
		y.series[s] = &sizing.Series{Question: y.question}
	}
	y.slo = slo
	return c.Execute(ctx, &study.Plan{
		Strategy: y, Subjects: y.subjects, Cluster: study.Shared, Servers: study.FirstWord,
		Journal: &study.Journal{Path: c.Path("results/choose", c.Name()+"-sizing.journal")},
		Settings: study.Settings(option.PRODUCTS, study.Names(y.subjects), option.RATE, q.Rate, option.SLO, slo, option.SCALE, q.Scale,
			"outage", q.WithOutage, option.WINDOW, c.Options.Text(option.WINDOW)),
	})
}

// complete adds what the options of the runs say about the load.
func complete(q sizing.Question, slo record.SLO, s *study.Subject) (sizing.Question, error) {
	o := s.Options()
	q.Groups, q.SLO = option.GroupCounts(o)[0], sizing.Apart(slo, s.Reads())
	q.Active = min(q.Groups, cmp.Or(o.Int(option.ACTIVE_GROUPS), q.Groups))
	q.Skewed = strings.EqualFold(o.Text(option.KEY_DIST), loadgen.Zipf.String())
	nodes, _ := typed.Count(o.OrDefault(option.CLUSTER)) // the start reports a bad value
	q.Nodes = int(max(1, nodes))
	switch shares := (&sizing.Series{Question: q}).Shares(); {
	case q.Scale == 1:
	case q.Skewed:
		return q, option.About(option.SCALE, exit.Usagef("SCALE: with KEY_DIST=zipf, no share of the groups has the hot keys' rate: remove one of the two"))
	case len(shares) < 2:
		return q, option.About(option.SCALE, exit.Usagef("SCALE=%g: an estimate requires two shares with a group per node or more: raise SCALE or RAFT_GROUPS", q.Scale))
	}
	return q, nil
}

func parseScale(text string) (float64, error) {
	scale, err := typed.Share(text)
	if err == nil && (scale < 0.001 || scale > 1) {
		err = errors.New("use 0.001 to 1")
	}
	return scale, err
}

func parseSLO(text string) (record.SLO, error) {
	slo, err := record.ParseSLO(text)
	if err == nil && len(slo.Rates()) > 0 {
		err = option.About(option.RATE, fmt.Errorf("RATE is the throughput: give only bounds of latency, without %s", slo.Rates()))
	}
	return slo, err
}

// result is the JSON of the command.
type result struct {
	Report
	Chart string `json:"chart,omitempty"`
	// Runs are each product's, in order.
	Runs map[string][]study.Brief `json:"runs"`
}

// Report implements study.Strategy.
func (y *strategy) Report() (render.Result, error) {
	r := result{Report: y.sizes(), Runs: map[string][]study.Brief{}}
	if len(r.Products) == 0 {
		return nil, study.ErrUnreported
	}
	for _, s := range y.subjects {
		r.Runs[s.Name] = s.Briefs()
	}
	var err error
	y.charts = []table.Chart{r.Report.Chart()}
	r.Chart, err = y.command.WriteChart(y.charts[0])
	document := slices.Concat(r.Document(), render.Document{y.failures(), append(study.Servers(y.subjects...), "chart: "+r.Chart)})
	return y.quickNote().Add(render.With(r, document)), cmp.Or(err, y.gate(r.Products))
}

var _ interface {
	study.Charter
	study.Titled
} = (*strategy)(nil)

// Charts implements study.Charter. An unfinished plan has none, because its chart would state a verdict.
func (y *strategy) Charts() []table.Chart { return y.charts }

// Title implements study.Titled.
func (y *strategy) Title() string { return Title }

// sizes omits the products whose runs prove nothing.
func (y *strategy) sizes() Report {
	r := Report{Load: y.question.Load, SLO: y.slo.String()}
	var runs []study.Result
	for _, s := range y.subjects {
		if len(s.Results) > 0 && !s.Violated() && !s.Changed() {
			r.Products, runs = append(r.Products, y.series[s].Size(s.Name)), append(runs, s.Results...)
		}
	}
	if len(runs) > 0 { // an idle run has arrivals of its own
		r.Setting = Setting(y.question.Load, runs[max(0, slices.IndexFunc(runs, isLoaded))].Run)
	}
	return r
}

// Answer implements study.Answerer.
func (y *strategy) Answer() string { return y.sizes().Answer() }

func (y *strategy) failures() (lines render.Notes) {
	for _, s := range y.subjects {
		for _, t := range y.series[s].Trials {
			if t.Failure != "" {
				lines = append(lines, fmt.Sprintf("%s: %s", y.name(s, t.Step), t.Failure))
			}
		}
	}
	return lines
}

// gate passes if some product meets the SLO in every state, and fails only if all miss it.
func (y *strategy) gate(products []sizing.Answer) error {
	switch verdicts := results.Map(products, func(a sizing.Answer) sizing.Verdict { return a.Verdict }); {
	case slices.Contains(verdicts, sizing.Met):
		return nil
	case slices.Contains(verdicts, sizing.Undecided):
		return study.Unproven(fmt.Sprintf("%s is not decided: that requires a VALID run of the whole load, on hosts with CPU and bandwidth to spare", y.slo))
	}
	return study.Negative(fmt.Sprintf("%s is missed by every product", y.slo))
}

func (y *strategy) quickNote() *quick.Note {
	if !y.command.Quick() {
		return nil
	}
	var shorter string
	if y.window < fullWindow {
		shorter = fmt.Sprintf("%v of each run's %v, and so rare stalls such as snapshots", fullWindow-y.window, fullWindow)
	}
	return quick.New("each figure is one short run", shorter)
}
