package report

import (
	"cmp"
	"fmt"
	"html/template"
	"math"
	"slices"
	"strconv"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/internal/analysis/swept"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/text/plural"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// latencyChart has p50 and p99 over the rate.
func (g *group) latencyChart() chart.Chart {
	p := chart.Panel{Title: "latency (log)", Height: 290, Format: chart.TickUS, Y: g.latencies, Curves: []chart.Curve{
		{Name: "p50", Look: "solid", Colour: "muted"}, {Name: "p99", Look: "dashed", Colour: "muted"},
	}}
	hollow := false
	before := map[string]int{}
	var callouts []string
	for _, s := range g.series {
		// Several series of a product have its colour, and each a marker.
		marker := 1 + (s.marker-1+before[s.Product])%chart.Markers
		before[s.Product]++
		median, tail := s.curves(marker, marker)
		median.Name = s.Label
		hollow = hollow || slices.ContainsFunc(median.Points, func(p chart.Point) bool { return p.Hollow })
		p.Curves = append(p.Curves, median, tail)
		if lines := s.callouts(); lines != nil {
			lines[0] = s.Label + ": " + lines[0]
			callouts = append(callouts, lines...)
		}
	}
	if hollow {
		p.Curves = append(p.Curves, chart.Curve{Name: "overloaded", Colour: "muted", Marker: 1, Hollow: true})
	}
	return chart.Chart{
		Title: g.Title, Panels: []chart.Panel{p}, Caption: callouts,
		X:    chart.Axis{Scale: g.rates, Title: "offered rate, requests/s (log)", Format: chart.FormatRate},
		Desc: "Latency by offered rate, medians of the runs at a rate. The list of all runs has the figures.",
	}
}

// Latency against rate.
func (g *group) Latency() template.HTML { return g.latencyChart().HTML() }

// curves returns the series' p50 and p99 by rate: medians of the runs, with their range.
func (s *series) curves(p50Marker, p99Marker int) (p50, p99 chart.Curve) {
	p50, p99 = chart.Curve{Look: "solid", Colour: s.Colour, Marker: p50Marker}, chart.Curve{Look: "dashed", Colour: s.Colour, Marker: p99Marker}
	for _, rung := range s.rungs() {
		median, tail := swept.Latency(50, rung.Rows...), swept.Latency(99, rung.Rows...)
		overloaded := slices.ContainsFunc(rung.Failures, func(f zone.Failure) bool { return f.Criterion != "ratio" && f.Criterion != "slo" })
		at := func(v results.Value) chart.Point {
			x := chart.Point{X: float64(rung.Rate), Hollow: overloaded,
				Tip: fmt.Sprintf("%s at %s/s: p50 %s, p99 %s, %s", s.Label, ladder.FormatRate(rung.Rate), median.Format(chart.FormatUS), tail.Format(chart.FormatUS), plural.Count(rung.Runs, "run"))}
			if v.Known() {
				x.Y, x.Low, x.High = v.Median(), v.Low(), v.High()
			}
			return x
		}
		p50.Points, p99.Points = append(p50.Points, at(median)), append(p99.Points, at(tail))
	}
	return p50, p99
}

// overlay has the distributions of all runs, of which the reader chooses some.
type overlay struct {
	Chart template.HTML
	Picks []pick
	// Chosen is set if the user named the runs to show.
	Chosen bool
}

type pick struct {
	*run
	On bool
}

// mostPicked are as many runs as the chart begins with.
const mostPicked = 6

// Distributions of the runs that have one. At first those are shown that most products
// have in common, in the group with most runs.
func (r *Report) Distributions() *overlay {
	o := &overlay{Chosen: slices.ContainsFunc(r.Runs, func(one *run) bool { return one.chosen })}
	var points [][]chart.Point
	shown := map[string]bool{}
	var first []*run
	for _, g := range r.Groups {
		if first = common(g.runs); len(first) > 0 {
			if first[len(first)-1].Label == first[0].Label { // nothing to compare but its loads
				first = where(g.runs, func(r *run) bool { return r.sound() && !r.Faults() })
			}
			break
		}
	}
	for _, one := range r.Runs {
		if one.Rec == nil {
			continue
		}
		h, err := one.Rec.Latency.Decode()
		if err != nil {
			r.Notes = append(r.Notes, fmt.Sprintf("%s: %v", one.File, err))
			continue
		}
		if p := percentiles(h, one.Rec.Latency); len(p) > 1 {
			kind := one.Label + " " + one.LoadText() + " " + one.givenName()
			on := slices.Contains(first, one) && !shown[kind] && len(shown) < mostPicked
			if o.Chosen {
				on = one.chosen
			}
			if on {
				shown[kind] = true
			}
			o.Picks, points = append(o.Picks, pick{one, on}), append(points, p)
		}
	}
	if len(o.Picks) == 0 {
		return nil
	}
	// One overloaded run would press all others to the bottom: its curve leaves the chart.
	var usual []chart.Point
	for i, p := range o.Picks {
		if p.Apart == "" {
			usual = append(usual, points[i]...)
		}
	}
	top := math.Inf(1)
	if len(usual) > 0 {
		top = 2 * chart.Around(results.Map(usual, func(p chart.Point) float64 { return p.Y })).Max
	}
	var curves []chart.Curve
	for i, p := range o.Picks {
		n := slices.IndexFunc(points[i], func(p chart.Point) bool { return p.Y > top })
		if n < 0 {
			n = len(points[i])
		}
		look := "solid"
		if p.Apart != "" {
			look = "dashed"
		}
		curves = append(curves, chart.Curve{Look: look, Colour: p.Colour, Points: points[i][:n], Pick: p.Number})
	}
	o.Chart = distributionChart("latency (log)", curves).HTML()
	on := results.Where(o.Picks, func(p pick) bool { return p.On })
	o.Picks = append(on, results.Where(o.Picks, func(p pick) bool { return !p.On })...)
	return o
}

// distributionChart has nines on its axis in x.
func distributionChart(y string, curves []chart.Curve) chart.Chart {
	nines := 2.0
	for _, c := range curves {
		if n := len(c.Points); n > 0 {
			nines = max(nines, c.Points[n-1].X)
		}
	}
	marks := []float64{0, math.Log10(2)}
	for n := 1.0; n <= nines; n++ {
		marks = append(marks, n)
	}
	return chart.Chart{
		Title: "Latency by percentile", Panels: []chart.Panel{{Title: y, Height: 270, Format: chart.TickUS, Curves: curves}},
		X: chart.Axis{Scale: chart.Scale{Max: nines * 1.04}, Title: "percentile", Marks: marks, Format: func(v float64) string {
			return strconv.FormatFloat(100*(1-math.Pow(10, -v)), 'f', max(0, int(math.Ceil(v))-2), 64) + " %"
		}},
		Desc: "Latency by percentile. The table below has the figures.",
	}
}

// percentiles of a distribution: x counts nines (1 is 90 %, 2 is 99 %), y is in
// microseconds. Requests without an answer rank above all others, with the least that they
// took. The curve ends where fewer than 10 requests are left.
func percentiles(h *hdrhistogram.Histogram, d record.Distribution) []chart.Point {
	const perNine = 20
	total := float64(h.TotalCount() + d.Beyond)
	end := math.Log10(total / 10)
	var points []chart.Point
	var seen int64
	for _, bar := range append(h.Distribution(), hdrhistogram.Bar{To: int64(d.BeyondUS * 1e3), Count: d.Beyond}) {
		if bar.Count <= 0 {
			continue
		}
		seen += bar.Count
		us := float64(bar.To) / 1e3
		if seen <= h.TotalCount() {
			us = min(us, d.MaxUS)
		}
		covered := end
		if left := total - float64(seen); left > 0 {
			covered = min(end, math.Log10(total/left))
		}
		for x := float64(len(points)) / perNine; x <= covered+1e-9; x = float64(len(points)) / perNine {
			points = append(points, chart.Point{X: x, Y: us})
		}
	}
	return points
}

// common are the sound runs of the load that most kinds of run in a group have in common,
// the newest of each first.
func common(runs []*run) []*run {
	loads := rank.GroupBy(where(runs, func(r *run) bool { return r.sound() && !r.Faults() }), (*run).LoadText)
	if loads == nil {
		return nil
	}
	kinds := func(runs []*run) int {
		return len(rank.GroupBy(runs, func(r *run) string { return r.Label + r.Settings["durable"] }))
	}
	return slices.MinFunc(loads, func(a, b []*run) int {
		return cmp.Or(cmp.Compare(kinds(b), kinds(a)), cmp.Compare(len(b), len(a)), cmp.Compare(a[0].LoadText(), b[0].LoadText()))
	})
}
