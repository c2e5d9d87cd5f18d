package faultcost

import (
	"slices"
	"strconv"

	"raftrig/internal/results"
	"raftrig/record"
)

// groupRows is the table of a cluster with several Raft groups; nil with one.
func (d *Product) groupRows() (rows [][]string) {
	for _, c := range d.Faults {
		if c.Groups == nil {
			continue
		}
		of := func(figure func(record.GroupOutages) float64) []float64 { return results.Map(c.Groups, figure) }
		led := results.Median(of(func(g record.GroupOutages) float64 { return float64(g.Led) }))
		elections := slices.Max(results.Map(c.Groups, func(g record.GroupOutages) int { return g.OtherElections }))
		rows = append(rows, []string{
			c.Fault, strconv.Itoa(int(led)),
			middle(of(func(g record.GroupOutages) float64 { return g.MedianS })),
			middle(of(func(g record.GroupOutages) float64 { return g.LongestS })),
			middle(of(func(g record.GroupOutages) float64 { return g.OthersS })),
			strconv.Itoa(elections),
		})
	}
	if rows == nil {
		return nil
	}
	return slices.Insert(rows, 0, []string{"outages by group", "groups led", "median", "longest", "longest of others", "most elections of others"})
}
