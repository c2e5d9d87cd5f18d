package size

import (
	"testing"

	"raftrig/internal/analysis/sizing"
)

func TestANeedAboveItsLimitIsAMultiple(t *testing.T) {
	for iops, want := range map[float64][2]string{
		2580:   {"IOPS 86%", "raft"},
		3060:   {"IOPS 1.02 times the limit", "raft (needs about 1.02 times the IOPS limit)"},
		20_040: {"IOPS 6.7 times the limit", "raft (needs about 6.7 times the IOPS limit)"},
	} {
		needs := map[sizing.Resource]sizing.Need{sizing.IOPS: {Value: iops, Limit: 3000}}
		a := sizing.Answer{Product: "raft", States: []sizing.State{{Basis: sizing.Estimated, First: sizing.IOPS, Needs: needs}}}
		row := Report{Products: []sizing.Answer{a}}.verdicts().Print()[1]
		if got := [2]string{row[len(row)-1], qualified(a)}; got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
