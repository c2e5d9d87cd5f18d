package size

import (
	"fmt"
	"slices"

	"raftrig/internal/analysis/sizing"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
)

// Title names the result on the report page, where choose alone would mean a search for a rate.
const Title = "Sizing"

// Chart plots the healthy cluster against the rate: each bound of the SLO, the further figures, and then the cores,
// the IOPS and any other resource that runs out first. Only needs are continued to a load that was not measured.
func (r Report) Chart() table.Chart {
	rate := table.Format{Notation: table.ExactRate}
	c := table.Chart{
		Kind: table.Lines, Title: fmt.Sprintf("Latency and needs per node for %s req/s", rate.Number(float64(r.Rate))),
		Subtitle: r.Setting, Summary: r.Answer(), Caption: []string{r.Answer()},
		X: table.Axis{Title: "requests/s, at the same rate per group", Format: rate, Values: []float64{float64(r.Rate)}},
	}
	shown := []sizing.Resource{sizing.Cores, sizing.IOPS}
	for _, a := range r.Products {
		c.X.Values = append(c.X.Values, results.Map(a.Curve, func(p sizing.Point) float64 { return float64(p.Rate) })...)
		shown = append(shown, healthy(a).First)
	}
	for i, l := range r.bounds() {
		format := table.Format{Notation: table.AxisLatency}
		c.Panels = append(c.Panels, table.Panel{
			Title: percentileOf(l).Heading, Format: format, Reference: table.Reference{Value: l.UnderUS, Label: "SLO " + format.Number(l.UnderUS)},
			Series: results.Map(r.Products, func(a sizing.Answer) table.Series { return latencySeries(a, i) }),
		})
	}
	c.Panels = append(c.Panels, results.Map(r.further(), r.furtherPanel)...)
	for _, res := range resources {
		needed := slices.ContainsFunc(r.Products, func(a sizing.Answer) bool { return healthy(a).Needs[res.Resource].Value > 0 })
		if needed && slices.Contains(shown, res.Resource) {
			c.Panels = append(c.Panels, r.needPanel(res))
		}
	}
	return c
}

func healthy(a sizing.Answer) sizing.State {
	if len(a.States) == 0 {
		return sizing.State{}
	}
	return a.States[0]
}

// latencySeries shows a latency that the host may have caused as an upper bound. It ends before a load that
// overwhelmed the host, which would look like the product's knee.
func latencySeries(a sizing.Answer, bound int) table.Series {
	s := table.Series{Name: a.Product, Product: a.Product}
	for _, p := range a.Curve {
		if bound >= len(p.Latency) || p.Latency[bound].US == 0 {
			continue
		}
		l := p.Latency[bound]
		v := latencyOf(l)
		if l.Finding == sizing.HostBusy {
			if p.Usage == nil && s.Points != nil {
				break
			}
			v.Bound, v.Invalid = results.AtMost, l.Bound == results.AtLeast
		}
		s.Points = append(s.Points, table.Point{X: float64(p.Rate), Value: v, Tip: append(table.Plain(a.Product+": "), latencyCell(l)...)})
	}
	return s
}

// furtherPanel has only the loads that the hosts have carried, because any other would look like the product's knee.
func (r Report) furtherPanel(f table.Figure) table.Panel {
	p := table.Panel{Title: f.Heading, Format: f.Format}
	for _, a := range r.Products {
		s := table.Series{Name: a.Product, Product: a.Product}
		for _, at := range a.Curve {
			if v := at.Further.Of(f); v.Known() && at.Usage != nil {
				s.Points = append(s.Points, table.Point{X: float64(at.Rate), Value: v, Tip: table.Cell{table.Text(a.Product + ": "), v}})
			}
		}
		p.Series = append(p.Series, s)
	}
	return p
}

func (r Report) needPanel(res resource) table.Panel {
	p := table.Panel{Title: res.Heading + " per node", Format: res.Format}
	for _, a := range r.Products {
		s := table.Series{Name: a.Product, Product: a.Product}
		for _, at := range a.Curve {
			if used := res.Positive(at.Usage[res.Resource]); used.Known() {
				s.Points = append(s.Points, table.Point{X: float64(at.Rate), Value: used, Tip: table.Cell{table.Text(a.Product + ": "), used}.Then(res.unit)})
			}
		}
		if need := res.need(healthy(a)); need.Estimate && need.Median() > 0 {
			tip := append(table.Plain(a.Product+": estimate "), withRange(need)...).Then(res.unit)
			need.Invalid = false // a cross would hide that the point is an estimate
			s.Points = append(s.Points, table.Point{X: float64(r.Rate), Value: need, Tip: tip})
		}
		if limit := healthy(a).Needs[res.Resource].Limit; limit > 0 {
			p.Reference = table.Reference{Value: limit, Label: "limit " + res.Format.Number(limit)}
		}
		p.Series = append(p.Series, s)
	}
	return p
}
