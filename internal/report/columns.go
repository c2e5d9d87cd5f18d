package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/results/table"
	"raftrig/internal/text/plural"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// boardColumn is one kind of figure in a board.
type boardColumn struct {
	table.Figure
	// Load follows its heading.
	Load string
	results.Scoring
	// Ranked is set if any of its entries has a place.
	Ranked bool
	// requests are those that a latency covers.
	requests results.Requests
	// entry makes the figure from a row's runs, which are newest first. It is nil if it was not measured.
	entry func(runs []*run) *entry
}

// minTailRuns is the number of runs from which a p99 is ranked. Single runs differ far more in
// their tails than the tolerance allows for.
const minTailRuns = 3

// load is what the client asked for.
type load struct {
	rate    int64
	threads int
	// arrivals names the distribution and the burst of an open loop.
	arrivals string
}

func (r *run) load() load {
	if r.Mode == record.ClosedLoop {
		return load{threads: r.Threads}
	}
	return load{rate: r.Offered, arrivals: r.Settings["arrival"] + " " + r.Settings["burst"]}
}

var where = results.Where[*run]

func records(runs []*run) []*record.Run {
	return results.Map(runs, func(x *run) *record.Run { return x.Rec })
}

func rows(runs []*run) []ladder.Row {
	return results.Map(runs, func(x *run) ladder.Row { return x.Row })
}

func (r *run) valid() bool { return r.Rec.Verdict.Valid }

// sortedBy groups runs by a name, in the order of the names.
func sortedBy(runs []*run, name func(*run) string) [][]*run {
	return slices.SortedFunc(slices.Values(rank.GroupBy(runs, name)), func(a, b []*run) int { return cmp.Compare(name(a[0]), name(b[0])) })
}

// commonLoads orders the loads of runs by how many products have them, then by whether any run
// is VALID, then by age. The rates of a search suit only their product, so a load that was only
// run with an SLO requires more than half of all products.
func commonLoads(runs []*run, products int) (loads []load) {
	score := map[load]int{}
	for _, same := range rank.GroupBy(runs, (*run).load) {
		if l, n := same[0].load(), len(byProduct(same)); l.rate == 0 || 2*n > products || slices.ContainsFunc(same, func(x *run) bool { return x.slo() == "" }) {
			loads, score[l] = append(loads, l), 2*n+min(1, len(where(same, (*run).valid)))
		}
	}
	slices.SortStableFunc(loads, func(a, b load) int { return cmp.Compare(score[b], score[a]) })
	return loads
}

// addLatencies adds p50 and p99 at the commonest rate, after p50 at a second load. With reads, the
// writes and the reads each have these columns.
func (b *board) addLatencies() {
	open := func(x *run) bool { return x.Mode == record.OpenLoop && x.poolable() }
	loads := commonLoads(where(b.runs, open), len(byProduct(b.runs)))
	if len(loads) == 0 {
		return
	}
	main, light := loads[0], loads[0]
	// The runs of an interrupted or repeated comparison may end with its light load.
	if heavier := (load{rate: 10 * main.rate, arrivals: main.arrivals}); slices.Contains(loads, heavier) {
		main = heavier
	}
	for _, l := range loads {
		if l.arrivals == main.arrivals && light.rate != main.rate/10 && (l.rate < light.rate || l.rate == main.rate/10) {
			light = l
		}
	}
	column := func(q results.Requests, l load, rank float64, minRepeats int) *boardColumn {
		f := table.Percentile(q, rank).In(table.Milliseconds.Suffixed("\u00a0ms"))
		return &boardColumn{
			Figure: f, requests: q, Load: "at " + ladder.FormatRate(l.rate) + "/s", Scoring: scoring(f, results.LatencyTie, minRepeats),
			entry: func(runs []*run) *entry {
				e, alike := newestAlike(where(runs, func(x *run) bool { return open(x) && x.load() == l }), noneApart)
				return e.show(f.Measure(results.Valid(alike)...), len(alike))
			},
		}
	}
	repeated := func(l load) bool {
		return !slices.ContainsFunc(byProduct(b.runs), func(own []*run) bool {
			return len(where(own, func(x *run) bool { return open(x) && x.load() == l })) < minTailRuns
		})
	}
	other := light
	if light.rate == main.rate/10 && repeated(light) && !repeated(main) { // as in the published runs
		main, other = light, main
	}
	for _, q := range b.apart() {
		if other != main {
			b.Columns = append(b.Columns, column(q, other, 50, 1))
		}
		p50 := column(q, main, 50, 1)
		b.Columns, b.p50 = append(b.Columns, p50, column(q, main, 99, minTailRuns)), cmp.Or(b.p50, p50)
	}
	b.rate, b.Order = main, b.p50
}

