package choose

import (
	"fmt"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/results"
	"raftrig/internal/results/saved"
	"raftrig/sweep/ladder"
)

// Answer implements [study.Answerer]. It has the products in the order of the tables.
func (c *Strategy) Answer() string {
	if !c.measures(figures.PartRate) {
		return ""
	}
	var rates []string
	for _, table := range c.tables() {
		for _, p := range table {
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

// Rates implements [study.RateFinder].
func (c *Strategy) Rates() map[string]saved.Rate {
	rates := map[string]saved.Rate{}
	for _, p := range c.products {
		if r := p.Confirmed; r != nil && p.Broken == "" {
			rates[p.Product] = saved.Rate{PerS: r.Rate, Bound: results.AtLeast.If(r.AtLeast != "")}
		}
	}
	return rates
}
