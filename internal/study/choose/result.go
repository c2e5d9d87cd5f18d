package choose

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/ratesearch"
	"raftrig/internal/catalog"
	"raftrig/internal/option"
	"raftrig/internal/results"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/quick"
	"raftrig/internal/results/rank"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/record"
)

// product is one that is being measured.
type product struct {
	figures.Result
	// Half has the writes and the reads of the run at half the rate, if it had reads.
	Half results.Split `json:"half,omitzero"`
	// HalfFurther has the figures of table.Further in that run.
	HalfFurther table.Values `json:"half_further,omitempty"`
	// RateSLO holds the SLO's bounds of throughput against the confirmed rate.
	RateSLO *record.Objective `json:"rate_slo,omitempty"`
	// Limit says why no higher rate was confirmed.
	Limit *explain.Limit `json:"limit,omitempty"`
	Quick *quick.Note    `json:"quick,omitempty"`

	subject *study.Subject
	cold    time.Duration // how long its servers are slow after starting
	// faultsRate is the load of its crashes, or 0 for the usual one.
	faultsRate int64
	// stockSyncs is set once the stock profile has refused DURABLE=written, and native if
	// an older version began the plan on a library's native front end.
	stockSyncs, native bool
	started            bool

	rank        rank.Class
	search      *ratesearch.Search
	half        *record.Run // the latest run at half of a candidate
	atHalfRate  *record.Run // that run, once its candidate is the confirmed rate
	peak        float64     // closed-loop throughput, for the curve
	curve       []ratesearch.Trial
	crashes     map[string][]*record.Run // by kind
	failed      map[string]bool          // by part
	unsupported map[string]bool          // by kind
	outOfTime   bool
	// published means that its results go into the figures.
	published bool
}

func newProduct(s *study.Subject) *product {
	return &product{
		Result: figures.Result{Product: s.Name}, subject: s,
		crashes: map[string][]*record.Run{}, failed: map[string]bool{}, unsupported: map[string]bool{},
	}
}

// fail gives up a part for a reason that a retry would not remove.
func (p *product) fail(err error, part string) {
	p.failed[part] = true
	p.subject.Fail(err)
}

// incomplete reports whether a part has failed, or was cut short by anything but a violation.
func (p *product) incomplete(part string) bool {
	return p.failed[part] || p.subject.Ended() && !p.subject.Violated()
}

// closed returns the results of a kind of closed-loop run, or nil for another kind.
func (p *product) closed(name string) *figures.ClosedRuns {
	switch k := kinds[name]; {
	case name == stepClosed:
		return &p.Closed
	case name == stepClosed100:
		return &p.Closed100
	case k.durable == "":
		return nil
	case k.stock:
		return p.StockThroughput.Of(k.durable, k.spread)
	default:
		return p.ThroughputResult.Of(k.durable, k.spread)
	}
}

// crashed returns the results of a kind of run with crashes.
func (p *product) crashed(name string) *figures.CrashResult {
	if name == stepStockCrash {
		return &p.StockCrashes
	}
	return &p.CrashResult
}

// skip marks a kind of run as n/a, and reports whether its part can do without it.
func (p *product) skip(name, why string) bool {
	switch {
	case name == stepStockCrash && !p.stockSyncs && p.usualCrashes():
		p.stockSyncs = true
		return true
	case name == stepStockCrash:
		p.StockCrashes.Crash, p.StockCrashes.CrashUnsupported = "n/a: "+why, true
	case name != stepClosed && p.closed(name) != nil:
		p.closed(name).Unsupported = why
	default:
		return false
	}
	p.unsupported[name] = true
	return true
}

func (p *product) count(kind string) int { return p.subject.Count(kind) }

