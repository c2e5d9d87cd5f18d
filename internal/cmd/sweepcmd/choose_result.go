package sweepcmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/record"
	"raftrig/sweep/engine"
	"raftrig/sweep/ladder"
	"raftrig/sweep/search"
)

// chosen is one product's results, as choose prints them in JSON.
type chosen struct {
	Product string `json:"product"`
	Class   class  `json:"class,omitzero"`
	rateResult
	crashResult
	throughputResult
	// StockCrashes and StockThroughput were measured with PROFILE=stock.
	StockCrashes    crashResult      `json:"stock_crashes,omitzero"`
	StockThroughput throughputResult `json:"stock_throughput,omitzero"`
	Version         string           `json:"version"`
	// Runs is the number of runs of all kinds.
	Runs int `json:"runs"`
	// Broken describes a safety violation, which voids every other result.
	Broken string `json:"broken,omitempty"`
	// Error says why a part could not be measured.
	Error string `json:"error,omitempty"`
}

type rateResult struct {
	// Rate is the confirmed rate in requests per second, or 0; Unconfirmed then says why.
	Rate        float64           `json:"rate"`
	Confirmed   *search.Confirmed `json:"confirmed,omitempty"`
	Unconfirmed string            `json:"unconfirmed,omitempty"`
	// Candidate is the search's estimate, and Part its range over four periods of the
	// search. Met and Missed count the search's runs.
	Candidate float64    `json:"candidate"`
	Part      [2]float64 `json:"rate_in_parts"`
	Met       int        `json:"met"`
	Missed    int        `json:"missed"`
	// Forgotten counts the runs that the host disturbed; Disturbed is set if they are
	// more than a third.
	Forgotten int  `json:"forgotten"`
	Disturbed bool `json:"disturbed"`
	// Above lists the products that are significantly slower.
	Above []string `json:"carries_more_than"`
	// RemoteLeader is set if a confirmation run had its leader outside the client's zone.
	RemoteLeader bool `json:"remote_leader,omitempty"`
	// Closed and Closed100 are single short closed-loop runs in both client shapes.
	Closed    answered `json:"closed,omitzero"`
	Closed100 answered `json:"closed_100_conns,omitzero"`
	halfResult
	Durable string `json:"durable"`
	Log     string `json:"log"`
}

// halfResult describes the run at half the confirmed rate; 0 means unknown.
type halfResult struct {
	HalfP50US   float64 `json:"half_p50_us"`
	HalfP99US   float64 `json:"half_p99_us"`
	HalfInvalid bool    `json:"half_invalid,omitempty"`
	// CPU of the leader and the mean of the followers in cores, and the largest resident
	// memory of a node.
	LeaderCores float64 `json:"half_leader_cores"`
	OtherCores  float64 `json:"half_other_cores"`
	MemoryBytes int64   `json:"half_memory_bytes"`
}

type crashResult struct {
	// Outages and Elected are the failover and election times after leader crashes, in
	// seconds, each in ascending order. They come from INVALID runs only if no run was
	// VALID, and OutagesInvalid is then set.
	Outages        []float64 `json:"outages_s"`
	Elected        []float64 `json:"elected_s,omitempty"`
	OutagesInvalid bool      `json:"outages_invalid,omitempty"`
	// OutageOpen is set if service had not resumed when the observation of a crash ended.
	OutageOpen bool `json:"outage_open,omitempty"`
	// CrashSynced is set if the log was synced although written was asked for first.
	CrashSynced bool `json:"crash_synced,omitempty"`
	// Crash says why a crash has no figures.
	Crash string `json:"crash,omitempty"`
}

// crashKey selects the crashes of a kind of run, by whether the run was VALID.
type crashKey struct {
	kind  string
	valid bool
}

// contender is a product that is being measured.
type contender struct {
	chosen
	eng  *engine.Engine
	cold time.Duration // how long its servers are slow after starting
	pace string
	// library is set if it has the common front end, and profiles if it has a stock profile.
	library, profiles bool
	// stockSyncs is set once the stock profile has refused DURABLE=written.
	stockSyncs bool

	done        []step
	identities  map[string]record.Identity
	search      *search.Search
	half        *record.Run
	peak        float64 // closed-loop throughput, for the curve
	curve       []search.Trial
	crashes     map[crashKey][]record.Fault
	failed      map[string]error // by part
	unsupported map[string]bool  // by kind
	// Either of these means that the same command may get further.
	retry, outOfTime bool
}

