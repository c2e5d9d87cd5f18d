package requests

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// restored returns the spans as they are after a snapshot.
func restored(t *testing.T, s *Spans) *Spans {
	t.Helper()
	b, _ := s.AppendBinary(nil)
	back := new(Spans)
	if err := back.UnmarshalBinary(b); err != nil || back.floor != s.floor || !slices.Equal(back.all, s.all) {
		t.Fatalf("%d ranges above %d were read as %d above %d: %v", len(s.all), s.floor, len(back.all), back.floor, err)
	}
	return back
}

func TestSpansAgainstMap(t *testing.T) {
	const limit = 300
	for seed := range uint64(30) {
		rng, s, model := rand.New(rand.NewPCG(seed, 1)), new(Spans), map[uint64]bool{}
		for range rng.IntN(2 * limit) {
			n := rng.Uint64N(limit)
			if s.Add(n) == model[n] {
				t.Fatalf("seed %d: Add(%d) returned %t", seed, n, model[n])
			}
			model[n], s = true, restored(t, s)
		}
		var set Set
		first, last := rng.Uint64N(limit/2), limit/2+rng.Uint64N(limit/2)
		s.AddTo(&set, first, last)
		for n := range uint64(limit) {
			if want := model[n] && first <= n && n <= last; set.Has(n) != want {
				t.Fatalf("seed %d: has %d of %d to %d: %t", seed, n, first, last, !want)
			}
		}
	}
}

func TestSpansForgetTheLowest(t *testing.T) {
	const end = 2 * (MaxSpans + MaxSpans/2)
	s := new(Spans)
	for n := uint64(0); n < end; n += 2 {
		if s.Add(n); len(s.all) > MaxSpans {
			t.Fatalf("%d ranges", len(s.all))
		}
	}
	s = restored(t, s)
	if floor := s.Floor(); floor == 0 || floor > end-MaxSpans || !s.Add(0) {
		t.Fatalf("floor %d, or a forgotten number counts as a repeat", floor)
	}
	var set Set
	s.AddTo(&set, 0, math.MaxUint64)
	for n := range uint64(end) {
		if want := n >= s.Floor() && n%2 == 0; set.Has(n) != want {
			t.Fatalf("has %d above floor %d: %t", n, s.Floor(), !want)
		}
	}
	if !s.Add(s.Floor()) || s.Add(s.Floor()) {
		t.Error("the floor itself is not remembered")
	}
	restored(t, s)
}

func FuzzSpans(f *testing.F) {
	for _, seed := range [][]byte{{}, {0}, {5, 0, 3, 2, 1}, {0, 1, 0}, {0, 1, 1, 0, 1}, bytes.Repeat([]byte{0xff}, 30)} {
		f.Add(seed, uint64(8))
	}
	f.Fuzz(func(t *testing.T, b []byte, n uint64) {
		s := new(Spans)
		if s.UnmarshalBinary(b) != nil {
			return
		}
		s.Add(n)
		for i, x := range restored(t, s).all {
			if x.from < s.floor || x.from >= x.to || i > 0 && x.from <= s.all[i-1].to {
				t.Fatalf("ranges %v above %d", s.all, s.floor)
			}
		}
	})
}
