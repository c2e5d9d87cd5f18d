package operations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"raftrig/record"
	"raftrig/rig"
	"raftrig/sweep/engine"
	"raftrig/sweep/report"
	"raftrig/sweep/search"
)

// Defaults of a Plan.
const (
	DefaultState = 256 << 20
	DefaultSize  = 1 << 10
)

// throughput is the closed-loop run from which a product's rate is derived.
const throughput Operation = "throughput"

// Plan runs operations on products, each on a fresh cluster.
type Plan struct {
	Operations []Operation
	// State is preloaded as values of Size, both in bytes.
	State, Size int64
	// Rate is the offered load in requests per second. If it is 0, each product gets half of
	// its sustained rate with that state.
	Rate int64
	// Progress receives the estimate and a line per run.
	Progress io.Writer

	products []*product
	journal  *engine.Journal
	retry    bool
}

type product struct {
	*engine.Engine
	cold    time.Duration
	preload bool
	rate    int64
	build   string
	results map[Operation]Result
}

// step is one finished run, as the journal stores it.
type step struct {
	Product   string    `json:"product"`
	Operation Operation `json:"operation"`
	Record    string    `json:"record"`
}

// Add adds a product.
func (p *Plan) Add(eng *engine.Engine) error {
	if p.find(eng.Product) != nil {
		return fmt.Errorf("%s is listed twice", eng.Product)
	}
	p.products = append(p.products, &product{Engine: eng, rate: p.Rate, results: map[Operation]Result{}})
	return nil
}

func (p *Plan) find(name string) *product {
	if i := slices.IndexFunc(p.products, func(x *product) bool { return x.Product == name }); i >= 0 {
		return p.products[i]
	}
	return nil
}

// Open starts the journal at path, or takes from it the runs that this plan has finished.
func (p *Plan) Open(path string) error {
	asked := fmt.Sprint(p.Operations, p.State, p.Size, p.Rate)
	for _, x := range p.products {
		asked += fmt.Sprint(" ", x.Product, " ", x.Place(), x.Knobs)
	}
	steps, journal, err := engine.OpenJournal[step](path, asked)
	if err != nil {
		return err
	}
	p.journal = journal
	for _, s := range steps {
		run, err := record.Read(s.Record)
		if x := p.find(s.Product); err == nil && x != nil {
			err = x.take(s, run)
		}
		if err != nil {
			return errors.Join(fmt.Errorf("%s: %w; choose another name (NAME=...)", path, err), journal.Close())
		}
	}
	return nil
}

// Close keeps the journal if the same command could add results, and otherwise removes it.
func (p *Plan) Close(reported bool) error { return p.journal.Finish(reported, p.retry) }

// Run makes the remaining runs, one operation on all products after another. A run that
// fails becomes a Result with an Error, and does not stop the others.
func (p *Plan) Run(ctx context.Context) error {
	if err := p.prepare(ctx); err != nil {
		return err
	}
	fmt.Fprintf(p.Progress, "products: %d; runs left: %d, about %v\n", len(p.products), p.pending(), p.left())
	for _, o := range p.runs() {
		for _, x := range p.products {
			if !slices.Contains(p.todo(x), o) {
				continue
			}
			r, err := x.Alone(ctx, p.point(x, o), p.options(x, o)...)
			if errors.Is(err, engine.ErrInterrupted) {
				return err
			}
			if r.Run != nil && r.Proof.State == record.Violated {
				err = nil // nothing may hide it
			}
			s := step{x.Product, o, r.Row.Record}
			if err == nil {
				err = x.take(s, r.Run)
			}
			if err != nil {
				p.fail(x, o, err)
				continue
			}
			if err := p.journal.Add(s); err != nil {
				return err
			}
			fmt.Fprintf(p.Progress, "%s %s: %s; about %v left\n", x.Product, o, r.Row.Verdict, p.left())
		}
	}
	return nil
}

func (p *Plan) runs() []Operation {
	if p.Rate > 0 {
		return p.Operations
	}
	return append([]Operation{throughput}, p.Operations...)
}

// prepare builds the products, and refuses what cannot work before any run is made.
func (p *Plan) prepare(ctx context.Context) error {
	for _, x := range p.products {
		err := x.Free(ctx)
		if errors.As(err, new(rig.RunningError)) {
			return err
		}
		if err == nil {
			err = x.Build(ctx)
		}
		if err == nil {
			x.cold, err = x.Cold(ctx)
		}
		x.preload = err == nil && x.Make(ctx, "known", "PRELOAD=1") == nil
		if ctx.Err() != nil {
			return engine.ErrInterrupted
		}
		if err != nil {
			p.fail(x, throughput, err)
			continue
		}
		for _, o := range p.Operations {
			if o.replaces() && x.FixedMembers(ctx) {
				x.results[o] = Result{Operation: o, Product: x.Product, Unsupported: "its members are fixed"}
				fmt.Fprintf(p.Progress, "SKIP %s %s: its members are fixed\n", x.Product, o)
			}
		}
		if len(p.todo(x)) == 1 && p.todo(x)[0] == throughput {
			x.results[throughput] = Result{}
		}
	}
	return nil
}

// todo returns a product's remaining runs. A safety violation before the operations ends it.
func (p *Plan) todo(x *product) []Operation {
	if x.results[throughput].Verdict == "VIOLATED" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.runs()), func(o Operation) bool { _, done := x.results[o]; return done })
}