func newContender(product string) *contender {
	return &contender{
		chosen: chosen{Product: product}, identities: map[string]record.Identity{},
		crashes: map[crashKey][]record.Fault{}, failed: map[string]error{}, unsupported: map[string]bool{},
	}
}

func (p *contender) fail(err error, parts ...string) {
	for _, part := range parts {
		p.failed[part] = err
	}
	// Engine errors can be joined, a line each.
	p.Error = cmp.Or(p.Error, strings.ReplaceAll(err.Error(), "\n", "; "))
}

// closed returns the results of a kind of closed-loop run, or nil for another kind.
func (p *contender) closed(name string) *answered {
	switch k := kinds[name]; {
	case name == stepClosed:
		return &p.Closed
	case name == stepClosed100:
		return &p.Closed100
	case k.durable == "":
		return nil
	case k.stock:
		return p.StockThroughput.of(k)
	default:
		return p.throughputResult.of(k)
	}
}

// crashed returns the results of a kind of run with crashes.
func (p *contender) crashed(name string) *crashResult {
	if name == stepStockCrash {
		return &p.StockCrashes
	}
	return &p.crashResult
}

// skip marks a kind of run as n/a, and reports whether its part can do without it.
func (p *contender) skip(name, why string) bool {
	switch {
	case name == stepStockCrash && !p.stockSyncs && p.eng.Knob("DURABLE") == "":
		p.stockSyncs = true
		return true
	case name == stepStockCrash:
		p.StockCrashes.Crash = "n/a: " + why
	case name != stepClosed && p.closed(name) != nil:
		p.closed(name).Unsupported = why
	default:
		return false
	}
	p.unsupported[name] = true
	return true
}

func (p *contender) count(kind string) (n int) {
	for _, s := range p.done {
		if s.Kind == kind {
			n++
		}
	}
	return n
}

// take adds a finished run to the product's state.
func (c *choice) take(p *contender, s step, run *record.Run) {
	p.done = append(p.done, s)
	p.Runs++
	p.Version, p.pace = cmp.Or(run.Cluster.Versions[run.Product], p.Version), run.Knobs.Pace
	if run.Proof.State == record.Violated {
		p.Broken = cmp.Or(run.Proof.Text, "no details")
	}
	if c.figures != "" && run.Profile() == record.Stock && !kinds[s.Kind].stock {
		p.fail(errors.New("the servers run with the stock profile: remove PROFILE and STOCK from .env"), c.parts...)
	}
	for _, r := range run.Verdict.Reasons {
		if r.Code == "misses" { // the workload is at fault, and a repeat would not help
			p.fail(errors.New(r.Text), kinds[s.Kind].part)
		}
	}
	took := time.Duration(s.TookS * float64(time.Second))
	if runs := p.closed(s.Kind); runs != nil {
		runs.add(run)
	}
	p.Class.Frontend, p.Class.Library, p.Class.Size = run.Frontend(), p.library, run.Knobs.Size
	if (run.Knobs.Mode == "closed" || p.Class.Conns == 0) && !kinds[s.Kind].spread {
		p.Class.Conns = run.Knobs.Conns
	}
	switch s.Kind {
	case stepPeak:
		p.peak = run.Throughput()
	case stepCurve:
		p.curve = append(p.curve, search.Classify(run))
	case stepClosed100:
		p.search.Spend(took)
	case stepClosed:
		p.Durable, p.Log = run.Cluster.Durable, run.Cluster.Log
		p.search = search.New(c.Config, run.Throughput())
		p.search.Spend(min(took, p.cold+15*time.Second)) // more than that went into the build
	case stepCrash, stepStockCrash:
		key := crashKey{s.Kind, run.Verdict.Valid}
		p.crashed(s.Kind).CrashSynced = run.Cluster.Durable == record.Synced && p.eng.Knob("DURABLE") == ""
		for _, f := range run.Faults {
			if f.Err != "" {
				p.crashed(s.Kind).Crash = f.Err
			} else if strings.Contains(f.Line, "kill") {
				p.crashes[key] = append(p.crashes[key], f)
			}
		}
		if err := run.Unrecovered(); err != nil {
			p.fail(fmt.Errorf("%w (%s)", err, s.Record), kinds[s.Kind].part)
		}
		if p.search != nil && s.Kind == stepCrash {
			p.search.Spend(took)
		}
	case stepSearch, stepConfirm, stepHalf, stepRecheck:
		t := search.Classify(run)
		t.Took = took
		p.RemoteLeader = p.RemoteLeader || s.Kind == stepConfirm && run.Cluster.RemoteLeader() != nil
		p.search.Add(search.Phase(s.Kind), t)
		if s.Kind == stepHalf || s.Kind == stepRecheck {
			p.half = run
		}
	}
}

