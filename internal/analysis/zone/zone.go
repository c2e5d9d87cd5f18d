package zone

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/analysis/swept"
	"raftrig/internal/results"
	"raftrig/internal/results/limit"
	"raftrig/internal/text/listing"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Limits of the comfort zone.
type Limits struct {
	// Ratio that p99/p50 may reach.
	Ratio float64 `json:"ratio"`
	// Achieved is the least share of offered that has to be answered.
	Achieved float64 `json:"achieved"`
	// Drops is the share of offered from which drops by the rig fail a rate.
	Drops float64 `json:"drops"`
	// TailUS is the p99 of the lowest rate, where that is already detached from its
	// median; see Against.
	TailUS float64 `json:"tail_us,omitempty"`
	// WindowOption is what the advice to lengthen the runs names instead of MEASURE.
	WindowOption string `json:"-"`
}

// DefaultLimits of the published zones.
func DefaultLimits() Limits { return Limits{Ratio: 3, Achieved: 0.99, Drops: 0.001} }

// Against the lowest rate of a ladder: where its tail is detached from its median by
// the usual limit already, that is the host's or the product's own, and no work of the
// load. The p99 of the other rates is then held against that one's, where it is longer
// than their median.
func (l Limits) Against(lowest Point) Limits {
	if l.TailUS = 0; lowest.Ratio > DefaultLimits().Ratio {
		l.TailUS = lowest.P99US
	}
	return l
}

// Validate says what cannot be a limit, naming the flag.
func (l Limits) Validate() error {
	switch {
	case !(l.Ratio >= 1 && l.Ratio <= 1e6):
		return fmt.Errorf("-ratio %v: expected a bound of p99/p50 of 1 or more", l.Ratio)
	case !(l.Achieved >= 0 && l.Achieved <= 1):
		return fmt.Errorf("-achieved %v: expected a fraction of the offered rate from 0 to 1", l.Achieved)
	case !(l.Drops > 0 && l.Drops <= 1):
		return fmt.Errorf("-drops %v: expected a fraction of the offered requests above 0 and up to 1", l.Drops)
	}
	return nil
}

// Point is one rate, each figure being the median over its runs.
type Point struct {
	Rate int64 `json:"rate"`
	Runs int   `json:"runs"`
	// Achieved in requests a second, and its share of the offered rate.
	Achieved      float64 `json:"achieved"`
	AchievedShare float64 `json:"achieved_share"`
	DropShare     float64 `json:"drop_share"`
	// P50US, P99US and their Ratio are 0 when nothing was answered, or too few requests.
	P50US float64 `json:"p50_us"`
	P99US float64 `json:"p99_us"`
	Ratio float64 `json:"ratio"`
	// Bounds lists the percentiles that are not exact.
	Bounds string `json:"bounds,omitempty"`
	// Rows are its runs.
	Rows []ladder.Row `json:"-"`
	// SLO is nil if the runs had none.
	SLO *record.Repeats `json:"slo,omitempty"`
	// Failures are the criteria that the rate does not meet.
	Failures []Failure `json:"failures"`
	// Undecided says why a rate without Failures does not pass either: its runs had too few
	// requests to judge the tail. The zone is found without such rates.
	Undecided string `json:"undecided,omitempty"`
	// Noise: it fails, but as one of a kind; see the package.
	Noise bool `json:"noise"`
	// Beyond is set above the first failing rate, where passing no longer counts.
	Beyond bool `json:"beyond_edge,omitempty"`
	// InZone: at the edge or below it.
	InZone bool `json:"in_zone"`
	// Distrust are the reasons of INVALID verdicts among its runs that speak
	// against the rig rather than the load.
	Distrust []string `json:"distrust,omitempty"`
}

// MarshalJSON writes null for an unknown percentile, and for what depends on it.
func (p Point) MarshalJSON() ([]byte, error) {
	type plain Point
	inZone := &p.InZone
	if p.Undecided != "" {
		inZone = nil
	}
	return json.Marshal(struct {
		plain
		P50US  results.Optional `json:"p50_us"`
		P99US  results.Optional `json:"p99_us"`
		Ratio  results.Optional `json:"ratio"`
		InZone *bool            `json:"in_zone"`
	}{plain(p), results.Optional(p.P50US), results.Optional(p.P99US), results.Optional(p.Ratio), inZone})
}

