package effect

import (
	"math"
	"slices"
)

// estimate is the trimmed mean of paired differences, with its standard error and degrees of
// freedom (Tukey and McLaughlin). The zero value is no estimate.
type estimate struct {
	center, stderr float64
	df             int
}

// trimmedMean leaves out 1 value at each end of 10, 2 of 16 and so on, so that a disturbed
// run does not hide a difference. It sorts d.
func trimmedMean(d []float64) estimate {
	slices.Sort(d)
	trim := (len(d) - 4) / 6
	kept := d[trim : len(d)-trim]
	n, low, high := float64(len(kept)), kept[0], kept[len(kept)-1]
	var sum, squares float64
	for _, x := range kept {
		sum += x
	}
	winsorized := (sum + float64(trim)*(low+high)) / float64(len(d))
	for _, x := range d {
		deviation := max(low, min(x, high)) - winsorized
		squares += deviation * deviation
	}
	return estimate{sum / n, math.Sqrt(squares / (n * (n - 1))), len(kept) - 1}
}

// margin is half the width of the confidence interval.
func (e estimate) margin(alpha float64) float64 { return criticalT(alpha, e.df) * e.stderr }

// sign is 1 for a significant increase, -1 for a significant decrease, and otherwise 0.
func (e estimate) sign(alpha float64) int {
	const roundoff = 1e-9
	if e.df == 0 || math.Abs(e.center) <= e.margin(alpha)+roundoff {
		return 0
	}
	return int(math.Copysign(1, e.center))
}

// criticalT returns the two-sided critical value of Student's t distribution. With
// t = sqrt(df) tan(x), the density of x is proportional to cos(x)^(df-1).
func criticalT(alpha float64, df int) float64 {
	low, high := 0.0, math.Pi/2
	want := (1 - alpha) * cosineIntegral(df-1, high)
	for range 30 {
		if x := (low + high) / 2; cosineIntegral(df-1, x) < want {
			low = x
		} else {
			high = x
		}
	}
	return math.Sqrt(float64(df)) * math.Tan(high)
}

// cosineIntegral integrates cos^n from 0 to x, by the reduction formula.
func cosineIntegral(n int, x float64) float64 {
	sin, cos := math.Sincos(x)
	integral, power := x, cos
	if n%2 == 1 {
		integral, power = sin, cos*cos
	}
	for k := float64(2 + n%2); k <= float64(n); k += 2 {
		integral, power = (power*sin+(k-1)*integral)/k, power*cos*cos
	}
	return integral
}
