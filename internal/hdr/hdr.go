// Package hdr reads and encodes HdrHistograms with reused memory. The library's Distribution,
// Export and Encode allocate up to megabytes per call, and a client needs them during a run.
package hdr

import (
	"iter"
	"math"
	"math/bits"
	"sync"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Layout maps values to the buckets of a histogram. The first 2^precision buckets are 2^unit
// wide, and the width doubles after every 2^(precision-1) further ones.
type Layout struct{ unit, precision int }

// LayoutOf returns the layout of h.
func LayoutOf(h *hdrhistogram.Histogram) Layout {
	return layout(int(h.SignificantFigures()), uint64(h.LowestTrackableValue()))
}

func layout(digits int, lowest uint64) Layout {
	resolved := 2 * uint64(math.Pow10(digits))
	return Layout{bits.Len64(lowest) - 1, bits.Len64(resolved - 1)}
}

// Lowest returns the lowest value of a bucket, or -1 if it exceeds int64.
func (l Layout) Lowest(index uint64) int64 {
	doublings := max(1, index>>(l.precision-1)) - 1
	if doublings > uint64(63-l.unit-l.precision) {
		return -1
	}
	return int64(index-doublings<<(l.precision-1)) << (int(doublings) + l.unit)
}

// Bucket counts the values up to To that exceed those of the bucket at the previous Index.
type Bucket struct{ Index, To, Count int64 }

func (l Layout) bucket(value, count int64) Bucket {
	doublings := max(0, bits.Len64(uint64(value))-l.unit-l.precision)
	shift := doublings + l.unit
	return Bucket{int64(doublings)<<(l.precision-1) + value>>shift, value | (1<<shift - 1), count}
}

// copies are fine enough for any histogram. Only the packed form has a public iterator.
var copies = sync.Pool{New: func() any { return hdrhistogram.NewPacked(1, math.MaxInt64, 5) }}

func withCopy(h *hdrhistogram.Histogram, use func(*hdrhistogram.PackedHistogram)) {
	p := copies.Get().(*hdrhistogram.PackedHistogram)
	defer copies.Put(p)
	p.Reset()
	p.MergeFrom(h)
	use(p)
}

// Buckets yields the buckets of h that are not empty, in ascending order.
func Buckets(h *hdrhistogram.Histogram) iter.Seq[Bucket] {
	return func(yield func(Bucket) bool) {
		l := LayoutOf(h)
		withCopy(h, func(p *hdrhistogram.PackedHistogram) {
			p.ForEachBucket(func(value, count int64) bool { return yield(l.bucket(value, count)) })
		})
	}
}

// Subtract sets rest to the values of all that are not in some. The three have one layout.
func Subtract(rest, all, some *hdrhistogram.Histogram) {
	rest.Reset()
	l := LayoutOf(all)
	withCopy(some, func(p *hdrhistogram.PackedHistogram) {
		for b := range Buckets(all) {
			value := l.Lowest(uint64(b.Index))
			_ = rest.RecordValues(value, b.Count-p.CountAtValue(value))
		}
	})
}