// Criteria that are no reason of a verdict.
const (
	sloUnproven = "slo-unproven"
	medianRose  = "p50"
)

// notCarried are the reasons of a verdict by which a system does not carry a rate,
// beside those that the figures tell.
var notCarried = map[string]string{
	"slo":           "the SLO is missed",
	sloUnproven:     "the SLO is not met, but no miss is proven",
	medianRose:      "p50 rises toward p99",
	"overload":      "the queue grows",
	"backlog":       "the window drains an earlier backlog",
	"back-pressure": "the servers apply back-pressure",
	"errors":        "requests fail or stay unanswered",
}

// Failure is one criterion that is not met.
type Failure struct {
	// Criterion is achieved, drops, ratio or p50, slo or slo-unproven in their place, or a reason of the
	// verdicts of more than half of the runs.
	Criterion string  `json:"criterion"`
	Value     float64 `json:"value"`
	Limit     float64 `json:"limit"`
}

func (f Failure) String() string {
	switch f.Criterion {
	case "achieved":
		return fmt.Sprintf("achieved %s of the offered (limit %s)", Percent(f.Value), Percent(f.Limit))
	case "drops":
		return fmt.Sprintf("drops %s of the offered (limit %s)", Percent(f.Value), Percent(f.Limit))
	}
	if text := notCarried[f.Criterion]; text != "" {
		return text
	}
	if f.Value == 0 {
		return "nothing was answered"
	}
	return fmt.Sprintf("p99/p50 %s (limit %s)", short(f.Value, 2), short(f.Limit, 2))
}

// Percent writes a share, with two digits behind the point below 10 %.
func Percent(share float64) string {
	if share < 0.1 {
		return short(100*share, 2) + " %"
	}
	return short(100*share, 1) + " %"
}

func short(v float64, decimals int) string {
	s := strconv.FormatFloat(v, 'f', decimals, 64)
	return strings.TrimSuffix(strings.TrimRight(s, "0"), ".")
}

// Judge one rate. There is at least one run.
func Judge(rate int64, rows []ladder.Row, l Limits) Point {
	p := Point{Rate: rate, Runs: len(rows), Rows: rows, Failures: []Failure{}}
	p.Achieved = results.Median(p.Values(func(r ladder.Row) float64 { return r.Achieved }))
	p.DropShare = results.Median(p.Values(ladder.Row.DropShare))
	p.P50US, p.P99US, p.Bounds = p.percentile(50), p.percentile(99), swept.Bounds(rows...)
	p.AchievedShare = p.Achieved / float64(rate)
	if p.P50US > 0 {
		p.Ratio = p.P99US / p.P50US
	}
	if p.behind(l) {
		p.Failures = append(p.Failures, Failure{"achieved", p.AchievedShare, l.Achieved})
	}
	if p.DropShare >= l.Drops {
		p.Failures = append(p.Failures, Failure{"drops", p.DropShare, l.Drops})
	}
	ratio := l.Ratio
	if p.P50US > 0 {
		ratio *= max(1, l.TailUS/p.P50US)
	}
	windowOption := cmp.Or(l.WindowOption, "MEASURE")
	// Who has an SLO needs no other measure of the tail.
	p.SLO = ladder.JudgeRepeats(rows)
	if p.SLO != nil {
		p.judgeSLO(windowOption)
	} else if p.P99US == 0 && p.Achieved > 0 {
		burst, _ := strconv.Atoi(rows[0].Settings["burst"])
		window := record.WindowFor(record.RequestsFor(99), float64(rate), rows[0].Settings["arrival"] != "poisson" && burst <= 1, burst)
		p.Undecided = fmt.Sprintf("too few requests for p99; use %s=%.0fs or more", windowOption, window.Seconds())
	} else if p.Ratio > ratio || p.Ratio == 0 {
		p.Failures = append(p.Failures, Failure{"ratio", p.Ratio, ratio})
	}
	runs := map[string]int{}
	for _, r := range rows {
		for _, code := range r.Invalid() {
			if runs[code]++; runs[code] == 1 && !record.ByLoad(code) && code != "undecided" {
				p.Distrust = append(p.Distrust, code)
			}
		}
	}
	runs["backlog"] += runs[record.OwnBacklog]
	for _, code := range slices.Sorted(maps.Keys(notCarried)) {
		if share := float64(runs[code]) / float64(len(rows)); share > 0.5 {
			p.Failures = append(p.Failures, Failure{code, share, 0.5})
		}
	}
	if len(p.Failures) > 0 {
		p.Undecided = ""
	}
	return p
}