// scoring ranks a figure in its direction. Values within the factor tie share a place.
func scoring(f table.Figure, tie float64, minRepeats int) results.Scoring {
	return results.Scoring{Tie: tie, HigherIsBetter: f.Better == table.Higher, MinRepeats: minRepeats}
}

// newestAlike returns the runs of the newest build and settings that have a VALID one, and an
// entry that says what qualifies them. Without a VALID run, it returns no runs. Quick runs count
// only for lack of others.
func newestAlike(runs []*run, apart func(*run) string) (*entry, []*record.Run) {
	if len(runs) == 0 {
		return nil, nil
	}
	if full := fullRuns(runs); slices.ContainsFunc(full, (*run).valid) {
		runs = full
	}
	for i, alike := range repeats(runs, apart) {
		valid := where(alike, (*run).valid)
		if len(valid) == 0 {
			continue
		}
		e := &entry{from: valid[0]}
		e.noteIf(i > 0, "newer runs with another build or settings were INVALID")
		e.noteIf(e.from.quick(), "quick")
		e.notes = append(e.notes, results.Distinct(valid, (*run).caveat)...)
		e.noteIf(slices.ContainsFunc(valid, func(x *run) bool { return x.Rec.Cluster.RemoteLeader() != nil }), "leader in another zone")
		return e, records(alike)
	}
	return &entry{missing: "INVALID", from: runs[0]}, nil
}

func fullRuns(runs []*run) []*run { return where(runs, func(x *run) bool { return !x.quick() }) }

func noneApart(*run) string { return "" }

func (e *entry) noteIf(applies bool, note string) {
	if applies {
		e.notes = append(e.notes, note)
	}
}

// show sets the value and its spread, unless the entry is nil or says why it has none. made counts the attempts at a sample.
func (e *entry) show(v table.Value, made int) *entry {
	if e == nil || e.missing != "" {
		return e
	}
	e.figure, e.Value = v.Figure, v.Value
	e.noteIf(v.Bound == results.AtMost, "an upper bound, because the host was saturated or the client stalled")
	n := len(v.Samples)
	if n == 0 {
		return e
	}
	runs := plural.Count(n, "run")
	if made > n {
		runs = fmt.Sprintf("%d of %d runs", n, made)
	}
	e.Spread = table.Plain(runs)
	if n > 1 {
		e.Spread = table.Join(", ", rangeOf(v), e.Spread)
	}
	return e
}

// rangeOf leaves out the unit, which the median has.
func rangeOf(v table.Value) table.Cell { return v.In(v.Figure.Format.Suffixed("")).Range(" to ") }

// searching returns the runs with which raftrig compare has looked for a ceiling. A small load is
// one of them only if the product's search had stepped down to it.
func (b *board) searching() map[*run]bool {
	found, searches := map[*run]bool{}, map[string]results.Search{}
	for _, x := range slices.Backward(b.runs) {
		if x.Threads == results.Loads[0] {
			searches[x.Product] = nil
		}
		if x.Mode == record.ClosedLoop && (slices.Contains(results.Loads, x.Threads) || x.Threads == searches[x.Product].Next()) {
			found[x], searches[x.Product] = true, append(searches[x.Product], results.StepOf(x.Rec))
		}
	}
	return found
}

// addCeiling adds the ceiling as raftrig compare finds it.
func (b *board) addCeiling() {
	searching := b.searching()
	if len(searching) == 0 {
		return
	}
	c := &boardColumn{Figure: table.Ceiling, Load: "closed loop", Scoring: scoring(table.Ceiling, results.RateTie, 0), entry: func(runs []*run) *entry {
		e, alike := newestAlike(where(runs, func(x *run) bool { return searching[x] }), noneApart)
		c := results.CeilingOf(alike, results.StepOf)
		return e.show(table.Ceiling.With(c.Value), c.Searches)
	}}
	b.Columns, b.Order = append(b.Columns, c), cmp.Or(b.Order, c)
}

// addThroughput adds the commonest other closed loop, with its CPU time per request.
func (b *board) addThroughput() {
	searching := b.searching()
	loads := commonLoads(where(b.runs, func(x *run) bool { return x.Mode == record.ClosedLoop && !searching[x] }), 0)
	if len(loads) == 0 {
		return
	}
	column := func(f table.Figure, load string) *boardColumn {
		return &boardColumn{Figure: f, Load: load, Scoring: scoring(f, results.RateTie, 0), entry: func(runs []*run) *entry {
			e, alike := newestAlike(where(runs, func(x *run) bool { return x.load() == loads[0] }), func(x *run) string { return fmt.Sprint(x.Rec.Knobs.MeasureS) })
			return e.show(f.Measure(results.Valid(alike)...), len(alike))
		}}
	}
	cpuTime := table.Format{Decimals: 1, Suffix: "\u00a0µs"}
	throughput := column(table.Throughput.In(table.Format{Notation: table.ShortRate, Suffix: "/s"}), fmt.Sprint(loads[0].threads, " outstanding"))
	leader, follower := column(table.LeaderCPU.In(cpuTime), "per request"), column(table.FollowerCPU.In(cpuTime), "per request")
	if b.runs[0].sharesHost() {
		throughput.Scoring = results.Scoring{}
	} else {
		b.Order = cmp.Or(b.Order, throughput)
	}
	b.Columns, b.Order = append(b.Columns, throughput, leader, follower), cmp.Or(b.Order, leader)
}

