package report

import (
	"fmt"
	"math"

	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/record"
)

// rampChart draws a ramp's latency against its offered rate.
func rampChart(run *record.Run) chart.Chart {
	colour, marker := chart.Look(run.Product)
	most := 1.0
	for _, b := range run.Ramp {
		most = max(most, b.Rate())
	}
	latency := func(name, look string, of func(record.RampBand) *record.Percentile) chart.Curve {
		c := chart.Curve{Name: name, Look: look, Colour: colour, Marker: marker}
		for _, b := range run.Ramp {
			at := chart.Point{X: b.Rate(), Y: math.NaN()}
			if p := of(b); p != nil {
				at.Y, at.Bound = p.US, results.AtLeast.If(p.AtLeast)
				at.Tip = fmt.Sprintf("%s/s: %s %s%s", chart.FormatRate(b.Rate()), name, p.Bound(), chart.FormatUS(p.US))
			}
			c.Points = append(c.Points, at)
		}
		return c
	}
	c := chart.Chart{
		Title: run.Product + ": latency against rate (single-run estimate)",
		Desc:  fmt.Sprintf("p50 and p99 at %d rates of a ramp.", len(run.Ramp)),
		X:     chart.Axis{Scale: chart.Scale{Max: 1.04 * most}, Title: "offered requests/s", Format: chart.FormatRate},
		Panels: []chart.Panel{{Title: "latency (log)", Height: 220, Format: chart.TickUS, Curves: []chart.Curve{
			latency("p99", "fine light", func(b record.RampBand) *record.Percentile { return b.P99 }),
			latency("p50", "fine", func(b record.RampBand) *record.Percentile { return b.P50 }),
		}}},
	}
	if _, saturated := run.Knee(); saturated > 0 {
		c.Spans = []chart.Span{{From: saturated, To: c.X.Max, Colour: "bad"}}
		c.Panels[0].Curves = append(c.Panels[0].Curves, chart.Curve{Name: "saturated", Look: "area", Colour: "bad"})
	}
	return c
}
