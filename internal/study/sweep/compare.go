package sweep

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/report/curves"
	"raftrig/internal/results"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/plural"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

const (
	fullWindow, quickWindow = 10 * time.Second, 5 * time.Second
	// leastWarmup is lengthened by the runner until the servers have settled.
	leastWarmup = time.Second
	// orderSeed is fixed, because a journal resumes only the same order.
	orderSeed = 1
)

// Compare is the command compare with RATES. It makes the runs of one sweep for each of PRODUCTS. All products
// make a run before any makes the next, so a drift of the host affects them alike. Each run has a fresh cluster.
func Compare(ctx context.Context, c *study.Command) (render.Result, error) {
	y := &comparison{command: c, schedule: scheduleOf(c), window: c.Window(study.Default(c, fullWindow, quickWindow))}
	y.schedule.Seed = orderSeed
	if err := cmp.Or(c.Invalid(), refuseOthers(c.Options), usage(y.schedule.Validate())); err != nil {
		return nil, err
	}
	y.window = c.Options.Duration(option.MEASURE, y.window)
	var err error
	if _, y.subjects, err = c.Subjects(ctx); err != nil {
		return nil, err
	}
	warnAmbiguous(c)
	y.Grid = study.GridBySubject(y.subjects, y.cells)
	return c.Execute(ctx, &study.Plan{
		Strategy: y, Subjects: y.subjects, Cluster: study.PerRun, Invalid: againstTheRun,
		Journal: &study.Journal{Path: c.Path("results/compare", c.Name()+".journal")},
		Settings: study.Settings(option.PRODUCTS, study.Names(y.subjects), option.RATES, listing.JoinFunc(y.schedule.Rates, ",", ladder.FormatRate),
			option.REPEATS, y.schedule.Repeats, option.WINDOW, y.window),
	})
}

func usage(err error) error {
	if err != nil {
		return exit.Usagef("%w", err)
	}
	return nil
}

// refuseOthers refuses the options that only compare without RATES has a use for.
func refuseOthers(o option.Set) error {
	for _, k := range []option.Key{option.RATE, option.ONLY} {
		if o.Given(k) && o.Has(k) {
			return option.About(k, option.About(option.RATES, exit.Usagef("%s: RATES selects the loads: remove one of the two", o.Get(k).Var)))
		}
	}
	if o.Given(option.WINDOW) && o.Has(option.MEASURE) {
		return option.About(option.WINDOW, exit.Usagef("WINDOW and MEASURE both set the length of a run: remove one of the two"))
	}
	return nil
}

// againstTheRun leaves out an overload, because that a product sustains none of the rates is a result.
func againstTheRun(r study.Result) []string {
	return slices.DeleteFunc(r.Row.Invalid(), record.ByLoad)
}

type comparison struct {
	*study.Grid
	command  *study.Command
	schedule study.Schedule
	window   time.Duration
	subjects []*study.Subject
}

// cells returns a product's runs.
func (y *comparison) cells(s *study.Subject) []study.Cell {
	cells, product := y.schedule.Cells(s), slices.Index(y.subjects, s)
	for i := range cells {
		cell := &cells[i]
		cell.Order = []int{i, (i + product) % len(y.subjects)} // the products take turns to go first
		cell.Load.Measure.Set(y.window)
		if !y.command.Options.Has(option.WARMUP) {
			cell.Load.Warmup.Set(leastWarmup)
		}
		if !s.Options().Has(option.ARRIVAL) { // uniform arrivals could lock phase with a product's batches
			cell.Load.Arrival.Set(loadgen.Poisson)
		}
	}
	return cells
}

func (y *comparison) Progress(last *study.Result) string {
	if last == nil {
		return fmt.Sprintf("%s, %s, %s of each: about %v in all\n", plural.Count(len(y.subjects), "product"),
			plural.Count(len(y.schedule.Rates), "rate"), plural.Count(y.schedule.Repeats, "run"), y.subjects[0].TimeLeft())
	}
	return fmt.Sprintf("%s run %d of %d  %s\n", last.Subject.Name, len(last.Subject.Results), y.schedule.Runs(), study.Describe(last.Row))
}

// comparisonResult is the result of compare with RATES.
type comparisonResult struct {
	Answer string `json:"answer"`
	Chart  string `json:"chart"`
	// Products are in the order of the table.
	Products []productResult `json:"products"`
	Quick    *quick.Note     `json:"quick,omitempty"`
}

func (y *comparison) Report() (render.Result, error) {
	c, measured := y.command, results.Where(y.subjects, func(s *study.Subject) bool { return s.Results != nil && !s.Changed() })
	if len(measured) == 0 {
		return nil, study.ErrUnreported
	}
	set := setOf(c.Name(), c.WindowOption(), y.schedule.Runs(), measured...)
	set.Path = c.Path("results/compare", set.Started.Format("20060102T150405-")+c.Name())
	var unknown error
	set.Command, set.Lacks, unknown = c.Repeat()
	chart, err := set.Store()
	r := comparisonResult{Answer: set.Answer(), Chart: chart, Quick: quickNote(c, y.schedule, y.shorter())}
	for _, w := range set.Sweeps {
		r.Products = append(r.Products, resultOf(subjectOf(measured, w.Product), w, set.CSV(w.Product)))
	}
	d := append(set.Document(), r.Quick.Lines(), closing(set, set.CSV("*"), chart, measured...))
	return render.With(r, d), cmp.Or(err, unknown, y.verdict(set, measured))
}

func (y *comparison) shorter() string {
	if y.window >= fullWindow {
		return ""
	}
	return fmt.Sprintf("%v of each run's %v", fullWindow-y.window, fullWindow)
}

// verdict is nil if the SLO is decided at every rate, and some product has a good one.
func (y *comparison) verdict(set curves.Set, measured []*study.Subject) error {
	for _, s := range measured {
		if err := undecidedRate(y.schedule.Rates, s.Results, y.command.WindowOption()); err != nil {
			return fmt.Errorf("%s: %w", s.Name, err)
		}
	}
	if slices.ContainsFunc(set.Sweeps, func(w curves.Sweep) bool { return w.AtEdge != nil }) {
		return nil
	}
	return cmp.Or(noGoodRate(set.Sweeps), error(study.Unproven("no product has a good rate")))
}
