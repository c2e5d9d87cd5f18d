package chart

import (
	"math"
	"slices"

	"raftrig/internal/results"
)

// Scale maps values to pixels.
type Scale struct {
	Min, Max float64
	Log      bool
	from, to float64
}

// Onto returns the scale that has Min and Max at these pixels.
func (s Scale) Onto(from, to float64) Scale {
	s.from, s.to = from, to
	return s
}

// At returns a value's pixel.
func (s Scale) At(v float64) float64 {
	lo, hi := s.Min, s.Max
	if s.Log {
		v, lo, hi = math.Log(v), math.Log(lo), math.Log(hi)
	}
	return s.from + (v-lo)/(hi-lo)*(s.to-s.from)
}

// within is At for the nearest value that the scale has.
func (s Scale) within(v float64) float64 { return s.At(min(max(v, s.Min), s.Max)) }

// Around returns a logarithmic scale with some room around the values above 0.
func Around(values []float64) Scale {
	values = results.Where(values, func(v float64) bool { return Point{Y: v}.Plotted(true) })
	if len(values) == 0 {
		values = []float64{1, 10}
	}
	return Scale{Min: slices.Min(values) / 1.22, Max: slices.Max(values) * 1.2, Log: true}
}

// padded extends a logarithmic scale at both ends by a share of its length.
func (s Scale) padded(share float64) Scale {
	factor := math.Exp(share * (math.Log(s.Max) - math.Log(s.Min)))
	s.Min, s.Max = max(s.Min/factor, math.SmallestNonzeroFloat64), min(s.Max*factor, math.MaxFloat64)
	return s
}

// Ticks returns round values within the scale: at most n, of a logarithmic one at
// least n where it has as many.
func (s Scale) Ticks(n int) []float64 {
	if s.Log {
		// From few ticks a decade to many, until there are enough.
		for _, digits := range [][]float64{{1}, {1, 3}, {1, 2, 5}, {1, 2, 3, 5, 7}, {1, 1.5, 2, 2.5, 3, 4, 5, 6, 7, 8, 9}} {
			var ticks []float64
			for e := math.Floor(math.Log10(s.Min)); e <= math.Log10(s.Max); e++ {
				for _, d := range digits {
					if v := d * math.Pow(10, e); v >= s.Min*(1-1e-9) && v <= s.Max*(1+1e-9) {
						ticks = append(ticks, v)
					}
				}
			}
			if len(ticks) >= n {
				return ticks
			}
		}
	}
	step := math.Pow(10, math.Floor(math.Log10((s.Max-s.Min)/float64(n))))
	for _, f := range []float64{1, 2, 5, 10} {
		if (s.Max-s.Min)/(step*f) <= float64(n) {
			step *= f
			break
		}
	}
	var ticks []float64
	for k := int(math.Ceil(s.Min/step - 1e-9)); float64(k)*step <= s.Max+1e-9*step; k++ {
		ticks = append(ticks, float64(k)*step)
	}
	return ticks
}