// fail records a run that could not be made. Without the throughput, no other one can be.
func (p *Plan) fail(x *product, o Operation, err error) {
	text := strings.ReplaceAll(err.Error(), "\n", "; ")
	fmt.Fprintf(p.Progress, "%s %s: %s\n", x.Product, o, text)
	p.retry = true
	for _, other := range p.todo(x) {
		if other == o || o == throughput {
			x.results[other] = Result{Operation: other, Product: x.Product, Error: text}
		}
	}
}

// options are those that a run's cluster is started with. The throughput run has the spare
// too, so that a missing one is refused before any load.
func (p *Plan) options(x *product, o Operation) (options []string) {
	if x.Knob("DURABLE") == "" {
		options = append(options, "DURABLE="+record.Written)
	}
	if o.replaces() || o == throughput && slices.ContainsFunc(p.todo(x), Operation.replaces) {
		options = append(options, "SPARES=1")
	}
	return options
}

func (p *Plan) point(x *product, o Operation) *engine.Point {
	point := &engine.Point{Progress: fmt.Sprintf("%s %s ", x.Product, o)}
	knobs := []string{"MODE=closed", "THREADS=100", "MEASURE=10s"}
	if o != throughput {
		knobs = []string{"MODE=open", fmt.Sprint("RATE=", x.rate), "MEASURE=5s"}
	}
	knobs = append(knobs, "WARMUP="+max(2*time.Second, x.cold).String(), fmt.Sprint("SIZE=", p.Size))
	if x.preload {
		knobs = append(knobs, "PRELOAD=1", fmt.Sprint("KEYS=", max(1, p.State/p.Size)))
	}
	// The user's own windows take precedence.
	point.Knobs = slices.DeleteFunc(knobs, func(k string) bool {
		name, _, _ := strings.Cut(k, "=")
		return (name == "WARMUP" || name == "MEASURE") && x.Knob(name) != ""
	})
	if o != throughput {
		point.Ready = func(nodes []engine.Node) error {
			point.Knobs = append(point.Knobs, "FAULTS="+o.script(len(nodes)))
			return nil
		}
	}
	return point
}

// take adds a finished run and draws its timeline.
func (x *product) take(s step, run *record.Run) error {
	id := run.Identity()
	build := id["program"] + " " + id["version"]
	if x.build = cmp.Or(x.build, build); x.build != build && run.Proof.State != record.Violated {
		return fmt.Errorf("the build of %s changed between runs", x.Product)
	}
	r := Summarize(s.Operation, run)
	r.Product, r.Record = x.Product, s.Record
	if s.Operation == throughput {
		x.rate = search.RoundDown(sustained(run) / 2)
	} else {
		r.Timeline = strings.TrimSuffix(s.Record, ".json") + ".svg"
		if err := record.WriteFile(r.Timeline, report.TimelineSVG(run)); err != nil {
			r.Timeline, r.Notes = "", append(r.Notes, "no timeline: "+err.Error())
		}
	}
	x.results[s.Operation] = r
	return nil
}

// sustained returns the throughput of the slowest three seconds of a closed-loop run. The mean
// overstates what an open loop can be offered, because a snapshot of a large state takes seconds.
func sustained(run *record.Run) float64 {
	const span = 3
	seconds := slices.DeleteFunc(slices.Clone(run.Series), func(s record.Second) bool { return s.Phase != "measure" })
	rate := run.Throughput()
	for i := span; i <= min(len(seconds), int(run.MeasuredS)); i++ {
		var acknowledged int64
		for _, s := range seconds[i-span : i] {
			acknowledged += s.OK
		}
		rate = min(rate, float64(acknowledged)/span)
	}
	return max(rate, run.Throughput()/10) // after a full stall, too
}

func (p *Plan) pending() (runs int) {
	for _, x := range p.products {
		runs += len(p.todo(x))
	}
	return runs
}

// left estimates the remaining time, from typical runs on a host with two cores.
func (p *Plan) left() (total time.Duration) {
	const bytesPerSecond = 15 << 20
	filling := time.Duration(p.State/bytesPerSecond) * time.Second
	for _, x := range p.products {
		for _, o := range p.todo(x) {
			total += x.cold + filling + map[Operation]time.Duration{
				throughput: 20 * time.Second, ReplaceFollower: 25*time.Second + filling, ReplaceLeader: 25*time.Second + filling,
				RollingRestart: 45*time.Second + filling, ColdStart: 25*time.Second + filling/2, Spike: 40 * time.Second,
			}[o]
		}
	}
	return total.Round(10 * time.Second)
}

// Results returns what is known, by operation and then in the order of the products.
func (p *Plan) Results() []Result {
	results := []Result{}
	for _, o := range p.Operations {
		for _, x := range p.products {
			r, ok := x.results[o]
			switch first := x.results[throughput]; {
			case first.Verdict == "VIOLATED":
				r, ok = Result{Operation: o, Product: x.Product, Verdict: first.Verdict, Error: first.Error, Record: first.Record}, true
			case first.Verdict == "INVALID" && r.Record != "":
				r.Notes = append(slices.Clone(r.Notes), "the rate comes from an INVALID run and may be too low; set RATE")
			}
			if ok {
				results = append(results, r)
			}
		}
	}
	return results
}
