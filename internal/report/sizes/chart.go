package sizes

import (
	"fmt"
	"slices"

	"raftrig/internal/analysis/sizing"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
)

const panelHeight = 150

// ForChart returns what Chart needs, with each text passed through hide.
func (r Report) ForChart(hide func(string) string) Report {
	r.Setting, r.Products = hide(r.Setting), slices.Clone(r.Products)
	for i := range r.Products {
		r.Products[i].Product = hide(r.Products[i].Product)
	}
	return r
}

// Chart draws the healthy cluster against the rate: each bound of the SLO, and then the cores, the IOPS and any
// other resource that runs out first. Only needs are continued to a load that was not measured.
func (r Report) Chart() chart.Chart {
	rates, shown := []float64{float64(r.Rate)}, []sizing.Resource{sizing.Cores, sizing.IOPS}
	var estimated bool
	for _, a := range r.Products {
		rates = append(rates, results.Map(a.Curve, func(p sizing.Point) float64 { return float64(p.Rate) })...)
		shown, estimated = append(shown, healthy(a).First), estimated || healthy(a).Basis == sizing.Estimated
	}
	c := chart.Chart{
		Title: fmt.Sprintf("Latency and needs per node for %s req/s", chart.FormatRate(float64(r.Rate))), Subtitle: r.Setting, Desc: r.Answer(),
		X:       chart.Axis{Scale: chart.Around(rates), Title: "requests/s, at the same rate per group (log)", Format: chart.FormatRate},
		Caption: []string{r.Answer()},
	}
	for i, l := range r.bounds() {
		p := chart.Panel{Title: boundName(l) + " (log)", Height: panelHeight, Format: chart.TickUS, Rules: []chart.Rule{{Y: l.UnderUS, Label: "SLO " + chart.TickUS(l.UnderUS)}}}
		p.Curves = r.curves(func(a sizing.Answer, line chart.Curve) []chart.Curve { return latencyCurve(a, line, i) })
		c.Panels = append(c.Panels, p)
	}
	for _, col := range columns {
		if slices.Contains(shown, col.Resource) && slices.ContainsFunc(r.Products, func(a sizing.Answer) bool { return healthy(a).Needs[col.Resource].Value > 0 }) {
			c.Panels = append(c.Panels, r.needPanel(col))
		}
	}
	if estimated {
		c.Key = []chart.Curve{{Name: "estimate, with its range", Look: "dashed", Colour: "muted", Marker: 1, Hollow: true}}
	}
	return c
}

func healthy(a sizing.Answer) sizing.State {
	if len(a.States) == 0 {
		return sizing.State{}
	}
	return a.States[0]
}

// curves gives each product its look.
func (r Report) curves(of func(sizing.Answer, chart.Curve) []chart.Curve) (all []chart.Curve) {
	for i, line := range chart.Lines(results.Map(r.Products, func(a sizing.Answer) string { return a.Product })) {
		line.Name = r.Products[i].Product
		all = append(all, of(r.Products[i], line)...)
	}
	return all
}

// latencyCurve shows a latency that the host may have caused as an upper bound. It ends before a load that
// overwhelmed the host, which would look like the product's knee.
func latencyCurve(a sizing.Answer, line chart.Curve, bound int) []chart.Curve {
	for _, p := range a.Curve {
		if bound >= len(p.Latency) || p.Latency[bound].US == 0 {
			continue
		}
		l := p.Latency[bound]
		at := chart.Point{X: float64(p.Rate), Y: l.US, Bound: l.Bound, Invalid: l.Finding == sizing.Invalid, Tip: a.Product + ": " + latencyText(l)}
		if l.Finding == sizing.HostBusy && p.Usage == nil && line.Points != nil {
			break
		} else if l.Finding == sizing.HostBusy {
			at.Bound, at.Invalid = results.AtMost, l.Bound == results.AtLeast
		}
		line.Points = append(line.Points, at)
	}
	return []chart.Curve{line}
}

func (r Report) needPanel(col column) chart.Panel {
	p := chart.Panel{Title: col.header() + " per node (log)", Height: panelHeight, Format: col.format}
	p.Curves = r.curves(func(a sizing.Answer, line chart.Curve) []chart.Curve {
		for _, at := range a.Curve {
			if amount := at.Usage[col.Resource]; amount > 0 {
				line.Points = append(line.Points, chart.Point{X: float64(at.Rate), Y: amount, Tip: a.Product + ": " + col.format(amount) + col.unit})
			}
		}
		need := healthy(a).Needs[col.Resource]
		if need.Limit > 0 {
			p.Rules = []chart.Rule{{Y: need.Limit, Label: "limit " + col.format(need.Limit)}}
		}
		if healthy(a).Basis != sizing.Estimated || need.Value == 0 || len(line.Points) == 0 {
			return []chart.Curve{line}
		}
		onward := line
		onward.Name, onward.Look, onward.Points = "", "dashed", []chart.Point{line.Points[len(line.Points)-1], {
			X: float64(r.Rate), Y: need.Value, Low: need.Low, High: need.High, Hollow: true, Tip: a.Product + ": estimate " + col.need(healthy(a)) + col.unit,
		}}
		return []chart.Curve{line, onward}
	})
	return p
}
