package faultcost

import (
	"math"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/record"
)

var (
	groupsLed       = table.Figure{Key: "groups_led", Unit: table.Count, Format: table.Format{Notation: table.RoundedDown}}
	medianOfGroups  = cost("group_median_s", table.Seconds)
	longestOfGroups = cost("group_longest_s", table.Seconds)
	othersSeen      = cost("others_longest_s", table.Seconds).In(hundredths.Marked(table.Relations))
	othersAtMost    = cost("others_at_most_s", table.Seconds).In(table.Format{Decimals: 2, Marks: table.Unmarked})
	otherElections  = cost("others_elections", table.Count).In(table.Format{Marks: table.Unmarked})
)

// groupTable is that of a cluster with several Raft groups, and empty with one.
func (d *Product) groupTable() table.Table {
	t := table.Table{Header: []string{"outages by group", "groups led", "median", "longest", "longest of others", "most elections of others"}}
	for _, c := range d.Faults {
		if c.Groups == nil {
			continue
		}
		of := func(figure func(record.GroupOutages) float64) []float64 { return results.Map(c.Groups, figure) }
		elections := slices.Max(of(func(g record.GroupOutages) float64 { return float64(g.OtherElections) }))
		t.Add([]string{c.Fault},
			table.Cell{groupsLed.Samples(of(func(g record.GroupOutages) float64 { return float64(g.Led) }))},
			c.median(medianOfGroups, of(func(g record.GroupOutages) float64 { return g.MedianS })),
			c.median(longestOfGroups, of(func(g record.GroupOutages) float64 { return g.LongestS })),
			c.othersOutage(), c.median(otherElections, []float64{elections}))
	}
	return t
}

// othersOutage is the range in which the median lies, because the probe only samples those groups.
func (c Cost) othersOutage() table.Cell {
	seen := c.value(othersSeen, results.Map(c.Groups, func(g record.GroupOutages) float64 { return g.OthersS })).Bounded(results.AtLeast)
	bounds := results.Map(c.Groups, func(g record.GroupOutages) float64 { return g.OthersAtMostS })
	if slices.Contains(bounds, 0) {
		return table.Cell{seen}
	}
	roundedUp := math.Ceil(100*results.Median(bounds)) / 100
	return table.Cell{seen.In(hundredths.Marked(table.Unmarked)), table.Text(" to "), c.value(othersAtMost, []float64{roundedUp}).Bounded(results.AtMost)}
}
