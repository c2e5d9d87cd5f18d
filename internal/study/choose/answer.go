package choose

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/sweep/ladder"
)

// Answer implements [study.Answerer]. It has the products in the order of the tables.
func (c *Strategy) Answer() string {
	if !c.measures(figures.PartRate) {
		return ""
	}
	var rates []string
	for _, class := range c.tables() {
		for _, p := range class {
			switch r := p.Confirmed; {
			case p.Broken != "":
				rates = append(rates, p.Product+" has a safety violation")
			case r == nil:
				rates = append(rates, p.Product+" has no confirmed rate")
			default:
				rates = append(rates, fmt.Sprintf("%s sustains %s req/s", p.Product, results.AtLeast.If(r.AtLeast != "").Mark(ladder.FormatRate(r.Rate))))
			}
		}
	}
	return fmt.Sprintf("At %s, %s.", c.SLO, strings.Join(rates, ", "))
}

var _ study.Charter = (*Strategy)(nil)

// Charts implements [study.Charter]. It has the confirmed rates, which the page draws above the runs of the search.
func (c *Strategy) Charts() []table.Chart {
	if c.Figures != "" { // most of its runs are no part of the search
		return nil
	}
	rates := map[string]table.Value{}
	for _, p := range c.products {
		if p.Confirmed != nil && p.Broken == "" {
			rates[p.Product] = p.confirmedRate()
		}
	}
	return RateCharts(rates)
}

// RateCharts returns the chart of some products' confirmed rates, or none without any.
func RateCharts(rates map[string]table.Value) []table.Chart {
	if len(rates) == 0 {
		return nil
	}
	series := results.Map(slices.Sorted(maps.Keys(rates)), func(product string) table.Series {
		return table.Series{Name: product, Product: product, Points: []table.Point{{Value: rates[product]}}}
	})
	return []table.Chart{{Kind: table.RateSearch, Panels: []table.Panel{{Series: series}}}}
}
