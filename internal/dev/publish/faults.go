package publish

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/fault/faultcost"
	"raftrig/internal/render/cell"
	"raftrig/internal/results"
)

// shownFaults are the steps of the default script that the page shows. A leader's crash has a
// table of its own, with more samples.
var shownFaults = []struct{ title, step string }{
	{"leadership transfer", "transfer"},
	{"follower killed", "kill follower for 10s"},
	{"leader paused", "pause leader for 10s"},
	{"leader partitioned", "cut leader for 8s"},
	{"all killed for 1 s", "kill nodes for 1s"},
}

// outageRows has each product's median outages, and links to its timeline.
func outageRows(products []*faultcost.Product) [][]string {
	rows := [][]string{{"outage in s"}}
	for _, f := range shownFaults {
		rows[0] = append(rows[0], f.title)
	}
	names := faultcost.SideBySide(products).Header[1:] // with VIOLATED or FAILED
	for i, p := range products {
		name := strings.Replace(names[i], p.Product, cmp.Or(figures.ShortVersion(p.Version), p.Product), 1)
		row := []string{cell.Link(name, "../figures/"+p.Product+"/faults.svg")}
		for _, f := range shownFaults {
			var v results.Value
			if j := slices.IndexFunc(p.Faults, func(c faultcost.Cost) bool { return c.Fault == f.step }); j >= 0 {
				v = results.Value{Samples: p.Faults[j].OutageS, Bound: results.AtLeast.If(p.Faults[j].Open)}
			}
			row = append(row, v.Format(func(s float64) string { return fmt.Sprintf("%.2f", s) }))
		}
		rows = append(rows, row)
	}
	return rows
}
