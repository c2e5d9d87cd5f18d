package summary

import (
	"strings"
	"testing"

	"raftrig/record"
)

// What the probe saw of the other groups is no upper bound.
func TestOutageOfOtherGroupsIsARange(t *testing.T) {
	for bound, want := range map[float64]string{2.441: "0.39 to 2.45 s", 0: "at least 0.39 s"} {
		if got := groupOutages(record.GroupOutages{OthersS: 0.39, OthersAtMostS: bound}); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
