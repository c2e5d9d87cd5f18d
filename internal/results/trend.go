package results

import "math"

// Trend is Mann and Kendall's z: how surely values rise (above 0) or fall, in
// standard deviations of what chance does. It looks at their order alone, so that
// one bad second is none.
func Trend(values []float64) float64 {
	s, n := 0.0, float64(len(values))
	for i, a := range values {
		for _, b := range values[i+1:] {
			switch {
			case b > a:
				s++
			case b < a:
				s--
			}
		}
	}
	if s == 0 {
		return 0
	}
	return (s - math.Copysign(1, s)) / math.Sqrt(n*(n-1)*(2*n+5)/18)
}
