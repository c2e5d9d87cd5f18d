package report

import (
	"cmp"
	"fmt"
	"html/template"
	"math"
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/record"
)

// draw shows the result's own charts, or else those that suit its runs.
func (e *result) draw() {
	for _, c := range e.Charts {
		if html, drawn := chart.HTMLOf(c); drawn {
			e.Drawings = append(e.Drawings, html)
		}
	}
	if e.Drawings == nil {
		e.drawRuns()
	}
}

// confirmedRates returns those of the result's chart of a search, by subject.
func (e *result) confirmedRates() map[string]table.Value {
	rates := map[string]table.Value{}
	for _, c := range e.Charts {
		if c.Kind != table.RateSearch || len(c.Panels) == 0 {
			continue
		}
		for _, s := range c.Panels[0].Series {
			if len(s.Points) > 0 {
				rates[s.Name] = s.Points[0].Value
			}
		}
	}
	return rates
}

func (e *result) drawRuns() {
	runs := where(e.Runs, func(x *run) bool { return x.Rec != nil && !x.unfinished() })
	faulty := where(runs, func(x *run) bool { return len(x.Rec.Faults) > 0 })
	open := where(runs, func(x *run) bool { return x.Mode == record.OpenLoop && len(x.Rec.Faults) == 0 })
	closed := where(runs, func(x *run) bool { return x.Mode == record.ClosedLoop && len(x.Rec.Faults) == 0 })
	switch {
	case len(open) > 0 && (len(e.confirmedRates()) > 0 || e.Command == "choose" || e.Command == "edge"):
		e.Drawings, closed = append(e.Drawings, e.searchChart(open)), nil
	case len(open) > 0:
		highest := slices.Max(results.Map(open, func(x *run) int64 { return x.Offered }))
		e.Drawings = append(e.Drawings, e.latencyDots(where(open, func(x *run) bool { return x.Offered == highest })))
	}
	if len(closed) > 0 {
		e.Drawings = append(e.Drawings, e.throughputDots(closed))
	}
	if len(results.Distinct(closed, (*run).LoadText)) == 1 && len(open) == 0 {
		e.Drawings = append(e.Drawings, e.latencyDots(closed))
	}
	if len(faulty) > 0 {
		e.Drawings = append(e.Drawings, e.outageDots(faulty))
	}
	if len(faulty) > 0 && e.Command == "faults" {
		worst := slices.MaxFunc(faulty, func(a, b *run) int { return cmp.Compare(a.longestOutage(), b.longestOutage()) })
		e.Drawings = append(e.Drawings, timelineHTML(worst.Rec))
	}
}

func (r *run) longestOutage() float64 {
	return slices.Max(results.Map(r.Rec.Faults, func(f record.Fault) float64 { return f.OutageS }))
}

func (e *result) subject(x *run) string { return cmp.Or(e.Subjects[x.Number], x.Product) }

// bySubject keeps the alphabetical order, because a chart has no test that could rank its rows.
func (e *result) bySubject(runs []*run) [][]*run { return sortedBy(runs, e.subject) }

// dot is a run's figure in a row of dots.
func (r *run) dot(v results.Value, format func(float64) string) chart.Point {
	return chart.Point{X: v.Median(), Bound: v.Bound, Invalid: len(r.objections()) > 0, Tip: fmt.Sprintf("%s: %s, %s", r.Title(), v.Format(format), r.Verdict)}
}

// dotRow has a dot for each run that has a figure, and their range as its text.
func dotRow(label string, runs []*run, of func(*run) results.Value, format func(float64) string) chart.Row {
	row := chart.Row{Label: label, Colour: runs[0].Colour, Text: "-"}
	for _, x := range where(runs, func(x *run) bool { return of(x).Known() }) {
		row.Points = append(row.Points, x.dot(of(x), format))
	}
	row.Text = extent(row.Points, format)
	return row
}

// extent is the range of some dots, with the bounds of its ends.
func extent(dots []chart.Point, format func(float64) string) string {
	if len(dots) == 0 {
		return "-"
	}
	sorted := slices.SortedFunc(slices.Values(dots), func(a, b chart.Point) int { return cmp.Compare(a.X, b.X) })
	text := func(p chart.Point) string {
		return map[results.Bound]string{results.AtLeast: "≥", results.AtMost: "≤"}[p.Bound] + format(p.X)
	}
	if low, high := text(sorted[0]), text(sorted[len(sorted)-1]); low != high {
		return low + " to " + high
	}
	return text(sorted[0])
}

func (e *result) dots(title string, runs []*run, x chart.Axis) chart.Dots {
	return chart.Dots{Title: title, Subtitle: runs[0].Group.Title + ". Each mark is one run.", Desc: e.Answer, X: x}
}

