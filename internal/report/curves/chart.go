package curves

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/swept"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/results/table"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/plural"
	"raftrig/sweep/ladder"
)

// mostMarks is the number of rates up to which they are the marks of the axis.
const mostMarks = 16

// Chart draws latency against the offered rate. One sweep has its percentiles in one panel, above
// its shaded comfort zone. Several have a panel per percentile, below a bar for each zone.
func (s Set) Chart() chart.Chart {
	products := results.Map(s.Sweeps, func(w Sweep) string { return w.Product })
	rates := results.Map(s.rates(), func(rate int64) float64 { return float64(rate) })
	c := chart.Chart{
		Title: "Latency against the rate: " + listing.And(products), Subtitle: s.Load(), Desc: s.Answer(),
		X: chart.Axis{Scale: chart.Around(rates), Title: "offered rate, requests/s (log)", Format: chart.FormatRate},
	}
	if len(rates) <= mostMarks {
		c.X.Marks = rates
	}
	if len(s.Sweeps) == 0 {
		return c
	}
	lines := chart.Lines(products)
	if len(s.Sweeps) == 1 {
		c.Panels, c.Spans = []chart.Panel{s.together(lines[0])}, s.Sweeps[0].span(c.X.Min, lines[0].Colour)
	} else {
		c.Panels = s.apart(lines)
	}
	c.Key, c.Caption = s.key(), s.caption()
	return c
}

// together is the panel of a single sweep.
func (s Set) together(line chart.Curve) chart.Panel {
	p := chart.Panel{Title: "latency (log)", Height: 260, Format: chart.TickUS}
	latencies, _ := s.figures()
	for i, f := range latencies {
		line.Name, line.Look, line.Marker = f.Heading, []string{"solid", "dashed", "fine light"}[min(i, 2)], 1+i%chart.Markers
		p.Curves, p.Rules = append(p.Curves, s.Sweeps[0].curves(f, line)...), append(p.Rules, s.rules(f.Heading)...)
	}
	return p
}

func (w Sweep) span(from float64, colour string) []chart.Span {
	if w.good().Rate == 0 {
		return nil
	}
	return []chart.Span{{From: from, To: float64(w.good().Rate), Colour: colour, Label: "comfort zone to " + w.Highest()}}
}

// apart are the panels of several sweeps.
func (s Set) apart(lines []chart.Curve) []chart.Panel {
	zones := chart.Panel{Title: "highest good rate " + s.criterion()}
	for i, w := range s.Sweeps {
		label := w.Product + ": " + w.Highest()
		if len(results.Distinct(s.Sweeps, Sweep.class)) > 1 {
			label += ", " + w.class()
		}
		zones.Ranges = append(zones.Ranges, chart.Range{From: float64(w.Points[0].Rate), To: float64(w.good().Rate), Colour: lines[i].Colour, Marker: lines[i].Marker, Label: label})
	}
	panels := []chart.Panel{zones}
	latencies, _ := s.figures()
	for _, f := range latencies {
		p := chart.Panel{Title: f.Heading + " (log)", Height: 200, Format: chart.TickUS, Rules: s.rules(f.Heading)}
		for i, w := range s.Sweeps {
			p.Curves = append(p.Curves, w.curves(f, lines[i])...)
		}
		panels = append(panels, p)
	}
	return panels
}

// rules are the SLO's bounds of a percentile.
func (s Set) rules(percentile string) (all []chart.Rule) {
	for _, b := range s.slo() {
		if us := float64(b.Under.Microseconds()); (results.SLOPercentile{Of: b.Of, Rank: b.Rank}).String() == percentile {
			all = append(all, chart.Rule{Y: us, Label: "SLO: " + percentile + " < " + chart.TickUS(us)})
		}
	}
	return all
}

