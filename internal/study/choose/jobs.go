package choose

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/results/figures"
	"raftrig/internal/study"
	"raftrig/record"
	"raftrig/rig"
	"raftrig/sweep/ladder"
	"raftrig/sweep/search"
)

const (
	// Every product sustains these rates. Failover time does not depend on the rate.
	crashRate        = 500
	longRate         = 2000
	crashesPerRun    = 3
	publishedCrashes = search.MinCrashes
	// figureWindow is the window of throughput and curve runs.
	figureWindow = 10 * time.Second
)

// load is what a job measures. It is closed-loop if it has no rate.
type load struct {
	kind   string
	rate   int64
	window time.Duration
}

// open reports whether runs of a kind are wanted of a product, and possible.
func (c *Strategy) open(p *product, name string) bool {
	k := kinds[name]
	if c.cpuOnly && k.part == figures.PartThroughput && name != stepMemory {
		return false
	}
	return c.measures(k.part) && !p.subject.Ended() && !p.failed[k.part] && !p.unsupported[name] && (!k.stock || p.subject.Profiles())
}

// next returns a product's next run, or false if it has none left.
func (c *Strategy) next(p *product) (load, bool) {
	if c.open(p, stepLong) && p.count(stepLong) == 0 {
		return load{stepLong, longRate, 10 * time.Minute}, true
	}
	for round := range 2 * figures.MinClosedRuns { // INVALID runs do not count, so allow as many again
		for _, name := range throughputKinds {
			if c.open(p, name) && p.count(name) <= round && len(p.closed(name).Rates) < figures.MinClosedRuns {
				return load{name, 0, figureWindow}, true
			}
		}
	}
	for _, name := range []string{stepClosed, stepClosed100} {
		if c.open(p, name) && p.count(name) == 0 {
			return load{name, 0, max(time.Second, min(c.Window, search.MinWindow)/10)}, true
		}
	}
	crashes, crashRuns := 1, 1
	if c.Figures != "" { // INVALID runs do not count, so allow as many again
		crashes, crashRuns = publishedCrashes, 2*publishedCrashes/crashesPerRun
	}
	for _, name := range []string{stepCrash, stepStockCrash} {
		if r := p.crashed(name); c.open(p, name) && (r.OutagesInvalid || len(r.Outages) < crashes) && p.count(name) < crashRuns {
			return load{name, crashRate, 5 * time.Second}, true
		}
	}
	if c.open(p, stepSearch) {
		if s, ok := p.search.Next(); ok {
			return load{string(s.Phase), s.Rate, s.Window}, true
		}
	}
	if !c.open(p, stepCurve) {
		return load{}, false
	}
	if p.count(stepPeak) == 0 {
		return load{stepPeak, 0, figureWindow / 2}, true
	}
	rate, ok := search.NextCurveRate(p.peak, p.curve)
	return load{stepCurve, rate, figureWindow}, ok
}

// Next implements study.Strategy. Of the products in the earliest stage, the one with the
// fewest runs in it goes first.
func (c *Strategy) Next(s *study.Subject) (study.Job, bool) {
	p := c.find(s)
	if !p.started && p.search != nil { // the stored runs have been replayed
		p.search.Resume()
	}
	p.started = true
	l, ok := c.next(p)
	if !ok {
		return study.Job{}, false
	}
	k := kinds[l.kind]
	job := study.Job{
		Kind: l.kind, Order: []int{k.stage, p.count(l.kind), slices.Index(throughputKinds, l.kind)},
		Servers: p.servers(k), Load: study.ClosedLoop(), Progress: fmt.Sprintf("about %v left  %s %s ", c.left(), s.Name, l.kind),
	}
	if l.rate > 0 {
		job.Load = study.OpenLoop(l.rate)
	}
	job.Load = append(job.Load, "WARMUP="+p.cold.String(), "MEASURE="+l.window.String())
	if k.spread {
		job.Load = append(job.Load, "CONNS=100")
	}
	switch l.kind {
	case stepCrash, stepStockCrash:
		job.Script = func(nodes int) string { return p.crashScript(l.kind, nodes) }
	case stepSearch, stepConfirm, stepRecheck:
		job.Load = append(job.Load, strings.TrimSpace("FLAGS="+s.Knob("FLAGS")+" -end-missed"))
	}
	return job, true
}

