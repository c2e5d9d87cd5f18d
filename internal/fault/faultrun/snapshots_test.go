package faultrun

import "testing"

func TestSnapshotsOfDifferentGroupsAreNoLoop(t *testing.T) {
	for _, c := range []struct {
		streak, groups int
		want           bool
	}{{2, 0, false}, {3, 0, true}, {64, 64, false}, {128, 64, false}, {129, 64, true}} {
		if got := looping(c.streak, c.groups); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
