package loadgen

import (
	"math"
	"math/bits"
	"math/rand/v2"
	"testing"
)

// Counts by power of two of the key, and the number of distinct keys, are those of independent
// draws. A sequence that repeats has too few distinct keys.
func TestZipfKeysAreDrawnAfresh(t *testing.T) {
	const keys, draws = 1_000_000, 900_000
	var total, distinct float64
	for k := range keys {
		total += math.Pow(float64(k+1), -zipfExponent)
	}
	var want [21]float64
	for k := range uint64(keys) {
		n := draws * math.Pow(float64(k+1), -zipfExponent) / total
		want[bits.Len64(k)] += n
		distinct -= math.Expm1(-n)
	}
	for _, lanes := range []int{1, 4} {
		var got [21]float64
		seen := map[uint64]bool{}
		for lane := range lanes {
			o := newOperations(Config{Lanes: lanes, Keys: keys, KeyDist: Zipf, Seed: 7}, lane)
			for range draws / lanes {
				got[bits.Len64(o.next.Key)]++
				seen[o.next.Key] = true
				o.advance()
			}
		}
		if math.Abs(float64(len(seen))-distinct) > 4*math.Sqrt(distinct) {
			t.Errorf("%d lanes used %d keys, want %.0f", lanes, len(seen), distinct)
		}
		for i := range want {
			if math.Abs(got[i]-want[i]) > 4*math.Sqrt(want[i]) {
				t.Errorf("%d lanes drew %.0f keys of %d bits, want %.0f", lanes, got[i], i, want[i])
			}
		}
	}
}

// Each key has its own probability, also within a block and in the last, partial one.
func TestZipfIsExact(t *testing.T) {
	for _, keys := range []uint64{2, 7, 141} {
		const draws = 10_000_000
		z, got, total := newZipf(keys, *rand.NewPCG(1, 2)), make([]float64, keys), 0.0
		for range draws {
			got[z.key()]++
		}
		for k := range keys {
			total += math.Pow(float64(k+1), -zipfExponent)
		}
		chiSquare, freedom := 0.0, float64(keys-1)
		for k, n := range got {
			want := draws * math.Pow(float64(k+1), -zipfExponent) / total
			chiSquare += (n - want) * (n - want) / want
		}
		if chiSquare > freedom+4*math.Sqrt(2*freedom) {
			t.Errorf("%d keys: chi-square is %.0f", keys, chiSquare)
		}
	}
}

func TestZipfKeysFollowFromTheSeed(t *testing.T) {
	first := func(seed uint64) (keys [20]uint64) {
		o := newOperations(Config{Lanes: 1, Keys: 1000, KeyDist: Zipf, Seed: seed}, 0)
		for i := range keys {
			keys[i] = o.next.Key
			o.advance()
		}
		if n := testing.AllocsPerRun(1000, o.advance); n > 0 {
			t.Errorf("a draw makes %v allocations", n)
		}
		return keys
	}
	if a, again, b := first(1), first(1), first(2); a != again || a == b {
		t.Errorf("seed 1 gives %v and %v, and seed 2 %v", a, again, b)
	}
}

func BenchmarkOperations(b *testing.B) {
	for _, dist := range []KeyDist{UniformKeys, Zipf} {
		b.Run(dist.String(), func(b *testing.B) {
			o := newOperations(Config{Lanes: 1, Keys: 1_000_000, KeyDist: dist}, 0)
			for b.Loop() {
				o.advance()
			}
		})
	}
	b.Run("rand.Zipf", func(b *testing.B) {
		z := rand.NewZipf(rand.New(rand.NewPCG(1, 2)), zipfExponent, 1, 1_000_000)
		for b.Loop() {
			z.Uint64()
		}
	})
}
