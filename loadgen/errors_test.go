package loadgen

import (
	"fmt"
	"strings"
	"testing"

	"raftrig/record"
)

func TestErrorsAreBoundedAndMasked(t *testing.T) {
	var lane tally
	for i := range 1000 {
		lane.errors.add(record.RequestError{Text: "refused:\npassword=hunter22", Outcome: "failed", Count: 1, FirstS: float64(i), LastS: float64(i)})
		lane.errors.add(record.RequestError{Text: fmt.Sprint(i, strings.Repeat(" x", 400)), Outcome: (Failed + Outcome(i%2)).String(), Count: 1})
	}
	both := sum([]tally{lane, lane})
	all, total := both.errors.describe(), int64(0)
	for _, e := range all {
		if total += e.Count; len(e.Text) > 300 || strings.Contains(e.Text, "hunter22") {
			t.Errorf("text %q", e.Text)
		}
	}
	if e := all[0]; total != 4000 || e.Count != 2000 || e.FirstS != 0 || e.LastS != 999 || all[1].Text != otherErrors {
		t.Errorf("%d requests: %+v", total, all[:3])
	}
}