// conclude fills in the results, and sorts the products by class and confirmed rate.
func (c *choice) conclude() {
	for _, p := range c.all {
		p.concludeCrashes(stepCrash)
		p.concludeCrashes(stepStockCrash)
		if c.measures(partRate) {
			p.concludeRate()
		}
	}
	slices.SortStableFunc(c.all, func(p, q *contender) int { return cmp.Compare(q.Rate, p.Rate) })
	tables := c.tables()
	for _, all := range tables {
		searches := make([]*search.Search, len(all))
		for i, p := range all {
			if p.Confirmed != nil {
				searches[i] = p.search
			}
		}
		for i, slower := range search.Faster(searches) {
			all[i].Above = []string{}
			for _, j := range slower {
				all[i].Above = append(all[i].Above, all[j].Product)
			}
		}
	}
	c.all = slices.Concat(tables...)
}

func (c *choice) tables() [][]*contender {
	return byClass(c.all, func(p *contender) class { return p.Class })
}

func (p *contender) concludeRate() {
	var r search.Result
	if p.search != nil {
		r = p.search.Result()
	}
	p.Candidate, p.Part, p.Met, p.Missed = r.Candidate, r.Span, r.Met, r.Missed
	p.Forgotten, p.Disturbed = r.Disturbed, 3*r.Disturbed > p.count(stepSearch)+p.count(stepConfirm)
	switch {
	case p.Broken != "":
		p.Unconfirmed = "safety violation"
	case r.Rate > 0:
		p.Rate, p.Confirmed = float64(r.Rate), &r.Confirmed
	case p.failed[partRate] != nil:
		p.Unconfirmed = "a run failed"
	default:
		p.Unconfirmed, p.outOfTime = r.Why, r.OutOfTime
	}
	if run := p.half; run != nil && p.Confirmed != nil && run.Knobs.Rate == r.Rate/2 {
		row := ladder.FromRun(run)
		// A percentile that is not known is NaN, which JSON cannot hold.
		p.HalfP50US, p.HalfP99US, p.HalfInvalid = known(row.P50US), known(row.P99US), !run.Verdict.Valid
		leader, other, _, _, _ := run.Cost()
		p.LeaderCores, p.OtherCores = leader*run.Throughput()/1e6, other*run.Throughput()/1e6
		p.MemoryBytes, _ = run.Memory()
	}
}

func known(v float64) float64 {
	if v > 0 {
		return v
	}
	return 0
}

func (p *contender) concludeCrashes(name string) {
	r, crashes := p.crashed(name), p.crashes[crashKey{name, true}]
	if len(crashes) == 0 {
		crashes = p.crashes[crashKey{name, false}]
		r.OutagesInvalid = len(crashes) > 0
	}
	for _, f := range crashes {
		r.Outages, r.OutageOpen = append(r.Outages, f.OutageS), r.OutageOpen || f.OutageOpen
		if f.ElectedS != nil {
			r.Elected = append(r.Elected, *f.ElectedS)
		}
	}
	slices.Sort(r.Outages)
	slices.Sort(r.Elected)
}
