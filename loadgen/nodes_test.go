package loadgen

import (
	"strings"
	"testing"

	"raftrig/record"
)

// No cluster of three runs without both followers.
func TestStallsOfBothFollowers(t *testing.T) {
	at := func(s float64) []record.Stall {
		return []record.Stall{{Kind: record.NotApplying, AtS: s, MinS: 1, MaxS: 3}}
	}
	for want, c := range map[string]struct{ secondS, linkUse float64 }{"ran without it": {8, 0}, "2 of 3 voters stalled": {2.5, 0}, "a link was full": {2, 0.97}} {
		notes := stallNotes(&record.Run{Emulation: &record.Emulation{LinkUse: c.linkUse},
			Cluster: record.Cluster{Nodes: []record.Node{{ID: 1}, {ID: 2, Stalls: at(2)}, {ID: 3, Stalls: at(c.secondS)}}}})
		if strings.Count(strings.Join(notes, " "), want) != 2 {
			t.Errorf("%q, expected %q", notes, want)
		}
	}
}
