// Package choose is the strategy that finds each product's maximum rate within an SLO, with
// its throughput and failover time, and that measures the published figures.
package choose

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/ratesearch"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/record"
)

const (
	// DefaultTurns and defaultRuns are the runs that search and confirm in a full plan.
	DefaultTurns = 24
	defaultRuns  = 5
	// A plan with minTurns has a time limit per product, also if it is not quick.
	minTurns      = 8
	minTurnsLimit = 7 * time.Minute
	// onlyCPU is the value of ONLY that sets cpuOnly.
	onlyCPU = "cpu"
)

// Strategy is one choose command. Set its fields, and call Configure and then Plan.
type Strategy struct {
	ratesearch.Config
	// Floor is required of each product's confirmed rate.
	Floor study.Floor
	// Only selects parts, separated by commas. Long selects the long run instead.
	Only string
	Long bool
	// Figures is the folder that keeps the results for publication, or empty.
	Figures string

	parts []string
	// cpuOnly limits the part throughput to the runs that give the CPU cost of a write.
	cpuOnly  bool
	products []*product
}

// Configure checks the settings, fills in their defaults, and decides what is measured.
func (c *Strategy) Configure(knobs []string) error {
	return cmp.Or(c.selectParts(knobs), c.configureSearch())
}

// Plan returns the plan for these products.
func (c *Strategy) Plan(ctx context.Context, subjects []*study.Subject, journal string) *study.Plan {
	for _, s := range subjects {
		p := newProduct(s)
		var err error
		if p.cold, err = s.Cold(ctx); err == nil {
			p.faultsRate, err = s.FaultsRate(ctx)
		}
		if err != nil && !s.Ended() {
			s.Unfinished = true
			s.End(err)
		}
		p.published = c.Figures != ""
		c.products = append(c.products, p)
	}
	plan := &study.Plan{
		Strategy: c, Subjects: subjects, Cluster: study.PerRun, Journal: &study.Journal{Path: journal},
		Servers: func(name string) string { return kinds[name].servers() }, Auxiliary: auxiliary,
		Settings: study.Settings(option.PRODUCTS, study.Names(subjects), option.ONLY, strings.Join(slices.Sorted(slices.Values(c.parts)), ","),
			option.TURNS, c.Turns, option.CONFIRM, c.Runs, option.WINDOW, c.Window, option.FIGURES, c.Figures),
	}
	if c.Quick {
		plan.Cluster, plan.Settings = study.Shared, append(plan.Settings, "QUICK=1")
	}
	if (c.cpuOnly || c.measures(figures.PartCurve)) && len(c.parts) == 1 && len(subjects) == 1 && c.products[0].cold > time.Second {
		plan.Cluster = study.Shared // each fresh JVM takes minutes to warm up
	}
	return plan
}

func (c *Strategy) selectParts(knobs []string) error {
	c.parts = []string{figures.PartRate, figures.PartCrashes, figures.PartStockCrashes}
	if c.Figures != "" {
		c.parts = append(c.parts, figures.PartThroughput, figures.PartStockThroughput, figures.PartCurve)
	}
	switch {
	case c.Long && c.Only != "":
		return exit.Usagef("LONG and ONLY exclude each other: remove one")
	case c.Long:
		c.parts = []string{figures.PartLong}
	case c.Only != "":
		parts := typed.List(c.Only)
		if i := slices.Index(parts, onlyCPU); i >= 0 {
			c.cpuOnly, parts[i] = !slices.Contains(parts, figures.PartThroughput), figures.PartThroughput
		}
		if len(parts) == 0 || slices.ContainsFunc(parts, func(p string) bool { return !c.measures(p) }) {
			return option.About(option.ONLY, exit.Usagef("ONLY=%s: use rate, crashes, stock-crashes or, with the command figures, cpu, throughput, stock-throughput, curve, separated by commas", c.Only))
		}
		c.parts = parts
	case c.Quick, c.Figures == "" && c.Turns <= minTurns:
		c.parts = []string{figures.PartRate, figures.PartCrashes} // stock timers would not fit the time limit
	}
	// A given profile is measured alone. Figures keep the stock profile in parts of its own.
	profile := givenProfile(knobs)
	stockFigures := profile == record.Stock && c.Figures != ""
	c.parts = slices.DeleteFunc(c.parts, func(p string) bool {
		stock := p == figures.PartStockCrashes || p == figures.PartStockThroughput
		return profile != "" && stock != stockFigures
	})
	if len(c.parts) == 0 {
		return exit.Usagef("nothing is left to measure: select other parts, or omit PROFILE and STOCK")
	}
	return nil
}

// givenProfile returns the profile that the knobs select, or "" if they select none.
func givenProfile(knobs []string) string {
	given := option.Set{}.With(knobs...)
	if given.On(option.STOCK) {
		return record.Stock
	}
	return given.Text(option.PROFILE)
}

func (c *Strategy) measures(part string) bool { return slices.Contains(c.parts, part) }

func (c *Strategy) configureSearch() error {
	if c.Window < results.MinWindow && c.Figures != "" {
		return option.About(option.WINDOW, exit.Usagef("WINDOW=%v: published figures require at least %v", c.Window, results.MinWindow))
	}
	switch {
	case c.Turns > minTurns && !c.Quick:
		c.Runs = cmp.Or(c.Runs, defaultRuns)
	case c.Turns > minTurns || c.Figures != "" || c.Runs > results.MinRuns || c.Window > results.MinWindow: // that would not fit
	case c.Quick:
		c.Limit = cmp.Or(c.Limit, quickLimit)
	default:
		c.Limit = cmp.Or(c.Limit, minTurnsLimit)
	}
	return nil
}

func (c *Strategy) find(s *study.Subject) *product {
	return c.products[slices.IndexFunc(c.products, func(p *product) bool { return p.subject == s })]
}

// Report implements study.Strategy.
func (c *Strategy) Report() (_ render.Result, err error) {
	c.conclude()
	if c.Figures != "" {
		err = c.keep(c.Figures)
	}
	if c.measures(figures.PartLong) { // its records are the result
		return nil, err
	}
	subjects := results.Map(c.products, func(p *product) *study.Subject { return p.subject })
	floors := results.Map(c.products, func(p *product) *record.Objective { return p.RateSLO })
	return render.Append(c.Result(), study.Servers(subjects...)), cmp.Or(err, c.noGoodRate(), study.FloorError(floors...))
}

// noGoodRate returns an error if no product has a confirmed rate. For published figures, that is a result like any other.
func (c *Strategy) noGoodRate() error {
	searched := results.Where(c.products, func(p *product) bool { return p.search != nil })
	if c.Figures != "" || len(searched) == 0 || slices.ContainsFunc(searched, func(p *product) bool { return p.Confirmed != nil }) {
		return nil
	}
	refuted := !slices.ContainsFunc(searched, func(p *product) bool { return !p.limited() })
	valid := func(r study.Result) bool { return slices.Contains(searchPhases, r.Kind) && r.Row.Invalid() == nil }
	if !refuted && !slices.ContainsFunc(searched, func(p *product) bool { return slices.ContainsFunc(p.subject.Results, valid) }) {
		return study.Unproven(study.ErrInvalid.Error())
	}
	return study.NoRateError(refuted)
}
