package table

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/text/display"
)

// Format says how a figure is printed. It is data, so that a saved result prints as the terminal did.
// The zero value prints whole numbers.
type Format struct {
	Notation Notation `json:"notation,omitempty"`
	// Decimals are those of the notations Fixed, Trimmed, RoundedUp, RoundedDown and Change.
	Decimals int `json:"decimals,omitzero"`
	// A sample is multiplied by Times and divided by Per to get the unit that is printed. 0 stands for 1.
	Times float64 `json:"times,omitzero"`
	Per   float64 `json:"per,omitzero"`
	// Suffix follows the number, as " ms" does.
	Suffix string `json:"suffix,omitempty"`
	Marks  Marks  `json:"marks,omitempty"`
}

// Notation is a way to write a number. Saved results contain these names, so none may change.
type Notation string

// The notations, with examples.
const (
	Fixed       Notation = ""             // 1234.50
	Whole       Notation = "whole"        // 1235 for 1234.5, where Fixed rounds to the even number
	Trimmed     Notation = "trimmed"      // 1234.5
	RoundedUp   Notation = "rounded-up"   // 0.77 for 0.761, so that an upper bound stays one
	RoundedDown Notation = "rounded-down" // 0.76 for 0.769
	Change      Notation = "change"       // +12.5
	AllDigits   Notation = "all-digits"   // 1234.56789

	TwoDigits    Notation = "2-digits"        // 0.25, 2.5, 1234
	ThreeDigits  Notation = "3-digits"        // 0.25, 2.54, 1234, and a dash for 0
	PaddedDigits Notation = "3-digits-padded" // 0.250, 2.54, 1234
	Significant  Notation = "3-significant"   // 0.25, 2.54, 1230
	Hundredths   Notation = "hundredths"      // 0.25, 2.54, 12.3, 1234.5
	Amount       Notation = "amount"          // 0.25, 120, 1.2k: two significant digits, down to a thousandth

	Rate            Notation = "rate"             // 12, 850, 12.3k
	SmallRate       Notation = "small-rate"       // 0.25, 850, 12.3k
	ShortRate       Notation = "short-rate"       // 12, 850, 12k
	ExactRate       Notation = "exact-rate"       // 12, 850, 12.345k
	SignificantRate Notation = "significant-rate" // 12.3, 850, 1230k

	// These take microseconds, and choose their unit.
	Latency     Notation = "latency"      // 537 us, 1.40 ms
	PageLatency Notation = "page-latency" // 537 µs, 1.40 ms, with a no-break space
	AxisLatency Notation = "axis-latency" // 500 µs, 1.5 ms, with a no-break space
)

// Marks is a way to show that a value is only a bound.
type Marks string

// The marks, with examples.
const (
	Words           Marks = ""                 // at least 5, cold
	BoundWords      Marks = "bound-words"      // at least 5
	Signs           Marks = "signs"            // >5
	Relations       Marks = "relations"        // >=5
	SpacedRelations Marks = "spaced-relations" // >= 5
	// Unmarked is for a value whose bound is stated elsewhere, such as in a note.
	Unmarked Marks = "unmarked" // 5
)

// bound returns what precedes the number.
func (m Marks) bound(b results.Bound) string {
	switch {
	case b == results.Exact || m == Unmarked:
		return ""
	case m == Signs:
		return b.Sign()
	case m == Relations:
		return b.Relation()
	case m == SpacedRelations:
		return b.Relation() + " "
	}
	return string(b) + " "
}

// Marked returns the format with other marks.
func (f Format) Marked(m Marks) Format {
	f.Marks = m
	return f
}

// Suffixed returns the format with another suffix.
func (f Format) Suffixed(suffix string) Format {
	f.Suffix = suffix
	return f
}

// maxDecimals keeps a damaged file from making numbers of any length.
const maxDecimals = 9

// Number prints a sample.
func (f Format) Number(sample float64) string {
	return f.Notation.write(sample*cmp.Or(f.Times, 1)/cmp.Or(f.Per, 1), min(f.Decimals, maxDecimals)) + f.Suffix
}

