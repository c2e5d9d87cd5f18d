package results

import (
	"math/rand/v2"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/record"
)

func TestHistogramGivesTheListedPercentiles(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		h, longest := hdrhistogram.New(1, 1e9, 3), int64(0)
		for range 1 + random.IntN(3000) {
			ns := random.Int64N(1e7)
			if longest = max(longest, ns); h.RecordValue(ns) != nil {
				t.Fatal(ns)
			}
		}
		d := record.NewDistribution(h, longest, random.Int64N(3)*20, 1e9)
		for _, want := range d.Percentiles[:len(d.Percentiles)-1] {
			if got, ok := fromHistogram(d, want.Rank); !ok || got != want {
				t.Fatalf("got %+v, want %+v", got, want)
			}
		}
	}
}
