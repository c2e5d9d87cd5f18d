package faultcost

import (
	"fmt"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/table"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// Uncertainty says how far the figures of few runs can be trusted.
func (d *Product) Uncertainty() string {
	most := 0
	for _, c := range d.Faults {
		most = max(most, len(c.OutageS))
	}
	if most == 0 {
		return "no fault has figures"
	}
	return fmt.Sprintf("at most %s per fault, and outages vary by an election timeout or more, so smaller differences mean nothing; so few faults miss rare safety bugs",
		plural.Count(most, "sample"))
}

// Records returns all runs.
func (d *Product) Records() []*record.Run { return d.all }

// SoFar returns a narrow table of an unfinished plan's runs. It counts the same runs as Print.
func SoFar(runs []*record.Run) table.Table {
	d := &Product{all: runs}
	d.sum()
	head := "fault, in seconds"
	if slices.ContainsFunc(runs, proof.Violated) {
		head += " (VIOLATED)"
	} else if !slices.ContainsFunc(runs, results.CountsFaults) {
		head += " (INVALID runs)"
	}
	t := table.Table{Header: []string{head, "n", "outage", "elected", "worst", "caught up"}}
	median := func(seconds []float64) table.Cell { return table.Cell{outageTime.Samples(seconds)} }
	for _, c := range d.Faults {
		if len(c.OutageS) > 0 {
			t.Add([]string{c.Fault, fmt.Sprint(len(c.OutageS))}, median(c.OutageS), median(c.ElectedS), c.worst(), median(c.CaughtUpS))
		}
	}
	return t
}
