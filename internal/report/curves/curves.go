// Package curves is the result of rate sweeps: that of sweep, and those that compare makes with RATES. The
// terminal, the report page and the manual show the same answer, table and chart of a [Set].
//
// A set consists of the rows that a command has stored together, and nothing else decides which runs
// are on a curve. Each figure is the median of all runs at its rate, because package zone judges that.
package curves

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"sync"
	"time"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/analysis/swept"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/catalog"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/results/table"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Set has the sweeps of one command.
type Set struct {
	// Name is that of the plan, and Path that of its CSV file or its folder.
	Name, Path string
	// Started is the start of the first run, or zero if that is unknown.
	Started time.Time
	// Command repeats it, with what it Lacks. It names no host, and is empty for rows without a plan.
	Command string
	Lacks   []string
	// Planned is the number of runs of each complete sweep, or 0 if that is unknown.
	Planned int
	// Sweeps are the libraries on the common front end and then the others, each with the best first.
	Sweeps []Sweep
}

// Sweep is one product's runs, and their comfort zone.
type Sweep struct {
	zone.Zone
	Rows []ladder.Row

	// recordOf returns nil for a record that is gone. sample is any one that is not.
	recordOf func(ladder.Row) *record.Run
	sample   func() *record.Run
}

// Of judges sweeps of open loops, and leaves out those without a row. It reads records only when they are needed.
func Of(name string, l zone.Limits, all ...ladder.Ladder) Set {
	s := Set{Name: name}
	for _, one := range all {
		if len(one.Rows) > 0 {
			s.Sweeps = append(s.Sweeps, Sweep{Zone: zone.OfOpen(one, l), Rows: one.Rows})
		}
		for _, row := range one.Rows {
			if at, err := time.Parse(time.RFC3339, row.Started); err == nil && (s.Started.IsZero() || at.Before(s.Started)) {
				s.Started = at
			}
		}
	}
	slices.SortStableFunc(s.Sweeps, func(a, b Sweep) int {
		return cmp.Or(cmp.Compare(a.class(), b.class()), cmp.Compare(b.good().Rate, a.good().Rate), cmp.Compare(a.tail(), b.tail()))
	})
	return s.WithRecords(explain.Stored)
}

// OfRuns is Of for records, with a sweep for each product.
func OfRuns(name string, l zone.Limits, runs []*record.Run) Set {
	var all []ladder.Ladder
	byNumber := map[string]*record.Run{}
	for _, own := range rank.GroupBy(runs, func(r *record.Run) string { return r.Product }) {
		all = append(all, ladder.Ladder{Product: own[0].Product, Rows: results.Map(own, func(r *record.Run) ladder.Row {
			row := ladder.FromRun(r)
			row.Record = strconv.Itoa(len(byNumber))
			byNumber[row.Record] = r
			return row
		})})
	}
	return Of(name, l, all...).WithRecords(func(row ladder.Row) *record.Run { return byNumber[row.Record] })
}

// WithRecords returns the set with another source of records, which returns nil for a missing one.
func (s Set) WithRecords(recordOf func(ladder.Row) *record.Run) Set {
	s.Sweeps = results.Map(s.Sweeps, func(w Sweep) Sweep { return w.withRecords(recordOf) })
	return s
}

// Public returns the set whose texts name no host.
func (s Set) Public() Set {
	s.Sweeps = results.Map(s.Sweeps, func(w Sweep) Sweep {
		return w.withRecords(func(row ladder.Row) (public *record.Run) {
			if run := w.recordOf(row); run != nil {
				public, _ = run.Public() // one that cannot be copied counts as missing
			}
			return public
		})
	})
	return s
}

func (w Sweep) withRecords(recordOf func(ladder.Row) *record.Run) Sweep {
	rows := results.Where(w.Rows, func(row ladder.Row) bool { return row.Record != "" })
	w.recordOf, w.sample = recordOf, sync.OnceValue(func() *record.Run {
		for _, row := range rows {
			if run := recordOf(row); run != nil {
				return run
			}
		}
		return nil
	})
	return w
}

