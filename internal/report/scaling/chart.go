package scaling

import (
	"fmt"
	"math"

	"raftrig/internal/report/chart"
	"raftrig/internal/results"
)

// charted are the figures of a command's chart.
var charted = []Figure{IdleCPU, memory, packets, p99, writeP99, readP99, cpu, syncs, Throughput, LongestOutage, RestartAll}

// Chart draws figures against the number of groups, or with none the usual ones.
func (s Set) Chart(subtitle string, shown ...Figure) chart.Chart {
	if shown == nil {
		shown = charted
	}
	counts := results.Map(s.counts(), func(groups int) float64 { return float64(groups) })
	c := chart.Chart{
		Title: "Many Raft groups per node", Subtitle: subtitle, Desc: s.Answer(),
		X: chart.Axis{Scale: chart.Around(counts), Marks: counts, Title: "Raft groups (log)", Format: whole},
	}
	for _, f := range shown {
		if len(s.samples(f)) == 0 {
			continue
		}
		p := chart.Panel{Title: f.title + " (log)", Height: 150, Format: f.format}
		for i, line := range chart.Lines(s.products()) {
			p.Curves = append(p.Curves, s.of(s.products()[i]).curve(f, line))
		}
		c.Panels = append(c.Panels, p)
	}
	if len(results.Where(s, func(c Cell) bool { return c.Class == ByAdapter })) > 0 {
		c.Caption = []string{"Dashed lines are libraries whose groups are run by raftrig's code."}
	}
	return c
}

// ForChart returns what Chart needs, with each name passed through hide. The other texts may name a host.
func (s Set) ForChart(hide func(string) string) Set {
	return results.Map(s, func(c Cell) Cell {
		return Cell{Product: hide(c.Product), Groups: c.Groups, Class: c.Class, Figures: c.Figures}
	})
}

// curve is that of one product.
func (s Set) curve(f Figure, line chart.Curve) chart.Curve {
	if line.Name = s[0].Product; s[0].Class == ByAdapter {
		line.Look = "dashed"
	}
	for _, groups := range s.counts() {
		at := chart.Point{X: float64(groups), Y: math.NaN()}
		if v, valid := s.at(groups).value(f); v.Known() {
			at.Y, at.Low, at.High, at.Bound, at.Invalid = v.Median(), v.Low(), v.High(), v.Bound, !valid
			at.Tip = fmt.Sprintf("%s: %s", Name(s[0].Product, groups), v.Format(f.format))
		}
		line.Points = append(line.Points, at)
	}
	return line
}
