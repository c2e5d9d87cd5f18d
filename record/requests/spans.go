package requests

import (
	"encoding/binary"
	"math"
	"slices"
	"sort"
)

// MaxSpans bounds the ranges of a [Spans], 16 bytes each. One more, and the lowest quarter is forgotten.
const MaxSpans = 1 << 17

// Spans is a set of numbers for one of many Raft groups, whose writes are numbered by [Blocks].
// A [Set] would take 8 KiB for each block. The zero value is empty.
type Spans struct {
	all   []span // ascending, and not adjacent
	floor uint64
}

// span has the numbers from from up to, but without, to.
type span struct{ from, to uint64 }

// Floor is where the set begins to know: it has forgotten lower numbers.
func (s *Spans) Floor() uint64 { return s.floor }

// Add returns false if the set has the number already. It ignores the highest uint64.
func (s *Spans) Add(n uint64) bool {
	if n < s.floor || n == math.MaxUint64 {
		return true
	}
	i := len(s.all) - 1 // the first that n is in, extends or precedes
	if i < 0 || s.all[i].to != n {
		i = sort.Search(len(s.all), func(i int) bool { return s.all[i].to >= n })
	}
	switch {
	case i == len(s.all) || n+1 < s.all[i].from:
		s.all = slices.Insert(s.all, i, span{n, n + 1})
	case n < s.all[i].from:
		s.all[i].from = n
	case n < s.all[i].to:
		return false
	case i+1 < len(s.all) && s.all[i+1].from == n+1:
		s.all[i].to = s.all[i+1].to
		s.all = slices.Delete(s.all, i+1, i+2)
	default:
		s.all[i].to++
	}
	if len(s.all) > MaxSpans {
		s.floor = s.all[MaxSpans/4].to
		s.all = slices.Delete(s.all, 0, MaxSpans/4+1)
	}
	return true
}

// AddTo adds the numbers from first to last to a Set.
func (s *Spans) AddTo(set *Set, first, last uint64) {
	for _, x := range s.all {
		for n := max(x.from, first); n < x.to && n <= last; n++ {
			set.Add(n)
		}
	}
}

// AppendBinary implements encoding.BinaryAppender: the floor, and then each bound as a varint
// distance from the one before.
func (s *Spans) AppendBinary(b []byte) ([]byte, error) {
	b, at := binary.AppendUvarint(b, s.floor), s.floor
	for _, x := range s.all {
		b, at = binary.AppendUvarint(binary.AppendUvarint(b, x.from-at), x.to-x.from), x.to
	}
	return b, nil
}

// UnmarshalBinary implements encoding.BinaryUnmarshaler.
func (s *Spans) UnmarshalBinary(b []byte) error {
	var bounds []uint64
	for at := uint64(0); len(b) > 0; {
		distance, n := uvarint(b)
		if n == 0 || at+distance < at || distance == 0 && len(bounds) > 1 || len(bounds) > 2*MaxSpans {
			return errChunk
		}
		at, b = at+distance, b[n:]
		bounds = append(bounds, at)
	}
	if len(bounds)%2 == 0 {
		return errChunk
	}
	*s = Spans{floor: bounds[0]}
	for pair := range slices.Chunk(bounds[1:], 2) {
		s.all = append(s.all, span{pair[0], pair[1]})
	}
	return nil
}
