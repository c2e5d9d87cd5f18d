package hdr

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"
)

func TestAgreesWithLibrary(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for _, shape := range [][3]int64{{1, 60e9, 3}, {1, 2, 3}, {1000, 1 << 55, 2}, {3, 1e6, 4}, {1, 1e12, 1}} {
		for _, values := range []int{0, 1, 30, 5000} {
			all := hdrhistogram.New(shape[0], shape[1], int(shape[2]))
			some, others := all.Clone(), all.Clone()
			for i := range values {
				v, n := rng.Int64N(shape[1]+1)>>rng.IntN(40), 1+rng.Int64N(1<<40)>>rng.IntN(60)
				_ = all.RecordValues(v, n)
				_ = []*hdrhistogram.Histogram{some, others}[i%2].RecordValues(v, n)
			}
			var want []Bucket
			for i, bar := range all.Distribution() {
				if got := LayoutOf(all).Lowest(uint64(i)); got != bar.From {
					t.Fatalf("%v: bucket %d begins at %d, want %d", shape, i, got, bar.From)
				}
				if bar.Count > 0 {
					want = append(want, Bucket{int64(i), bar.To, bar.Count})
				}
			}
			if !slices.Equal(slices.Collect(Buckets(all)), want) {
				t.Errorf("%v, %d values: the buckets differ", shape, values)
			}
			if text, err := all.Encode(hdrhistogram.V2CompressedEncodingCookieBase); err != nil || Encode(all) != string(text) {
				t.Errorf("%v, %d values: the encodings differ (%v)", shape, values, err)
			}
			rest := all.Clone()
			if Subtract(rest, all, some); !rest.Equals(others) {
				t.Errorf("%v, %d values: the difference is wrong", shape, values)
			}
			if got := LayoutOf(all).Lowest(math.MaxUint64); got != -1 {
				t.Errorf("%v: a bucket beyond int64 begins at %d", shape, got)
			}
		}
	}
}
