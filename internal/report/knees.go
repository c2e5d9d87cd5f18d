package report

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/swept"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/text/plural"
	"raftrig/sweep/ladder"
)

// KneesSVG draws p50 above p99 against the rate, as an SVG file with a caption. Each sweep has one
// line per panel, and a dotted one at its knee.
func KneesSVG(title string, caption []string, sweeps []zone.Zone) []byte {
	c := chart.Chart{Title: title, Caption: caption, X: chart.Axis{Title: "offered rate, requests/s (log)", Format: chart.FormatRate}}
	var rates []float64
	var names []string
	for _, rank := range []float64{50, 99} {
		p := chart.Panel{Title: fmt.Sprintf("p%.0f (log)", rank), Height: 190, Format: chart.TickUS}
		var all []chart.Point
		for _, z := range sweeps {
			line := lineToKnee(z, rank)
			if c.Panels != nil {
				line.Name = "" // the upper panel has the legend
			} else {
				names = append(names, line.Name)
			}
			p.Curves, all = append(p.Curves, line), append(all, line.Points...)
		}
		p.Y = chart.Around(results.Map(all, func(p chart.Point) float64 { return p.Y }))
		for i, z := range sweeps {
			if knee := z.Knee.Rate; knee != nil {
				ends := []chart.Point{{X: float64(*knee), Y: p.Y.Min}, {X: float64(*knee), Y: p.Y.Max}}
				p.Curves = append(p.Curves, chart.Curve{Look: "limit", Colour: p.Curves[i].Colour, Points: ends})
				rates = append(rates, float64(*knee))
			}
		}
		c.Panels, rates = append(c.Panels, p), append(rates, results.Map(all, func(p chart.Point) float64 { return p.X })...)
	}
	c.X.Scale, c.Desc = chart.Around(rates), "p50 and p99 against the offered rate. "+strings.Join(names, "; ")+"."
	return c.File()
}

// lineToKnee has the median and the range of each rate's VALID runs, and is hollow outside the
// comfort zone. A rate has no point unless most of its runs are VALID, because the few that escaped
// an overload would understate it.
func lineToKnee(z zone.Zone, rank float64) chart.Curve {
	line := chart.Curve{Name: z.Product + ": no knee", Look: "solid"}
	line.Colour, line.Marker = chart.Look(z.Product)
	for _, p := range z.Points {
		rows := slices.DeleteFunc(slices.Clone(p.Rows), func(r ladder.Row) bool { return len(r.Invalid()) > 0 })
		if v := swept.Latency(rank, rows...); v.Known() && 2*len(rows) > len(p.Rows) {
			tip := fmt.Sprintf("%s at %s/s: p%.0f %s, %s", z.Product, ladder.FormatRate(p.Rate), rank, v.Format(chart.FormatUS), plural.Count(len(rows), "run"))
			line.Points = append(line.Points, chart.Point{X: float64(p.Rate), Y: v.Median(), Low: v.Low(), High: v.High(), Hollow: !p.InZone, Tip: tip})
		}
		if knee := z.Knee.Rate; knee != nil && p.Rate == *knee {
			line.Name = fmt.Sprintf("%s: knee at %s/s", z.Product, ladder.FormatRate(*knee))
			break
		}
	}
	return line
}
