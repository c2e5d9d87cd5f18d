package hdr

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"
)

func TestDecodeAgreesWithTheLibrary(t *testing.T) {
	for _, h := range []*hdrhistogram.Histogram{hdrhistogram.New(1, 1e11, 3), hdrhistogram.New(1000, 1e11, 1), hdrhistogram.New(1, 1e11, 4)} {
		random := rand.New(rand.NewPCG(1, 2))
		for range 5000 {
			h.RecordValue(random.Int64N(1 << random.IntN(36)))
		}
		encoded, err := h.Encode(hdrhistogram.V2CompressedEncodingCookieBase)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := Decode(string(encoded)); err != nil || !slices.Equal(got, slices.Collect(Buckets(h))) {
			t.Errorf("%d digits: %d buckets, %v", h.SignificantFigures(), len(got), err)
		}
		for _, n := range []int{0, 4, 16, len(encoded) / 8 * 4} {
			if _, err := Decode(string(encoded[:n])); err == nil {
				t.Errorf("the first %d bytes are a histogram", n)
			}
		}
	}
}