// Add implements study.Strategy.
func (c *Strategy) Add(s study.Result) bool {
	p, run, took := c.find(s.Subject), s.Run, s.Took
	k, known := kinds[s.Kind]
	if proof.Violated(run) {
		p.Broken = cmp.Or(run.Proof.Text, "no details")
	}
	// The search and the curve depend on a closed-loop run, which may be gone.
	if !known || k.part == figures.PartRate && s.Kind != stepClosed && p.search == nil || s.Kind == stepCurve && p.count(stepPeak) == 0 {
		return p.Broken != ""
	}
	p.native = p.native || s.Stored && run.Frontend() == record.Native && p.subject.Options().From(option.CommandLine).Text(option.FRONTEND) == record.Common
	p.Runs++
	p.Voters = len(run.Cluster.Voters())
	p.Version = cmp.Or(run.Cluster.Versions[run.Product], p.Version)
	if c.Figures != "" && run.Profile() == record.Stock && !k.stock && p.Broken == "" {
		p.subject.End(errors.New("the servers run with the stock profile: remove PROFILE and STOCK from .env"))
	}
	if why := run.Cold(); why != "" && !slices.Contains(auxiliary, s.Kind) {
		if p.Cold = true; c.Figures != "" && p.Broken == "" {
			p.fail(errors.New("a cold run cannot be published: "+why), k.part)
		}
	}
	for _, r := range run.Verdict.Reasons {
		if r.Code == "misses" { // the workload is at fault, and a repeat would not help
			p.fail(errors.New(r.Text), k.part)
		}
	}
	if runs := p.closed(s.Kind); runs != nil {
		runs.Add(run)
	}
	class := rank.Of(p.declared(), s.Row.Settings, "")
	if class.Size = run.Knobs.Size; run.Knobs.Mode != record.ClosedLoop && p.Class.Conns > 0 || k.spread {
		class.Conns = p.Class.Conns
	}
	p.Class = class
	switch s.Kind {
	case stepPeak:
		p.peak = run.Throughput()
	case stepCurve:
		p.curve = append(p.curve, ratesearch.Classify(run))
	case stepClosed100:
		p.search.Spend(took)
	case stepClosed:
		p.rank = class
		p.Durable, p.Log = run.Cluster.Durable, run.Cluster.Log
		p.search = ratesearch.New(c.Config, run.Throughput())
		p.search.Spend(min(took, p.cold+15*time.Second)) // more than that went into the build
	case stepCrash, stepStockCrash:
		p.crashes[s.Kind] = append(p.crashes[s.Kind], run)
		counted, invalid := results.FaultRuns(p.crashes[s.Kind])
		r, o := p.crashed(s.Kind), results.Failover(counted...)
		r.Outages, r.Elected, r.OutageOpen, r.OutagesInvalid = o.Samples, o.Election.Samples, o.Bound == results.AtLeast, invalid && o.Known()
		r.CrashSynced = run.Cluster.Durable == record.Synced && p.usualCrashes()
		for _, f := range run.Faults {
			r.Crash = cmp.Or(f.Err, r.Crash)
		}
		p.failed[k.part] = p.failed[k.part] || run.Unrecovered() != nil
		if p.search != nil && s.Kind == stepCrash && !c.Quick {
			p.search.Spend(took)
		}
	case stepSearch, stepConfirm, stepHalf, stepRecheck:
		t := ratesearch.Classify(run)
		t.Took = took
		p.RemoteLeader = p.RemoteLeader || s.Kind == stepConfirm && run.Cluster.RemoteLeader() != nil
		p.search.Add(ratesearch.Phase(s.Kind), t)
		if s.Kind == stepHalf || s.Kind == stepRecheck {
			p.half = run
		}
	}
	return true
}

// conclude fills in the results, and sorts the products by class and confirmed rate.
func (c *Strategy) conclude() {
	for _, p := range c.products {
		if p.Broken == "" && p.subject.Problems != nil {
			p.Error = study.OneLine(p.subject.Problems[0])
		}
		if c.measures(figures.PartRate) {
			p.concludeRate()
			p.Limit = p.limit()
			p.RateSLO = c.Floor.Judge(p.Rate, p.limited() && (!c.Quick || c.Floor.RefutedBy(p.refuted())))
		}
		if c.Quick && p.Broken == "" {
			p.Quick = c.quickNote(p)
		}
	}
	slices.SortStableFunc(c.products, func(p, q *product) int { return cmp.Compare(q.Rate, p.Rate) })
	for _, all := range rank.Split(c.products, func(p *product) rank.Class { return p.rank }) {
		searches := make([]*ratesearch.Search, len(all))
		for i, p := range all {
			if p.Confirmed != nil && !p.Cold && p.rank.Ranked() && !c.Quick { // the test requires interleaved runs
				searches[i] = p.search
			}
		}
		for i, slower := range ratesearch.Faster(searches) {
			all[i].Above = []string{}
			for _, j := range slower {
				all[i].Above = append(all[i].Above, all[j].Product)
			}
		}
	}
	c.products = slices.Concat(c.tables()...)
}

