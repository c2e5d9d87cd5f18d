package raftrigcmd

import (
	"io"
	"slices"
	"testing"

	"raftrig/rig"
)

func TestFailureOutranksOtherProducts(t *testing.T) {
	for want, all := range map[int][][]int{
		0: {{0, 0}},
		1: {{3, 1, 0}, {1, 3}, {2, 1}, {1, 2}},
		2: {{3, 2}, {2, 3}},
		3: {{0, 3, 0}},
	} {
		for _, statuses := range all {
			m, calls := &messages{stderr: io.Discard}, 0
			err := despiteFailures(t.Context(), m, slices.Values(make([]*rig.Product, len(statuses))), func(*rig.Product) error {
				calls++
				return rig.ExitError(statuses[calls-1])
			})
			if got := m.reportError(t.Context(), err); got != want || calls != len(statuses) {
				t.Errorf("%v: status %d after %d products, want %d", statuses, got, calls, want)
			}
		}
	}
}
