package evidence

import (
	"slices"
	"testing"

	"raftrig/internal/results/signals"
)

// A deposed leader that keeps its claim is no series of elections.
func TestTwoClaimsWithoutTerms(t *testing.T) {
	at := []float64{0, 1, 2, 3, 4, 5}
	got := findElections(Observations{
		nodes: []int{1, 2}, before: Term{Leader: 1}, after: Term{SeenAt: 6, Leader: 2},
		signals: &Signals{series: map[key]Series{
			{signals.Leads, 1, 0}: {at, []float64{1, 1, 1, 1, 1, 0}},
			{signals.Leads, 2, 0}: {at, []float64{0, 0, 1, 1, 1, 1}},
		}},
	}).Terms
	if want := []Term{{Leader: 1}, {SeenAt: 2, Leader: 2}}; !slices.Equal(got, want) {
		t.Errorf("got the terms %v, want %v", got, want)
	}
}