// judgeSLO lets an unproven miss end the zone like a proven one, because the rate is not known to be good.
func (p *Point) judgeSLO(windowOption string) {
	switch o := p.SLO; {
	case o.Result == record.WordMissed:
		p.Failures = append(p.Failures, Failure{"slo", float64(o.Missed) / float64(o.Runs), 0.5})
	case o.MostMet():
	case o.Unproven > 0:
		p.Failures = append(p.Failures, Failure{sloUnproven, float64(o.Missed+o.Unproven) / float64(o.Runs), 0.5})
	default:
		p.Undecided = "too few requests for the SLO; the verdict of its runs names the " + windowOption + " to use"
	}
}

// Unproven reports whether the rate does not meet its SLO, although its runs prove no miss.
func (p Point) Unproven() bool {
	return slices.ContainsFunc(p.Failures, func(f Failure) bool { return f.Criterion == sloUnproven })
}

// Invalid reports whether the rate's medians depend on an INVALID run. That is so from half of the
// runs, because the median of an even number lies between two.
func (p Point) Invalid() bool {
	return len(p.Rows) > 0 && 2*len(results.Where(p.Rows, func(r ladder.Row) bool { return r.Invalid() != nil })) >= len(p.Rows)
}

// hidesBacklog reports whether the ratio has recovered from that of a lower rate, whose tail had detached
// by the usual limit, only because the median grew faster than the load. A loose limit would otherwise
// extend the zone into overload.
func (p Point) hidesBacklog(lower Point, l Limits) bool {
	detached := lower.P99US > DefaultLimits().Ratio*max(lower.P50US, l.TailUS)
	return p.SLO == nil && l.Ratio > DefaultLimits().Ratio && detached && p.Ratio < lower.Ratio && p.P50US/lower.P50US > float64(p.Rate)/float64(lower.Rate)
}

// behind reports whether the throughput falls short of the rate. Poisson arrivals offer fewer requests by
// chance, so a shortfall within four standard deviations counts only if the verdicts of the runs confirm it.
func (p Point) behind(l Limits) bool {
	first, chance := p.Rows[0], 0.0
	overloaded := results.Where(p.Rows, func(r ladder.Row) bool { return slices.ContainsFunc(r.Invalid(), record.ByLoad) })
	if first.Settings["arrival"] == "poisson" && first.Verdict != "" && 2*len(overloaded) < len(p.Rows) {
		burst, _ := strconv.Atoi(first.Settings["burst"])
		chance = 4 * math.Sqrt(float64(max(1, burst))/(float64(p.Rate)*first.MeasureS))
	}
	return p.AchievedShare < l.Achieved-chance
}

// percentile is the median over the runs, or 0 if any of them withholds it.
func (p Point) percentile(rank float64) float64 { return swept.Latency(rank, p.Rows...).Median() }

// Baseline returns the lowest rate that has a p99, for Against; the zero Point if none has.
func Baseline(rungs []ladder.Rung, l Limits) Point {
	for _, r := range rungs {
		if p := Judge(r.Rate, r.Rows, l); p.P99US > 0 {
			return p
		}
	}
	return Point{}
}

// Values that are known of a figure of the runs, ascending.
func (p Point) Values(of func(ladder.Row) float64) []float64 {
	var values []float64
	for _, r := range p.Rows {
		if v := of(r); !math.IsNaN(v) {
			values = append(values, v)
		}
	}
	slices.Sort(values)
	return values
}

