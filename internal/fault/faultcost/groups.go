package faultcost

import (
	"math"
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
			othersOutage(c.Groups),
			strconv.Itoa(elections),
		})
	}
	if rows == nil {
		return nil
	}
	return slices.Insert(rows, 0, []string{"outages by group", "groups led", "median", "longest", "longest of others", "most elections of others"})
}

// othersOutage is the range in which the median lies, because the probe only samples those groups.
func othersOutage(samples []record.GroupOutages) string {
	seen := middle(results.Map(samples, func(g record.GroupOutages) float64 { return g.OthersS }))
	bounds := results.Map(samples, func(g record.GroupOutages) float64 { return g.OthersAtMostS })
	if slices.Contains(bounds, 0) {
		return results.AtLeast.Relation() + seen
	}
	return seen + " to " + strconv.FormatFloat(math.Ceil(100*results.Median(bounds))/100, 'f', 2, 64)
}