// declared returns the kind of product. One that is not built in shows it by its Makefile.
func (p *product) declared() catalog.Class {
	if class := catalog.Find(p.subject.Product).Class; class != "" || p.subject.Library() {
		return class
	}
	return catalog.System
}

func (c *Strategy) tables() [][]*product {
	return rank.Tables(c.products, func(p *product) rank.Class { return p.Class })
}

func (p *product) concludeRate() {
	var r ratesearch.Result
	if p.search != nil {
		r = p.search.Result()
	}
	p.Candidate, p.Part, p.Met, p.Missed = r.Candidate, r.Span, r.Met, r.Missed
	p.Forgotten, p.Disturbed = r.Disturbed, 3*r.Disturbed > p.count(stepSearch)+p.count(stepConfirm)
	switch {
	case p.Broken != "":
		p.Unconfirmed = "safety violation"
	case r.Rate > 0 && !p.subject.Changed():
		p.Rate, p.Confirmed = float64(r.Rate), &r.Confirmed
	case p.incomplete(figures.PartRate):
		p.Unconfirmed = "a run failed"
	default:
		p.Unconfirmed, p.outOfTime = r.Why, r.OutOfTime
		p.subject.Unfinished = p.subject.Unfinished || r.OutOfTime
	}
	if run := p.half; run != nil && p.Confirmed != nil && run.Knobs.Rate == r.Rate/2 {
		p.HalfP50US, p.HalfP99US = results.Optional(results.Latency(50, run).Median()), results.Optional(results.Latency(99, run).Median())
		cores := func(us results.Value) results.Optional { return results.Optional(us.Median() * run.Throughput() / 1e6) }
		p.LeaderCores, p.OtherCores, p.HalfInvalid = cores(results.LeaderCPU(run)), cores(results.FollowerCPU(run)), !run.Verdict.Valid
		p.HalfBound, p.Half = results.Latency(50, run).Bound, results.SplitOf(run)
		p.MemoryBytes, _ = run.Memory()
		p.HalfFurther = table.MeasureFurther(run)
		p.atHalfRate = run
	}
}

// limited reports whether the search has found the product's limit.
func (p *product) limited() bool {
	if p.Limit == nil || !p.subject.Refutes(p.Limit.Rate) {
		return false
	}
	if p.Confirmed != nil {
		return p.Confirmed.AtLeast == ""
	}
	return p.Met == 0 && p.Missed > 0 && !p.outOfTime
}

// keep stores the parts that were measured. A part that failed keeps its earlier figures.
func (c *Strategy) keep(dir string) error {
	var errs []error
	for _, p := range c.products {
		parts := map[string]figures.Records{}
		for _, s := range p.subject.Results {
			// A violation ends the product's measurement, and leaves other parts unfinished.
			part := kinds[s.Kind].part
			if c.measures(part) && !p.incomplete(part) && (p.Broken == "" || part == kinds[p.subject.Results[len(p.subject.Results)-1].Kind].part) {
				parts[part] = p.records(part)
			}
		}
		errs = append(errs, figures.Keep(dir, &p.Result, c.SLO.String(), parts))
	}
	return cmp.Or(errs...)
}

// records lists every kind of run of a part, with the records that are worth keeping.
func (p *product) records(part string) figures.Records {
	records := figures.Records{}
	for name, k := range kinds {
		if k.part == part {
			records[name] = nil
		}
	}
	for _, s := range p.subject.Results {
		if kinds[s.Kind].part == part && (!slices.Contains(auxiliary, s.Kind) || p.Broken != "") {
			records[s.Kind] = append(records[s.Kind], s.Row.Record)
		}
	}
	return records
}