// Passes says whether all criteria are met.
func (p Point) Passes() bool { return len(p.Failures) == 0 && p.Undecided == "" }

// Objective is the point's result in the form of an SLO's.
func (p Point) Objective() record.Objective {
	return record.Objective{Met: p.Passes(), Undecided: p.Undecided != ""}
}

// Why the point does not pass, in words.
func (p Point) Why() string {
	if p.Undecided != "" {
		return record.NotDecided + ": " + p.Undecided
	}
	return listing.Join(p.Failures, ", ")
}

// Zone is the judgement of one ladder.
type Zone struct {
	File    string `json:"file"`
	Product string `json:"product"`
	// Edge of the comfort zone in requests a second; nil when the lowest rate
	// fails, or no rate is decided.
	Edge *int64 `json:"edge"`
	// LowerBound: the ladder never left the zone, the edge is at least this.
	LowerBound bool `json:"lower_bound"`
	// AtEdge has the figures there.
	AtEdge *Point `json:"at_edge"`
	// Floor is where p50 is lowest: in the zone, or anywhere when there is none.
	Floor *Point `json:"floor"`
	Knee  Knee   `json:"knee"`
	// MaxSustained is where most was achieved.
	MaxSustained Point `json:"max_sustained"`
	// FirstFailing is the lowest rate above the edge; nil with LowerBound, or if no rate is decided.
	FirstFailing *Point `json:"first_failing"`
	// Points of the whole ladder by ascending rate.
	Points []Point `json:"points"`
	// Cold is set if a run was measured before its JIT compilers had settled.
	Cold bool `json:"cold,omitempty"`
	// Settings of all runs.
	Settings record.Identity `json:"settings"`
	Limits   Limits          `json:"limits"`
}

// Sides returns the runs up to the edge, those at the first failing rate, and why that rate fails.
func (z Zone) Sides() (good, bad []ladder.Row, why string) {
	for _, p := range z.Points {
		if z.AtEdge != nil && p.Rate <= z.AtEdge.Rate {
			good = append(good, p.Rows...)
		}
	}
	if z.FirstFailing != nil {
		bad, why = z.FirstFailing.Rows, z.FirstFailing.Why()
	}
	return good, bad, why
}

// Knee has the rate at which each signal appears, nil for one that does not.
type Knee struct {
	// Rate is the lowest of the three.
	Rate       *int64 `json:"rate"`
	P50        *int64 `json:"p50"`
	Tail       *int64 `json:"tail"`
	Throughput *int64 `json:"throughput"`
}

// Of judges a ladder. One with a closed run, or with a single rate, is an
// InputError.
func Of(lad ladder.Ladder, l Limits) (Zone, error) {
	for _, r := range lad.Rows {
		if r.Mode != record.OpenLoop {
			return Zone{}, &ladder.InputError{File: r.File, Line: r.Line, Text: "a closed-loop run has no offered rate: a zone needs MODE=open"}
		}
	}
	if r := lad.Rows[0]; !slices.ContainsFunc(lad.Rows, func(other ladder.Row) bool { return other.Offered != r.Offered }) {
		return Zone{}, &ladder.InputError{File: r.File, Line: r.Line, Text: fmt.Sprintf("a sweep with one rate, %s: a zone needs at least two", ladder.FormatRate(r.Offered))}
	}
	return OfOpen(lad, l), nil
}

// SaturatedClient is a reason in Point.Distrust.
const SaturatedClient = "saturated client: the product may sustain more"

// OfOpen judges a ladder that has only open loops, and at least one.
func OfOpen(lad ladder.Ladder, l Limits) Zone {
	rungs := lad.Rungs()
	l = l.Against(Baseline(rungs, l))
	z := Zone{File: lad.Name, Product: lad.Product, Limits: l, Settings: lad.Rows[0].Settings}
	for _, r := range rungs {
		z.Points = append(z.Points, Judge(r.Rate, r.Rows, l))
	}
	z.judge()
	if p := z.FirstFailing; p != nil && slices.ContainsFunc(p.Rows, clientBusy) {
		p.Distrust = append(p.Distrust, SaturatedClient)
	}
	z.Cold = slices.ContainsFunc(lad.Rows, ladder.Row.Cold)
	return z
}

