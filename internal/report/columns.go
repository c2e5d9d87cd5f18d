package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/text/plural"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// boardColumn is one kind of figure in a board.
type boardColumn struct {
	Head, Load string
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
	if r.Mode == "closed" {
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
	open := func(x *run) bool { return x.Mode == "open" && x.poolable() }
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
		return &boardColumn{
			Head: percentileHead(q, rank), requests: q, Load: "at " + ladder.FormatRate(l.rate) + "/s", Scoring: results.Scoring{Tie: results.LatencyTie, MinRepeats: minRepeats},
			entry: func(runs []*run) *entry {
				e, alike := newestAlike(where(runs, func(x *run) bool { return open(x) && x.load() == l }), noneApart)
				return e.show(q.Latency(rank, results.Valid(alike)...), figures.Milliseconds, "\u00a0ms", len(alike))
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

func percentileHead(q results.Requests, rank float64) string {
	return strings.TrimPrefix(fmt.Sprint(q, " p", rank), string(results.All)+" ")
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
	return &entry{Text: "INVALID", from: runs[0]}, nil
}

func fullRuns(runs []*run) []*run { return where(runs, func(x *run) bool { return !x.quick() }) }

func noneApart(*run) string { return "" }

func (e *entry) noteIf(applies bool, note string) {
	if applies {
		e.notes = append(e.notes, note)
	}
}

// show sets the value and its texts, unless the entry is nil or has a text. made counts the attempts at a sample.
func (e *entry) show(v results.Value, format func(float64) string, unit string, made int) *entry {
	if e == nil || e.Text != "" {
		return e
	}
	e.Value, e.Text = v, v.Format(func(x float64) string { return format(x) + unit })
	e.noteIf(v.Bound == results.AtMost, "an upper bound, because the host was saturated or the client stalled")
	if n := len(v.Samples); n > 0 {
		if e.Spread = plural.Count(n, "run"); made > n {
			e.Spread = fmt.Sprintf("%d of %d runs", n, made)
		}
		if n > 1 {
			e.Spread = format(v.Low()) + " to " + format(v.High()) + ", " + e.Spread
		}
	}
	return e
}

// searching returns the runs with which raftrig compare has looked for a ceiling. A small load is
// one of them only if the product's search had stepped down to it.
func (b *board) searching() map[*run]bool {
	found, searches := map[*run]bool{}, map[string]results.Search{}
	for _, x := range slices.Backward(b.runs) {
		if x.Threads == results.Loads[0] {
			searches[x.Product] = nil
		}
		if x.Mode == "closed" && (slices.Contains(results.Loads, x.Threads) || x.Threads == searches[x.Product].Next()) {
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
	c := &boardColumn{Head: "ceiling", Load: "closed loop", Scoring: results.Scoring{Tie: results.RateTie, HigherIsBetter: true}, entry: func(runs []*run) *entry {
		e, alike := newestAlike(where(runs, func(x *run) bool { return searching[x] }), noneApart)
		c := results.CeilingOf(alike, results.StepOf)
		return e.show(c.Value, figures.Rate, "/s", c.Searches)
	}}
	b.Columns, b.Order = append(b.Columns, c), cmp.Or(b.Order, c)
}

// addThroughput adds the commonest other closed loop, with its CPU time per request.
func (b *board) addThroughput() {
	searching := b.searching()
	loads := commonLoads(where(b.runs, func(x *run) bool { return x.Mode == "closed" && !searching[x] }), 0)
	if len(loads) == 0 {
		return
	}
	column := func(head, under string, s results.Scoring, of func(...*record.Run) results.Value, format func(float64) string, unit string) *boardColumn {
		return &boardColumn{Head: head, Load: under, Scoring: s, entry: func(runs []*run) *entry {
			e, alike := newestAlike(where(runs, func(x *run) bool { return x.load() == loads[0] }), func(x *run) string { return fmt.Sprint(x.Rec.Knobs.MeasureS) })
			return e.show(of(results.Valid(alike)...), format, unit, len(alike))
		}}
	}
	cost, speed := results.Scoring{Tie: results.RateTie}, results.Scoring{Tie: results.RateTie, HigherIsBetter: true}
	if b.runs[0].sharesHost() {
		speed = results.Scoring{}
	}
	throughput := column("throughput", fmt.Sprint(loads[0].threads, " outstanding"), speed, results.Throughput, figures.ShortRate, "/s")
	leader := column("leader CPU", "per request", cost, results.LeaderCPU, tenths, "\u00a0µs")
	follower := column("follower CPU", "per request", cost, results.FollowerCPU, tenths, "\u00a0µs")
	if speed.Tie > 0 {
		b.Order = cmp.Or(b.Order, throughput)
	}
	b.Columns, b.Order = append(b.Columns, throughput, leader, follower), cmp.Or(b.Order, leader)
}

func tenths(v float64) string { return fmt.Sprintf("%.1f", v) }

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
	b.Columns = append(b.Columns, &boardColumn{Head: "confirmed rate", Load: "at " + slo, entry: func(runs []*run) (e *entry) {
		for _, x := range slices.Concat(fullRuns(runs), where(runs, (*run).quick)) {
			i := slices.IndexFunc(rates, func(row *rateRow) bool { return row.run == x && row.slo() == slo })
			if i < 0 {
				continue
			}
			if row := rates[i]; row.Rate > 0 {
				e = &entry{from: x}
				e.noteIf(x.quick(), "quick")
				e.show(results.Value{Samples: []float64{float64(row.Rate)}, Bound: results.AtLeast.If(row.AtLeast != ""), Cold: row.P50.Cold}, chart.FormatRate, "/s", 1).Spread = row.Note
				return e
			}
			e = cmp.Or(e, &entry{Text: "not confirmed", from: x})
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
		c := &boardColumn{Head: "failover", Load: "leader crash", Scoring: results.Scoring{Tie: results.LatencyTie}, entry: func(runs []*run) *entry {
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
		e.Text, e.Spread = "too few crashes", fmt.Sprintf("%d of %d", len(s.outage.Samples), results.MinCrashes)
		return e
	}
	e.show(s.outage.Value, tenths, "\u00a0s", 0)
	e.Spread, _, _ = strings.Cut(e.Spread, ",")
	if s.timeout() != "" {
		e.Spread += ", timeout " + s.timeout()
	}
	return e
}
