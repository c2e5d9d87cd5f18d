package choose

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/ratesearch"
	"raftrig/internal/analysis/swept"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/record"
)

// Progress implements study.Strategy.
func (c *Strategy) Progress(r *study.Result) string {
	switch left := c.products[0].subject.TimeLeft(); {
	case r == nil && left == 0:
		return ""
	case r == nil:
		runs, order := 0, "interleaved"
		if c.Quick {
			order = "one after another"
		}
		for _, p := range c.products {
			runs += p.Runs
		}
		return fmt.Sprintf("products: %d, %s; runs done: %d; about %v left\n", len(c.products), order, runs, left)
	case study.Failover(*r) != "":
		return fmt.Sprintf("%s %s: %s, %s\n", r.Subject.Name, r.Kind, study.Failover(*r), r.Row.Verdict)
	case r.Row.Mode == record.ClosedLoop:
		return fmt.Sprintf("%s %s: %s req/s, %s\n", r.Subject.Name, r.Kind, figures.ShortRate(r.Row.Achieved), r.Row.Verdict)
	}
	return fmt.Sprintf("%s %s: %s req/s, p99 %s, SLO %s, %s\n",
		r.Subject.Name, r.Kind, r.Row.Load(), swept.Text(99, r.Row), cmp.Or(r.Row.SLO, "not evaluated"), r.Row.Verdict)
}

// usualCrash is the time from one steady state to the next, with a leader crash between them.
const usualCrash = 10 * time.Second

// searchPhases are the kinds of open-loop runs that find the rate, in their order.
var searchPhases = []string{stepSearch, stepConfirm, stepHalf, stepRecheck}

// Ahead implements study.Strategy.
func (c *Strategy) Ahead(s *study.Subject) (work []study.Work) {
	p := c.find(s)
	next, _ := c.next(p)
	add := func(kind string, runs int, length time.Duration) {
		if runs -= p.count(kind); kind == next.kind {
			runs = max(1, runs)
		}
		if c.open(p, kind) && runs > 0 {
			fresh := !p.servers(kinds[kind]).Equal(p.servers(kinds[stepSearch]))
			work = append(work, study.Work{Kind: kind, Runs: runs, Warmup: p.cold, Length: length, Fresh: fresh})
		}
	}
	add(stepLong, 1, 10*time.Minute)
	for _, name := range throughputKinds {
		add(name, figures.MinClosedRuns, figureWindow)
	}
	add(stepClosed, 1, c.closedWindow())
	add(stepClosed100, 1, c.closedWindow())
	phases, least := searchPhases, time.Duration(0)
	if p.search != nil { // a phase may have ended with fewer runs than usual
		if step, ok := c.nextStep(p); ok {
			phases = phases[slices.Index(phases, step.kind):]
			least = record.WindowFor(c.SLO.RequestsOfAll(c.Reads), float64(step.rate), false, 1)
		} else {
			phases = nil
		}
	}
	for _, phase := range phases {
		runs, length := c.usual(phase, least)
		add(phase, runs, length)
	}
	crashRuns := 1
	if c.Figures != "" {
		crashRuns = publishedCrashes / crashesPerRun
	}
	add(stepCrash, crashRuns, time.Duration(c.crashesOfRun())*usualCrash)
	add(stepStockCrash, crashRuns, time.Duration(c.crashesOfRun())*usualCrash)
	add(stepPeak, 1, figureWindow/2)
	add(stepCurve, ratesearch.CurveRuns+3, figureWindow)
	return work
}

// usual returns the typical runs of a phase of the search. Runs that miss the SLO end early.
// least is the window that decides the SLO at the current rate.
func (c *Strategy) usual(phase string, least time.Duration) (runs int, length time.Duration) {
	short := min(c.Window, results.MinWindow) / 6
	if c.Quick {
		short = min(c.Window, results.MinWindow) / 15
	}
	window := max(c.Window, least)
	turns, confirming := c.Turns, max(results.MinRuns, c.Runs)+3 // the confirmation changes its rate once or twice
	if c.Limit > 0 {                                             // the other runs and the starts take the rest
		confirming = max(results.MinRuns, min(confirming, int(c.Limit*2/5/window)))
		turns = max(4, min(turns, int(c.Limit/4/(max(short, least)+4*time.Second))))
	}
	switch phase {
	case stepSearch:
		return turns, max(time.Second, max(short, least)*4/5)
	case stepConfirm:
		return confirming, window
	case stepHalf:
		if c.Limit == 0 || results.MinRuns*least < c.Limit {
			return 1, max(time.Second, 2*short, least)
		}
	}
	return 0, window
}

// SoFar implements study.Previewer.
func (c *Strategy) SoFar() table.Table {
	t := table.Table{Header: []string{"product", "runs", metRate.Heading, "lowest missed", table.Failover.Heading}}
	for _, p := range c.products {
		met := table.Cell{metRate.Positive(float64(p.highestMet()))}
		missed := table.Cell{table.FailedRate.Positive(float64(cmp.Or(p.rates(ratesearch.Missed, searchPhases...)...)))}
		if p.Broken != "" {
			met, missed = table.Plain("VIOLATED"), table.Unknown()
		}
		t.Add([]string{p.Product, fmt.Sprint(p.Runs)}, met, missed, p.outageCell())
	}
	return t
}

// metRate is the highest at which a run has met the SLO, which is not yet confirmed.
var metRate = table.Figure{Key: "highest_met_per_s", Heading: "highest rate met", Unit: table.PerSecond, Format: table.ConfirmedRate.Format, Better: table.Higher}
