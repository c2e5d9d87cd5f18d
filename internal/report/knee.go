package report

import (
	"fmt"
	"html/template"
	"slices"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/report/chart"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// curveWindowS is the shortest window, in seconds, from which a run with an SLO is part of
// a curve. Shorter ones come from searches, and scatter too much to be joined.
const curveWindowS = 10

// endedEarly reports whether the run stopped at the moment it missed its SLO. Its
// percentiles describe that moment, not the rate.
func (r *run) endedEarly() bool { return r.slo() != "" && r.Rec.SLO.EndedAtS > 0 }

func (r *run) onCurve() bool {
	return r.slo() == "" || !r.endedEarly() && r.Rec.Knobs.MeasureS >= curveWindowS
}

// bound returns the highest bound of the run's SLO in microseconds, or 0.
func (r *run) bound() (us float64) {
	slo, _ := record.ParseSLO(r.slo())
	for _, b := range slo {
		us = max(us, float64(b.Under.Microseconds()))
	}
	return us
}

// knee is the small chart of one series.
type knee struct {
	*series
	Chart template.HTML
}

// Knees returns a chart of p50 and p99 against rate for each series. Those of a group share
// their axes.
func (r *Report) Knees() (all []knee) {
	for _, g := range r.Groups {
		for _, s := range g.series {
			if !slices.ContainsFunc(s.runs, func(x *run) bool { return !x.endedEarly() }) {
				continue
			}
			var confirmed []*rateRow
			for _, row := range r.Rates {
				if row.Group == g && row.Label == s.Label && row.Rate > 0 {
					confirmed = append(confirmed, row)
				}
			}
			all = append(all, knee{s, s.kneeChart(g.axes, confirmed).Inline("knee", chart.Narrow)})
		}
	}
	return all
}

func (s *series) kneeChart(a axes, confirmed []*rateRow) chart.Chart {
	p50, p99 := s.curves(1, 2)
	p50.Name, p99.Name = "p50", "p99"
	p := chart.Panel{Height: 170, Format: chart.TickUS, Y: a.latencies, Curves: []chart.Curve{p50, p99}}
	short50, short99 := chart.Curve{Colour: "muted", Marker: 1, Faint: true}, chart.Curve{Colour: "muted", Marker: 2, Faint: true}
	for _, x := range s.runs {
		if !x.onCurve() && !x.endedEarly() {
			tip := fmt.Sprintf("short run at %s: p50 %s, p99 %s", x.LoadText(), x.Took(50), x.Took(99))
			short50.Points = append(short50.Points, chart.Point{X: float64(x.Offered), Y: x.P50US, Tip: tip})
			short99.Points = append(short99.Points, chart.Point{X: float64(x.Offered), Y: x.P99US, Tip: tip})
		}
	}
	p.Curves = append([]chart.Curve{short50, short99}, p.Curves...)
	for i, row := range confirmed {
		// A corner: along the SLO's highest bound, and down at the confirmed rate.
		bound, rate := row.bound(), float64(row.Rate)
		corner := chart.Curve{Look: "limit", Colour: "ink", Points: []chart.Point{{X: a.rates.Min, Y: bound}, {X: rate, Y: bound}, {X: rate, Y: a.latencies.Min}}}
		if i == 0 {
			corner.Name = fmt.Sprintf("%s at %s", ladder.FormatRate(row.Rate), row.slo())
		}
		p.Curves = append(p.Curves, corner)
	}
	return chart.Chart{
		Title: s.Name + ", " + s.client().Load(), Panels: []chart.Panel{p}, Caption: s.callouts(),
		X:    chart.Axis{Scale: a.rates, Title: "offered rate, req/s", Format: chart.FormatRate},
		Desc: "p50 and p99 latency against offered rate, on logarithmic axes. The list of all runs has the figures.",
	}
}

// callouts explains the series' first bad rate, if the user's own records have one. Only the
// runs with the build and the SLO of the newest are compared.
func (s *series) callouts() []string {
	runs := where(s.runs, func(x *run) bool { return x.onCurve() && !x.Published && x.slo() == s.slo() && x.build() == s.build() })
	if len(runs) == 0 {
		return nil
	}
	z, err := zone.Of(ladder.Ladder{Rows: rows(runs)}, s.limits)
	if err != nil || z.FirstFailing == nil {
		return nil
	}
	goodRows, badRows, why := z.Sides()
	k := explain.KneeOf(goodRows, badRows, why, func(row ladder.Row) *record.Run {
		return runs[slices.IndexFunc(runs, func(x *run) bool {
			return x.File == row.File && x.Line == row.Line && x.Started == row.Started && x.Offered == row.Offered
		})].Rec
	})
	if k.Cause == nil {
		return nil
	}
	return k.Lines(true)
}