// crashScript keeps each killed leader down until its successor serves, because a node that
// returns before the election takes part in it.
func (p *product) crashScript(kind string, nodes int) string {
	for _, r := range p.subject.Results {
		if r.Kind == kind && r.Script != "" { // a plan that an older release began keeps its script
			return r.Script
		}
	}
	step := "calm kill leader until served"
	if nodes < 3 || p.subject.Knob("APPOINTED_LEADER") != "" { // there can be no successor
		step = "calm kill leader for 5s"
	}
	return strings.Join(slices.Repeat([]string{step}, crashesPerRun), "; ")
}

// servers returns the options of the cluster for a kind of run.
func (p *product) servers(k kind) (options []string) {
	durable := k.durable
	if k.onDisk && p.subject.Knob("DURABLE") == "" {
		if durable = record.Written; k.stock && p.stockSyncs {
			durable = record.Synced
		}
	}
	if durable != "" {
		options = append(options, "DURABLE="+durable)
	}
	if k.stock {
		options = append(options, "PROFILE="+record.Stock)
	}
	if p.native {
		options = append(options, "FRONTEND="+record.Native)
	}
	return options
}

// Recover implements study.Recoverer. A run that fails ends only its part.
func (c *Strategy) Recover(s *study.Subject, job study.Job, err error) bool {
	p := c.find(s)
	unsupported, refused := errors.AsType[rig.UnsupportedError](err)
	switch {
	case refused && p.skip(job.Kind, unsupported.Reason):
	case refused:
		p.fail(err, kinds[job.Kind].part)
	case job.Kind == stepClosed100: // the search does not need it
		p.unsupported[job.Kind] = true
	default:
		p.failed[kinds[job.Kind].part] = true
	}
	return true
}

// Progress implements study.Strategy.
func (c *Strategy) Progress(r *study.Result) string {
	switch left := c.left(); {
	case r == nil && left == 0:
		return ""
	case r == nil:
		runs := 0
		for _, p := range c.products {
			runs += p.Runs
		}
		return fmt.Sprintf("products: %d, interleaved; runs done: %d; about %v left\n", len(c.products), runs, left)
	case study.Failover(*r) != "":
		return fmt.Sprintf("%s %s: %s, %s\n", r.Subject.Name, r.Kind, study.Failover(*r), r.Row.Verdict)
	case r.Row.Mode == "closed":
		return fmt.Sprintf("%s %s: %s req/s, %s\n", r.Subject.Name, r.Kind, figures.ShortRate(r.Row.Achieved), r.Row.Verdict)
	}
	return fmt.Sprintf("%s %s: %s req/s, p99 %s us, SLO %s, %s\n",
		r.Subject.Name, r.Kind, r.Row.Load(), ladder.FormatUS(r.Row.P99US), cmp.Or(r.Row.SLO, "not evaluated"), r.Row.Verdict)
}

// RunsLeft implements study.Counter.
func (c *Strategy) RunsLeft() int {
	runs, _ := c.remaining()
	return runs
}

func (c *Strategy) left() time.Duration {
	_, total := c.remaining()
	return total
}

// remaining estimates the remaining runs and their time, from typical runs on a host with two cores.
func (c *Strategy) remaining() (n int, total time.Duration) {
	crashRuns := 1
	if c.Figures != "" {
		crashRuns = publishedCrashes / crashesPerRun
	}
	for _, p := range c.products {
		if _, ok := c.next(p); !ok {
			continue
		}
		add := func(kind string, runs int, window time.Duration) {
			if c.open(p, kind) {
				runs = max(0, runs-p.count(kind))
				n, total = n+runs, total+time.Duration(runs)*(window+p.cold+4*time.Second)
			}
		}
		add(stepLong, 1, 10*time.Minute)
		for _, name := range throughputKinds {
			add(name, figures.MinClosedRuns, figureWindow)
		}
		add(stepClosed100, 1, 3*time.Second)
		add(stepCurve, max(search.CurveRuns+3, p.count(stepCurve)+1), figureWindow)
		add(stepStockCrash, crashRuns, 35*time.Second)
		add(stepCrash, crashRuns, 35*time.Second)
		add(stepSearch, c.Turns+1, 4*time.Second)
		add(stepConfirm, max(search.MinRuns+1, c.Runs+1, p.count(stepConfirm)+1), c.Window)
		add(stepHalf, 1, 10*time.Second)
	}
	return n, total.Round(time.Second)
}