// curves returns the line through the medians of a percentile, and the INVALID runs that those do not show.
func (w Sweep) curves(latency table.Figure, line chart.Curve) []chart.Curve {
	strays := chart.Curve{Colour: line.Colour, Marker: line.Marker, Faint: true}
	for _, p := range w.Points {
		at := chart.Point{X: float64(p.Rate), Y: math.NaN()}
		if v := swept.Measure(latency, p.Rows...); v.Known() {
			at.Y, at.Low, at.High, at.Bound = v.Median(), v.Low(), v.High(), v.Bound
			at.Invalid, at.Hollow, at.Ring = p.Invalid(), !p.Passes(), p.Rate == w.good().Rate
			at.Tip = w.tip(p, latency.Heading, v.Value)
		}
		line.Points = append(line.Points, at)
		for _, row := range p.Rows {
			if v := swept.Measure(latency, row); v.Known() && row.Invalid() != nil && !p.Invalid() {
				tip := fmt.Sprintf("one run of %s at %s: %s %s, %s", w.Product, perSecond(p.Rate), latency.Heading, v.Format(chart.FormatUS), row.Verdict)
				strays.Points = append(strays.Points, chart.Point{X: at.X, Y: v.Median(), Invalid: true, Tip: tip})
			}
		}
	}
	return []chart.Curve{strays, line}
}

func (w Sweep) tip(p zone.Point, percentile string, v results.Value) string {
	runs := plural.Count(p.Runs, "run")
	if v.High() > v.Low() {
		runs += " from " + chart.FormatUS(v.Low()) + " to " + chart.FormatUS(v.High())
	}
	if n := len(results.Where(p.Rows, func(r ladder.Row) bool { return r.Invalid() != nil })); n > 0 {
		runs += fmt.Sprintf(", %d INVALID", n)
	}
	return fmt.Sprintf("%s at %s: %s %s (%s); %s", w.Product, perSecond(p.Rate), percentile, v.Format(chart.FormatUS), runs, p.Result())
}

func (s Set) key() (key []chart.Curve) {
	explain := func(c chart.Curve, is func(Sweep, zone.Point) bool) {
		if slices.ContainsFunc(s.Sweeps, func(w Sweep) bool {
			return slices.ContainsFunc(w.Points, func(p zone.Point) bool { return is(w, p) })
		}) {
			c.Colour, c.Marker = "muted", 1
			key = append(key, c)
		}
	}
	explain(chart.Curve{Name: "passes"}, func(_ Sweep, p zone.Point) bool { return p.Passes() && !p.Invalid() })
	explain(chart.Curve{Name: "highest good rate", Ring: true}, func(w Sweep, p zone.Point) bool { return p.Rate == w.good().Rate })
	explain(chart.Curve{Name: "does not pass", Hollow: true}, func(_ Sweep, p zone.Point) bool { return !p.Passes() && !p.Invalid() })
	return key
}

// caption says how the runs were made, so that a copy of the chart says it too.
func (s Set) caption() []string {
	method := s.method()
	if slices.ContainsFunc(s.Sweeps, func(w Sweep) bool { return len(w.Rows) > len(w.Points) }) {
		method += " Vertical lines are their ranges."
	}
	if s.hasUpperBound() {
		method += " An upper bound includes delays of the load generator."
	}
	recorded := results.Where(s.Sweeps, func(w Sweep) bool { return w.sample() != nil })
	commits := results.Map(recorded, func(w Sweep) string { return w.sample().Environment.Commit })
	servers := results.Map(rank.GroupBy(recorded, Sweep.class), func(class []Sweep) string {
		return listing.And(results.Map(class, Sweep.release)) + " " + class[0].through()
	})
	var warnings []string
	for _, w := range s.Sweeps {
		if len(w.Rows) < s.Planned {
			warnings = append(warnings, w.Product+": the sweep is incomplete")
		}
		warnings = append(warnings, w.warnings()...)
	}
	if !s.Started.IsZero() {
		method += " Measured " + s.Started.Format("2006-01-02") + figures.ByBuilds(commits...) + "."
	}
	if servers != nil {
		method += " Servers: " + strings.Join(servers, "; ") + "."
	}
	return append([]string{method}, warnings...)
}

func (s Set) hasUpperBound() bool {
	return slices.ContainsFunc(s.Sweeps, func(w Sweep) bool {
		return slices.ContainsFunc(w.Points, func(p zone.Point) bool { return swept.HasBound(results.AtMost, p.Rows...) })
	})
}

func (w Sweep) release() string { return cmp.Or(w.sample().Cluster.Versions[w.Product], w.Product) }