// write uses Fixed for a notation that only a later release knows.
func (n Notation) write(x float64, decimals int) string {
	switch n {
	case Whole:
		return shortest(math.Round(x))
	case Trimmed:
		return trimmed(x, decimals)
	case RoundedUp:
		return shortest(math.Ceil(x*math.Pow10(decimals)) / math.Pow10(decimals))
	case RoundedDown:
		return shortest(math.Floor(x*math.Pow10(decimals)) / math.Pow10(decimals))
	case Change:
		return fmt.Sprintf("%+.*f", decimals, x)
	case AllDigits:
		return shortest(x)
	case Significant:
		return significant(x)
	case SignificantRate:
		return significantRate(x)
	case TwoDigits:
		return twoDigits(x)
	case ThreeDigits:
		return threeDigits(x)
	case PaddedDigits:
		return paddedDigits(x)
	case Hundredths:
		return hundredths(x)
	case Amount:
		return amount(x)
	case Rate:
		return rate(x)
	case SmallRate:
		return smallRate(x)
	case ShortRate:
		unit := math.Pow(10, max(0, math.Floor(math.Log10(x))-1))
		return exactRate(math.Round(x/unit) * unit)
	case ExactRate:
		return exactRate(math.Round(x))
	case Latency:
		return display.Latency(x)
	case PageLatency:
		return pageLatency(x)
	case AxisLatency:
		return inTimeUnit("%.3g", x)
	}
	return fixed(x, decimals)
}

func fixed(x float64, decimals int) string { return strconv.FormatFloat(x, 'f', decimals, 64) }

func shortest(x float64) string { return fixed(x, -1) }

func trimmed(x float64, decimals int) string {
	rounded, _ := strconv.ParseFloat(fixed(x, decimals), 64) // it is a valid number
	return shortest(rounded)
}

func roundToTwoDigits(x float64) float64 {
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.2g", x), 64) // Sprintf writes only valid numbers
	return rounded
}

func twoDigits(x float64) string {
	if x >= 9.95 {
		return fixed(x, 0)
	}
	return shortest(roundToTwoDigits(x))
}

func threeDigits(x float64) string {
	switch {
	case x == 0:
		return unknown
	case x >= 100:
		return fixed(x, 0)
	}
	return strconv.FormatFloat(x, 'g', 3, 64)
}

func significant(x float64) string {
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.3g", x), 64) // Sprintf writes only valid numbers
	return shortest(rounded)
}

func significantRate(perS float64) string {
	if perS >= 1000 {
		return significant(perS/1e3) + "k"
	}
	return significant(perS)
}

func paddedDigits(x float64) string {
	if x >= 99.95 || x == 0 {
		return fixed(x, 0)
	}
	return fmt.Sprintf("%#.3g", x)
}

func hundredths(x float64) string {
	if x >= 9.95 {
		return fixed(x, 1)
	}
	return fixed(x, 2)
}

func amount(x float64) string {
	rounded := roundToTwoDigits(x)
	if rounded >= 1000 {
		return rate(rounded)
	}
	return trimmed(rounded, 3)
}

func rate(perS float64) string {
	if perS >= 1000 {
		return threeDigits(perS/1e3) + "k"
	}
	return fixed(perS, 0)
}

func smallRate(perS float64) string {
	if perS < 1000 {
		return twoDigits(perS)
	}
	return rate(perS)
}

func exactRate(perS float64) string {
	if perS < 1000 {
		return fixed(perS, 0)
	}
	return shortest(perS/1000) + "k"
}

func pageLatency(us float64) string {
	if us > 0 {
		return inTimeUnit("%#.3g", us)
	}
	return unknown
}

// inTimeUnit changes the unit where three digits would round up to 1000.
func inTimeUnit(verb string, us float64) string {
	x, unit := us, "µs"
	if us >= 999.5e3 {
		x, unit = us/1e6, "s"
	} else if us >= 999.5 {
		x, unit = us/1e3, "ms"
	}
	return strings.TrimSuffix(fmt.Sprintf(verb, x), ".") + "\u00a0" + unit
}