// sharesHost reports whether the nodes and the client competed for one host's cores. The rates
// of such runs follow the host's state, and rank nothing.
func (r *run) sharesHost() bool {
	topology := r.Settings["topology"]
	return r.Judged() && (topology == loopback || strings.HasPrefix(topology, "netns"))
}

// addConfirmedRate adds the rates at the SLO that has the most. They have no repeats whose
// spread could show a tie, and so are not ranked.
func (b *board) addConfirmedRate() {
	rates, slo, count := b.rates, "", map[string]int{}
	for _, row := range rates {
		if row.Rate > 0 {
			if count[row.slo()]++; count[row.slo()] > count[slo] {
				slo = row.slo()
			}
		}
	}
	if slo == "" {
		return
	}
	f := table.ConfirmedRate.In(table.ConfirmedRate.Format.Suffixed("/s"))
	b.Columns = append(b.Columns, &boardColumn{Figure: f, Load: "at " + slo, entry: func(runs []*run) (e *entry) {
		for _, x := range slices.Concat(fullRuns(runs), where(runs, (*run).quick)) {
			i := slices.IndexFunc(rates, func(row *rateRow) bool { return row.run == x && row.slo() == slo })
			if i < 0 {
				continue
			}
			if row := rates[i]; row.Rate > 0 {
				e = &entry{from: x}
				e.noteIf(x.quick(), "quick")
				rate := f.With(row.Confirmed.Value()).From(row.P50.Runs...)
				rate.Cold = row.P50.Cold
				e.show(rate, 1).Spread = table.Plain(row.Note)
				return e
			}
			e = cmp.Or(e, &entry{missing: "not confirmed", from: x})
		}
		return e
	}})
}

// addFailover adds the failover times under the board's conditions, or else those on loopback.
func (b *board) addFailover(all []crashSet) {
	first := b.runs[0]
	for _, topology := range []string{first.Settings["topology"], loopback} {
		sets := slices.DeleteFunc(slices.Clone(all), func(s crashSet) bool {
			// Timeouts decide a failover, so the published ones are claimed for any CPU.
			return s.Settings["topology"] != topology || s.hosts() != first.hosts() && !(s.Published && first.Published) || s.baseProfile() != first.profile() && s.profile() != first.profile() ||
				!slices.Equal(s.service(), first.service()) || !slices.ContainsFunc(b.runs, s.isOf)
		})
		if len(sets) == 0 {
			continue
		}
		slices.SortStableFunc(sets, func(a, b crashSet) int { return cmp.Compare(b.profile(), a.profile()) }) // a plain profile before a modified one
		usual := slices.MaxFunc(rank.GroupBy(sets, crashSet.durability), func(a, b []crashSet) int { return cmp.Compare(len(a), len(b)) })[0]
		b.failoverText = fmt.Sprintf(" Failover is from separate runs (%s, %s).", usual.conditionsName(), usual.durability())
		c := &boardColumn{Figure: table.Failover, Load: "leader crash", Scoring: scoring(table.Failover, results.LatencyTie, 0), entry: func(runs []*run) *entry {
			var e *entry
			for _, s := range sets {
				if s.isOf(runs[0]) && (e == nil || !e.Known() && s.enough()) {
					e = s.entry()
					e.noteIf(s.durability() != usual.durability(), s.durability())
				}
			}
			return e
		}}
		if topology != first.Settings["topology"] {
			c.Load = "on loopback"
		}
		b.Columns, b.failover = append(b.Columns, c), c
		return
	}
}

func (s crashSet) entry() *entry {
	e := &entry{from: s.run}
	if !s.enough() {
		e.missing, e.Spread = "too few crashes", table.Plain(fmt.Sprintf("%d of %d", len(s.outage.Samples), results.MinCrashes))
		return e
	}
	v := table.Failover.In(table.Failover.Format.Suffixed("\u00a0s")).With(s.outage.Value)
	e.show(v, 0).Spread = rangeOf(v)
	if s.timeout() != "" {
		e.Spread = e.Spread.Then(", timeout " + s.timeout())
	}
	return e
}
