package diagnosis

import (
	"strings"
	"testing"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/record"
)

func TestOnlyPercentilesOfRequestsAreCalledSo(t *testing.T) {
	f := newFixture()
	whole := Of(f.Run)
	if got := Relabelled(*whole).Latency; !strings.HasPrefix(got, "p50 6 ms ") {
		t.Errorf("the whole window: %q", got)
	}
	for s := 4; s < 8; s++ {
		f.Series[s].P50US = 90e3
	}
	for _, d := range []*record.Diagnosis{Of(f.Run), {Latency: "p50 90 ms from 4 s to 8 s is high"}} {
		if got := Relabelled(*d).Latency; !strings.HasPrefix(got, "a typical second's p50 of 90 ms from 4 s to 8 s") {
			t.Errorf("a part of the window: %q", got)
		}
	}
	for want, l := range map[string]evidence.Load{"p99 is 50 ms": {}, "the mean latency": {Watch: true}, "p99 is among": {Unserved: 0.1}} {
		if got := tailText(l, evidence.Latency{P99: 50 * ms}); !strings.HasPrefix(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
