package publish

import (
	"testing"

	"raftrig/record"
)

func TestKneeCells(t *testing.T) {
	for want, codes := range map[[2]string][]string{
		{"3k/s", "4k/s"}:        {"", "stolen", "", "overload"}, // a disturbed run is no knee
		{"1k/s", "3k/s"}:        {"", "away", "dropped", ""},    // nor is it sustained
		{"2k/s", "not reached"}: {"", "", "stolen"},
		{"none", "1k/s"}:        {"overload", ""},
	} {
		var curve []*record.Run
		for i, code := range codes {
			r := &record.Run{Knobs: record.Knobs{Mode: "open", Rate: int64(1000 * (i + 1))}, Verdict: record.Verdict{Valid: code == ""}}
			if code != "" {
				r.Verdict.Reasons = []record.Reason{{Code: code}}
			}
			curve = append(curve, r)
		}
		if got := kneeCells(curve); [2]string{got[0], got[2]} != want {
			t.Errorf("%q: %q, want %q", codes, got, want)
		}
	}
}
