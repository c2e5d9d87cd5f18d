package reproduce

import (
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/record"
)

func TestServedPercentilesStandBesideBoundsOnly(t *testing.T) {
	h := hdrhistogram.New(1, 60e9, 3)
	if err := h.RecordValues(900e3, 100_000); err != nil {
		t.Fatal(err)
	}
	for dropped, want := range map[int64]string{0: "", 10: "", 20_000: "; served requests only: p50 900, p99 900"} {
		if got := servedRemark(&record.Run{Latency: record.NewDistribution(h, 900e3, dropped, 5e9)}); got != want {
			t.Errorf("%d dropped: %q, want %q", dropped, got, want)
		}
	}
}