// Change compares the first bad rate with the last good one. It is nil if no rate is decided.
func (w Sweep) Change() *explain.Knee {
	good, bad, why := w.Sides()
	k := explain.KneeOf(good, bad, why, w.recordOf)
	if k != nil && w.Limits.TailUS > 0 && w.Rows[0].SLO == "" {
		k.Notes = append(k.Notes, w.Limits.ToleratedTail())
	}
	return k
}

// The classes of products, which are not ranked against each other.
const (
	commonFrontEnd = "common front end"
	gateway        = "gRPC gateway"
	ownProtocol    = "own protocol"
)

func (w Sweep) class() string {
	switch rank.Of(catalog.Find(w.Product).Class, w.Settings, "").Division {
	case rank.CommonFront:
		return commonFrontEnd
	case rank.GatewayFront:
		return gateway
	}
	return ownProtocol
}

// through names the class within a sentence.
func (w Sweep) through() string {
	if w.class() == ownProtocol {
		return "with its own protocol"
	}
	return "behind raftrig's " + w.class()
}

func (w Sweep) violated() bool {
	return slices.ContainsFunc(w.Rows, func(r ladder.Row) bool { return slices.Contains(r.Invalid(), record.Violated) })
}

// good returns the highest good rate, whose Rate is 0 if there is none.
func (w Sweep) good() zone.Point {
	if w.AtEdge == nil || w.violated() {
		return zone.Point{}
	}
	return *w.AtEdge
}

// tail orders sweeps with the same highest good rate.
func (w Sweep) tail() float64 { return cmp.Or(w.good().P99US, math.Inf(1)) }

// Limited reports whether the product itself has failed at the next rate. Otherwise it may sustain more.
func (w Sweep) Limited() bool { return w.FirstFailing != nil && !disturbed(*w.FirstFailing) }

// disturbed reports whether the host or the rig may have decided a rate: most of its runs are INVALID
// for a reason other than the load, the client was saturated, or the miss of its SLO is unproven.
func disturbed(p zone.Point) bool {
	switch {
	case slices.Contains(p.Distrust, zone.SaturatedClient), p.Unproven():
		return true
	case p.SLO != nil && p.SLO.Result == record.WordMissed:
		return false
	}
	return mostRuns(p, func(r ladder.Row) bool {
		return slices.ContainsFunc(r.Invalid(), func(code string) bool { return slices.Contains(p.Distrust, code) })
	})
}

// mostRuns is true from half of them, because the median of an even number lies between two.
func mostRuns(p zone.Point, are func(ladder.Row) bool) bool {
	return len(p.Rows) > 0 && 2*len(results.Where(p.Rows, are)) >= len(p.Rows)
}

// slo returns the bounds of latency that the runs had, if a record is left to say so.
func (s Set) slo() record.SLO {
	for _, w := range s.Sweeps {
		if w.Rows[0].SLO != "" && w.sample() != nil && w.sample().SLO != nil {
			slo, _ := record.ParseSLO(w.sample().SLO.SLO) // one that cannot be read has no bounds
			return slo.Latencies()
		}
	}
	return nil
}

// figures returns p50, p99 and the further figures of the runs, with the latencies apart from the others.
func (s Set) figures() (latencies, others []table.Figure) {
	for _, f := range swept.Figures(results.Map(s.Sweeps, func(w Sweep) ladder.Row { return w.Rows[0] })...) {
		if f.Unit == table.Microseconds {
			latencies = append(latencies, f)
		} else {
			others = append(others, f)
		}
	}
	return latencies, others
}

// rates returns those of all sweeps, in ascending order.
func (s Set) rates() (all []int64) {
	for _, w := range s.Sweeps {
		all = append(all, results.Map(w.Points, func(p zone.Point) int64 { return p.Rate })...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