func (e *result) latencyDots(runs []*run) template.HTML {
	c := e.dots("Latency at "+runs[0].LoadText(), runs, chart.Axis{Title: "latency (log)", Format: chart.TickUS})
	var all []float64
	for _, percentile := range []float64{50, 99} {
		for _, own := range e.bySubject(runs) {
			row := dotRow(fmt.Sprintf("p%g of %s", percentile, e.subject(own[0])), own, func(x *run) results.Value { return x.latency(percentile) }, chart.FormatUS)
			c.Rows, all = append(c.Rows, row), append(all, results.Map(row.Points, func(p chart.Point) float64 { return p.X })...)
		}
	}
	c.X.Scale = chart.Around(all)
	return c.HTML()
}

func (e *result) throughputDots(runs []*run) template.HTML {
	c := e.dots("Throughput in a closed loop", runs, chart.Axis{Title: "requests/s", Format: chart.FormatRate})
	for _, own := range e.bySubject(runs) {
		c.Rows = append(c.Rows, dotRow(e.subject(own[0]), own, func(x *run) results.Value { return results.Throughput(x.Rec) }, perSecond))
	}
	return c.HTML()
}

func (e *result) outageDots(runs []*run) template.HTML {
	seconds := func(s float64) string { return fmt.Sprintf("%.2f\u00a0s", s) }
	c := e.dots("Time without service, by fault", runs, chart.Axis{Title: "seconds", Format: func(s float64) string { return digits(s, 3) }})
	c.Subtitle = runs[0].Group.Title + ". Each mark is one fault."
	subjects := e.bySubject(runs)
	for _, own := range subjects {
		for _, x := range own {
			for _, f := range results.Where(x.Rec.Faults, func(f record.Fault) bool { return f.Err == "" }) {
				label := f.Event()
				if len(subjects) > 1 {
					label = e.subject(x) + ": " + label
				}
				i := slices.IndexFunc(c.Rows, func(row chart.Row) bool { return row.Label == label })
				if i < 0 {
					i, c.Rows = len(c.Rows), append(c.Rows, chart.Row{Label: label, Colour: x.Colour})
				}
				row := &c.Rows[i]
				row.Points = append(row.Points, x.dot(results.Value{Samples: []float64{f.OutageS}, Bound: results.AtLeast.If(f.OutageOpen)}, seconds))
				row.Text = extent(row.Points, seconds)
			}
		}
	}
	return c.HTML()
}

// searchChart has a mark for each run of a search for a rate. They are not joined, because their lengths differ.
func (e *result) searchChart(runs []*run) template.HTML {
	slo, _ := record.ParseSLO(runs[0].slo())
	percentile, p := 99.0, chart.Panel{Height: 260, Format: chart.TickUS}
	if i := slices.IndexFunc(slo, func(b record.Bound) bool { return b.Of == "" && b.Under > 0 }); i >= 0 {
		percentile, p.Rules = slo[i].Rank, []chart.Rule{{Y: float64(slo[i].Under.Microseconds()), Label: "SLO " + slo[i:i+1].String()}}
	}
	p.Title = fmt.Sprintf("p%g (log)", percentile)
	c := chart.Chart{
		Title: "The search for the highest rate", Subtitle: runs[0].Group.Title + ". Each mark is one run.", Desc: e.Answer,
		X: chart.Axis{Title: "offered rate, requests/s (log)", Format: chart.FormatRate, Scale: chart.Around(results.Map(runs, func(x *run) float64 { return float64(x.Offered) }))},
	}
	var confirmed []chart.Range
	groups := e.bySubject(runs)
	for i, line := range chart.Lines(results.Map(groups, func(own []*run) string { return own[0].Product })) {
		name := e.subject(groups[i][0])
		line.Name, line.Look = name, ""
		for _, x := range groups[i] {
			v := x.latency(percentile)
			if x.endedEarly() { // it had missed the SLO by then
				v.Bound = results.AtLeast
			}
			dot := x.dot(v, chart.FormatUS)
			dot.X, dot.Y, dot.Hollow = float64(x.Offered), cmp.Or(dot.X, math.NaN()), x.slo() != "" && !x.Rec.SLO.Met
			line.Points = append(line.Points, dot)
		}
		if rate := e.confirmedRates()[name]; rate.Known() {
			confirmed = append(confirmed, chart.Range{From: c.X.Min, To: rate.Median(), Colour: line.Colour, Marker: line.Marker, Label: name + " sustains " + rate.String() + "/s"})
		}
		p.Curves = append(p.Curves, line)
	}
	if slo != nil {
		c.Key = []chart.Curve{{Name: "did not meet the SLO", Colour: "muted", Marker: 1, Hollow: true}}
	}
	if confirmed != nil {
		c.Panels = append(c.Panels, chart.Panel{Ranges: confirmed})
	}
	c.Panels = append(c.Panels, p)
	return c.HTML()
}

func perSecond(rate float64) string { return figures.Rate(rate) + "/s" }
