package groups

import (
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/table"
)

// Chart plots figures against the number of groups. If none are named, it plots all that have a title.
func (s Set) Chart(subtitle string, shown ...Figure) table.Chart {
	if shown == nil {
		shown = results.Where(s.figures(), func(f Figure) bool { return f.title != "" })
	}
	c := table.Chart{
		Kind: table.Lines, Title: "Many Raft groups per node", Subtitle: subtitle, Summary: s.Answer(),
		X: table.Axis{Title: "Raft groups", Values: results.Map(s.groupCounts(), func(groups int) float64 { return float64(groups) }), MarkValues: true},
	}
	for _, f := range shown {
		if len(s.samples(f)) > 0 {
			series := results.Map(s.products(), func(product string) table.Series { return s.of(product).series(f) })
			c.Panels = append(c.Panels, table.Panel{Title: f.title, Format: f.Format, Series: series})
		}
	}
	if slices.ContainsFunc(s, func(c Cell) bool { return c.Class == ByAdapter }) {
		c.Caption = []string{"Dashed lines are libraries whose groups are run by raftrig's code."}
	}
	return c
}

// series is that of one product.
func (s Set) series(f Figure) table.Series {
	product := s[0].Product
	return table.Series{Name: product, Product: product, Dashed: s[0].Class == ByAdapter, Points: results.Map(s.groupCounts(), func(groups int) table.Point {
		v := s.at(groups).value(f)
		return table.Point{X: float64(groups), Value: v, Tip: table.Cell{table.Text(Name(product, groups) + ": "), inWords(v)}}
	})}
}
