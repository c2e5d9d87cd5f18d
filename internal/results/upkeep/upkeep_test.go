package upkeep

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/record"
)

// Only every third snapshot is the leader's and stalls requests, and each is reported late.
func TestPartsHaveThePercentilesOfTheirRequests(t *testing.T) {
	for seed := range uint64(6) {
		random, s, run := rand.New(rand.NewPCG(seed, 1)), NewSplitter(time.Second), new(record.Run)
		h, latencies := hdrhistogram.New(1, 60e9, 3), map[bool][]float64{}
		for second := range 90 {
			busy, dropped := second%10 >= 2 && second%10 <= 4, 0
			if second%10 == 8 {
				run.Events = append(run.Events, record.Event{Kind: record.Snapshot, AtS: float64(second) - 3.9})
			}
			h.Reset()
			for range 100 + random.IntN(400) {
				ns := 1e6 + random.Int64N(8e6)
				if second%30 == 3 {
					ns, dropped = 100*ns, 10*int(seed)
				}
				_ = h.RecordValue(ns)
				latencies[busy] = append(latencies[busy], float64(ns)/1e3)
			}
			latencies[busy] = append(latencies[busy], slices.Repeat([]float64{5e6}, dropped)...)
			run.Latency.Beyond, run.Latency.BeyondUS = run.Latency.Beyond+int64(dropped), 5e6
			run.Series = append(run.Series, record.Second{Second: second, Phase: "measure", Dropped: int64(dropped)})
			from := time.Duration(second) * time.Second
			if s.Add(from, from+time.Second, h, run.Events); len(s.pending) > 15 {
				t.Fatalf("it holds %d intervals", len(s.pending))
			}
		}
		parts := s.Result(run)
		for busy, d := range map[bool]record.Distribution{true: parts.During, false: parts.Otherwise} {
			all := slices.Sorted(slices.Values(latencies[busy]))
			want := all[(99*len(all)+99)/100-1]
			if got, _ := d.At(99); int(d.Count+d.Beyond) != len(all) || math.Abs(got.US/want-1) > 0.001 || got.AtLeast != (want == 5e6) {
				t.Errorf("seed %d, busy %t: %+v of %d requests, want %.0f us of %d", seed, busy, got, d.Count+d.Beyond, want, len(all))
			}
		}
		if run.Script = "1s kill leader"; s.Result(run) != nil {
			t.Error("a fault counts as the cost of a snapshot")
		}
	}
}
