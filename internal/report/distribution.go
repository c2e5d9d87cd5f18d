package report

import (
	"html/template"
	"math"
	"slices"
	"strconv"

	"raftrig/internal/hdr"
	"raftrig/internal/render"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/record"
)

// distributions returns the chart and the table of a run's latency and its two parts. Without
// enough requests there is no chart.
func (r *run) distributions() (template.HTML, render.Table) {
	var curves []chart.Curve
	table := render.Table{{"time", "p50", "p90", "p99", "p99.9", "p99.99", "max"}}
	for _, d := range []struct {
		name, look, colour string
		of                 record.Distribution
		points             []chart.Point
	}{
		{"latency, from the scheduled time", "solid", r.Colour, r.Rec.Latency, r.latencyCurve()},
		{"service time, from the send", "dashed", r.Colour, r.Rec.Service, percentiles(r.Rec.Service)},
		{"the client's lag before the send", "fine light", "muted", r.Rec.Lag, percentiles(r.Rec.Lag)},
	} {
		if len(d.points) > 1 {
			curves = append(curves, chart.Curve{Name: d.name, Look: d.look, Colour: d.colour, Points: d.points})
		}
		row := []string{d.name}
		for _, percentile := range []float64{50, 90, 99, 99.9, 99.99, 100} {
			p, _ := d.of.Figure(percentile)
			row = append(row, typeset(p.Bound()+chart.FormatUS(p.US)))
		}
		table = append(table, row)
	}
	if curves == nil {
		return "", table
	}
	c := distributionChart(r.Product+" at "+r.LoadText()+": latency by percentile", curves)
	if r.Rec.Latency.Beyond > 0 {
		c.Caption = append(c.Caption, strconv.FormatInt(r.Rec.Latency.Beyond, 10)+" requests failed, were dropped or got no answer. They have no latency, and rank above all others.")
	}
	return c.HTML(), table
}

// latencyCurve is kept, because the run's view and the overlay both draw it.
func (r *run) latencyCurve() []chart.Point {
	r.curveOnce.Do(func() { r.curve = percentiles(r.Rec.Latency) })
	return r.curve
}

// overlay draws the distribution of each run, of which the page shows those that the reader ticks.
// It returns the numbers of the runs that have a curve.
func overlay(runs []*run) (template.HTML, map[int]bool) {
	runs = where(runs, func(x *run) bool { return x.Rec != nil && len(x.latencyCurve()) > 1 })
	if len(runs) == 0 {
		return "", nil
	}
	// One overloaded run would press all others to the bottom: its curve leaves the chart.
	top := math.Inf(1)
	if usual := where(runs, (*run).sound); len(usual) > 0 {
		top = 2 * slices.Max(results.Map(usual, func(x *run) float64 { return x.curve[len(x.curve)-1].Y }))
	}
	var curves []chart.Curve
	drawn := map[int]bool{}
	for _, x := range runs {
		c := chart.Curve{Look: "solid", Colour: x.Colour, Pick: x.Number, Points: results.Where(x.curve, func(p chart.Point) bool { return p.Y <= top })}
		if x.Apart != "" {
			c.Look = "dashed"
		}
		curves, drawn[x.Number] = append(curves, c), len(c.Points) > 0
	}
	c := distributionChart("Latency by percentile", curves)
	c.Caption = append(c.Caption, "Each curve has its run's number.")
	return c.HTML(), drawn
}

// distributionChart has nines on its X axis.
func distributionChart(title string, curves []chart.Curve) chart.Chart {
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
		Title: title, Panels: []chart.Panel{{Title: "time (log)", Height: 240, Format: chart.TickUS, Curves: curves}},
		X: chart.Axis{Scale: chart.Scale{Max: nines * 1.06}, Title: "percentile", Marks: marks, Format: func(v float64) string {
			return strconv.FormatFloat(100*(1-math.Pow(10, -v)), 'f', max(0, int(math.Ceil(v))-2), 64) + "%"
		}},
		Desc:    "Latency by percentile. The table below has the figures.",
		Caption: []string{"A curve ends where fewer than 10 requests were slower."},
	}
}

// percentiles of a distribution: X counts nines (1 is 90%, 2 is 99%), and Y is in microseconds.
// Requests without an answer rank above all others, as lower bounds. The curve ends where fewer than
// 10 requests are left. A damaged histogram has none.
func percentiles(d record.Distribution) (points []chart.Point) {
	const perNine = 20
	buckets, err := hdr.Decode(d.Histogram)
	if err != nil {
		return nil
	}
	points = make([]chart.Point, 0, 4*perNine)
	total := float64(d.Count + d.Beyond)
	end := math.Log10(total / 10)
	var seen, next float64 // requests so far, and those below the next point
	add := func(count int64, p chart.Point) {
		for seen += float64(count); seen >= next-1e-6; next = total * (1 - math.Pow(10, -float64(len(points))/perNine)) {
			if p.X = float64(len(points)) / perNine; !(p.X <= end+1e-9) {
				return
			}
			points = append(points, p)
		}
	}
	for _, b := range buckets {
		add(b.Count, chart.Point{Y: min(float64(b.To)/1e3, d.MaxUS)})
	}
	if d.Beyond > 0 {
		add(d.Beyond, chart.Point{Y: d.BeyondUS, Bound: results.AtLeast})
	}
	return points
}
