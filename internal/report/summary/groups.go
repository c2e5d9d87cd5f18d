package summary

import (
	"fmt"
	"math"

	"raftrig/internal/results"
	"raftrig/internal/text/display"
	"raftrig/internal/text/listing"
	"raftrig/record"
)

// groups describes the Raft groups of a cluster with several.
func groups(r *record.Run) string {
	text := results.RaftGroups(r.Identity())
	if g := r.Groups; g != nil && g.Led != nil {
		text += " led " + listing.Join(g.Led, "/")
	}
	return text
}

// groupOutages says how a fault's outage was spread over the groups.
func groupOutages(g record.GroupOutages) string {
	others := fmt.Sprintf("at least %.2f s", g.OthersS)
	if g.OthersAtMostS > 0 {
		others = fmt.Sprintf("%.2f to %.2f s", g.OthersS, math.Ceil(100*g.OthersAtMostS)/100)
	}
	text := fmt.Sprintf("longest outage of the other groups: %s, and %d held elections", others, g.OtherElections)
	if g.Led > 0 {
		text = fmt.Sprintf("outage of the %d groups led there: median %.2f s, longest %.2f s; %s", g.Led, g.MedianS, g.LongestS, text)
	}
	if g.Unserved > 0 {
		text += fmt.Sprintf("; %d groups were still unavailable at the end, such as group %d", g.Unserved, g.Worst)
	}
	return text
}

// slowestGroup names where the longest latency was, which the percentiles of all groups would hide.
func slowestGroup(r *record.Run) string {
	longest, _ := r.Latency.At(100)
	text := fmt.Sprintf("groups: the slowest acknowledged request was in group %d", r.Groups.Slowest)
	if r.Latency.Beyond == 0 {
		text += ", and took " + display.Latency(longest.US)
	}
	if r.Groups.ProbeRate > 0 {
		text += fmt.Sprintf("; their probe added %.0f writes/s", r.Groups.ProbeRate)
	}
	return text
}
