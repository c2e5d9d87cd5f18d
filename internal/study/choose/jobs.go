package choose

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/ratesearch"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/results"
	"raftrig/internal/study"
	"raftrig/record"
	"raftrig/rig"
)

const (
	// Every built-in product sustains these rates. Failover time does not depend on the rate.
	crashRate        = 500
	longRate         = 2000
	crashesPerRun    = 3
	publishedCrashes = results.MinCrashes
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
	if c.cpuOnly && k.part == figures.PartThroughput && name != stepMemory || c.omits(p, name) {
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
			return load{name, 0, c.closedWindow()}, true
		}
	}
	step, searching := c.nextStep(p)
	if searching && c.Quick {
		return step, true
	}
	crashes, crashRuns := 1, 1
	if c.Figures != "" { // INVALID runs do not count, so allow as many again
		crashes, crashRuns = publishedCrashes, 2*publishedCrashes/crashesPerRun
	}
	for _, name := range []string{stepCrash, stepStockCrash} {
		if r := p.crashed(name); c.open(p, name) && (r.OutagesInvalid || len(r.Outages) < crashes) && p.count(name) < crashRuns {
			return load{name, cmp.Or(p.faultsRate, crashRate), 5 * time.Second}, true
		}
	}
	if searching {
		return step, true
	}
	if !c.open(p, stepCurve) {
		return load{}, false
	}
	if p.count(stepPeak) == 0 {
		return load{stepPeak, 0, figureWindow / 2}, true
	}
	rate, ok := ratesearch.NextCurveRate(p.peak, p.curve)
	return load{stepCurve, rate, figureWindow}, ok
}

func (c *Strategy) closedWindow() time.Duration {
	return max(time.Second, min(c.Window, results.MinWindow)/10)
}

// nextStep returns the next run of a product's search for its rate.
func (c *Strategy) nextStep(p *product) (load, bool) {
	if !c.open(p, stepSearch) {
		return load{}, false
	}
	s, ok := p.search.Next()
	return load{string(s.Phase), s.Rate, s.Window}, ok
}

// Next implements study.Strategy. Of the products in the earliest stage, the one with the
// fewest runs in it goes first. A quick plan finishes one product after another.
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
		Servers: p.servers(k), Load: spec.ClosedLoop(study.ThroughputThreads), Progress: fmt.Sprintf("%s %s ", s.Name, l.kind),
	}
	if c.Quick {
		job.Order = nil
	}
	if l.rate > 0 {
		job.Load = spec.OpenLoop(l.rate)
	} else { // only its throughput counts, and a stall would make it INVALID by leaving the SLO undecided
		job.Load.SLO.Clear()
	}
	job.Load.Warmup.Set(p.cold)
	job.Load.Measure.Set(l.window)
	if k.spread {
		job.Load.Conns.Set(100)
	}
	switch l.kind {
	case stepCrash, stepStockCrash:
		job.Script = func(nodes int) fault.Script { return p.crashScript(l.kind, nodes, c.crashesOfRun()) }
	case stepSearch, stepConfirm, stepRecheck:
		job.Load.EndMissed = true
	}
	return job, true
}

func (p *product) crashScript(kind string, nodes, crashes int) fault.Script {
	for _, r := range p.subject.Results {
		if r.Kind != kind {
			continue
		}
		// A plan that an older release began keeps its script.
		if script, err := fault.Parse(r.Script, fault.AnyNode); err == nil && len(script) > 0 {
			return script
		}
	}
	return slices.Repeat(study.LeaderCrash(p.subject, nodes), crashes)
}

// usualCrashes reports whether the crashes have their own durability instead of the user's. The
// published ones keep theirs unless the command line has another.
func (p *product) usualCrashes() bool {
	return p.published && !p.subject.Options().Given(option.DURABLE) || study.ChosenForRestarts(p.subject) == ""
}

// servers returns the cluster for a kind of run.
func (p *product) servers(k kind) (servers spec.Servers) {
	durable := k.durable
	if k.onDisk && p.usualCrashes() {
		if durable = record.Written; k.stock && p.stockSyncs {
			durable = record.Synced
		}
	}
	if durable != "" {
		servers.Durable.Set(spec.Durability(durable))
	}
	if k.stock {
		servers.Profile.Set(record.Stock)
	}
	if p.native {
		servers.Frontend.Set(record.Native)
	}
	return servers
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
