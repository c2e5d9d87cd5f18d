package explain

import (
	"strings"
	"testing"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/record"
)

func TestRepeatsStateTheMedianThroughput(t *testing.T) {
	var runs []*record.Run
	for _, rate := range []int64{900, 600, 800, 100} {
		r := &record.Run{MeasuredS: 1, Measured: record.Counters{OK: rate}}
		r.Diagnosis = &record.Diagnosis{Causes: []record.Cause{{Name: diagnosis.ServerCPU, Summary: diagnosis.Sustains(r.Throughput()), Limit: true}}}
		runs = append(runs, r)
	}
	text := strings.Join(Repeats(runs, func(*record.Run) bool { return true }, false), "\n")
	if !strings.Contains(text, "at least 700 req/s") || !strings.Contains(text, "from run 3.") {
		t.Error(text)
	}
	if got := runs[2].Diagnosis.Causes[0].Summary; got != diagnosis.Sustains(800) {
		t.Errorf("the record now says %q", got)
	}
}
