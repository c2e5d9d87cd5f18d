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

func TestParseSLOPercentile(t *testing.T) {
	for name, want := range map[string]bool{"p99": true, "write.p99.5": true, "append.p50": true, "": false, "p": false, "writep99": false, "99": false} {
		if p, got := ParseSLOPercentile(name); got != want || got && p.String() != name {
			t.Errorf("%q: got %v, %v, want %v", name, p, got, want)
		}
	}
}