// clientBusy reports whether an INVALID run's record, if it is there, shows a saturated client.
func clientBusy(row ladder.Row) bool {
	run, err := record.Read(row.RecordPath())
	return err == nil && !run.Verdict.Valid && limit.ClientBusy(run)
}

// Undecided reports whether the zone has no edge only because the rates below the first
// failing one had too few requests.
func (z Zone) Undecided() bool { return z.Edge == nil && z.Points[0].Undecided != "" }

// MetAboveFailure returns the lowest rate that met the SLO although the zone has no edge, or nil.
// The failure of a lower rate then does not show that no rate meets the SLO.
func (z Zone) MetAboveFailure() *Point {
	i := slices.IndexFunc(z.Points, func(p Point) bool { return p.SLO != nil && p.Passes() })
	if i < 0 || z.Edge != nil || z.FirstFailing == nil {
		return nil
	}
	return &z.Points[i]
}

// InvalidEdge reports whether the edge rests on INVALID runs.
func (z Zone) InvalidEdge() bool { return z.AtEdge != nil && z.AtEdge.Invalid() }

func (z *Zone) judge() {
	edge, failing := -1, -1
	for i := range z.Points {
		p := &z.Points[i]
		if p.Undecided != "" {
			continue
		}
		if edge >= 0 && p.P99US > 0 && p.P99US <= z.Points[edge].P99US { // its ratio has grown only because p50 fell
			p.Failures = slices.DeleteFunc(p.Failures, func(f Failure) bool { return f.Criterion == "ratio" })
		}
		if edge >= 0 && p.Passes() && p.hidesBacklog(z.Points[edge], z.Limits) {
			p.Failures = append(p.Failures, Failure{medianRose, p.P50US / z.Points[edge].P50US, float64(p.Rate) / float64(z.Points[edge].Rate)})
		}
		last := i == len(z.Points)-1
		p.Noise = !p.Passes() && p.Runs == 1 && i > 0 && !last && z.Points[i-1].Passes() && z.Points[i+1].Passes()
		if !p.Passes() && !p.Noise {
			failing = i
			break
		}
		if p.Passes() {
			edge = i
		}
	}
	for i := range z.Points {
		p := &z.Points[i]
		p.InZone, p.Beyond = i <= edge, failing >= 0 && i > failing
		if p.Achieved > z.MaxSustained.Achieved || i == 0 {
			z.MaxSustained = *p
		}
		if (i <= edge || edge < 0) && p.P50US > 0 && (z.Floor == nil || p.P50US < z.Floor.P50US) {
			z.Floor = p
		}
	}
	if edge >= 0 {
		z.AtEdge = &z.Points[edge]
		z.Edge = &z.AtEdge.Rate
	}
	if failing < 0 {
		z.LowerBound = edge >= 0
		return
	}
	z.FirstFailing = &z.Points[failing]
	z.Knee = knee(z.Points, edge, z.Limits)
}

// knee looks above the edge, which is not the last point; -1 is none.
func knee(points []Point, edge int, l Limits) Knee {
	var k Knee
	above := points[edge+1:]
	if edge >= 0 {
		from := points[edge]
		grown := func(of func(Point) float64) *int64 {
			for i := range above {
				if of(from) > 0 && of(above[i])/of(from) > float64(above[i].Rate)/float64(from.Rate) {
					return &above[i].Rate
				}
			}
			return nil
		}
		k.P50 = grown(func(p Point) float64 { return p.P50US })
		k.Tail = grown(func(p Point) float64 { return p.P99US })
	}
	for i := len(above) - 1; i >= 0 && above[i].behind(l); i-- {
		k.Throughput = &above[i].Rate
	}
	for _, r := range []*int64{k.P50, k.Tail, k.Throughput} {
		if r != nil && (k.Rate == nil || *r < *k.Rate) {
			k.Rate = r
		}
	}
	return k
}
