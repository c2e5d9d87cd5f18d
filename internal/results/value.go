package results

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/record"
)

// Bound says how a figure relates to the product's own.
type Bound string

const (
	Exact   Bound = ""
	AtLeast Bound = "at least"
	AtMost  Bound = "at most"
)

// Mark puts the bound before a formatted figure.
func (b Bound) Mark(text string) string { return strings.TrimSpace(string(b) + " " + text) }

// Sign is the bound in one character.
func (b Bound) Sign() string { return map[Bound]string{AtLeast: ">", AtMost: "<"}[b] }

// Relation is the bound as it precedes a figure in a command's output.
func (b Bound) Relation() string { return map[Bound]string{AtLeast: ">=", AtMost: "<="}[b] }

// Label names the bound of a percentile, as in "p99 at least".
func (b Bound) Label(rank float64) string { return fmt.Sprintf("p%v %s", rank, b) }

// If returns the bound if it applies, and otherwise Exact.
func (b Bound) If(applies bool) Bound {
	if applies {
		return b
	}
	return Exact
}

// Value is the median of its samples. It is unknown without any.
type Value struct {
	Samples []float64 // ascending
	Bound
	// FloorUS is the highest floor among a latency's runs, or 0. Remote is set if one of them had
	// its leader outside the client's zone.
	FloorUS float64
	Remote  bool
	// Cold is set if a run was measured before its JIT compilers had settled.
	Cold bool
	// Runs has the time at which the run behind each sample started, where that is known. That time names a run
	// in its record and in its CSV row alike. The order is not that of Samples.
	Runs []time.Time
}

// Of has a sample for each run whose figure is positive.
func Of(runs []*record.Run, figure func(*record.Run) float64) (v Value) {
	for _, r := range runs {
		if x := figure(r); x > 0 {
			v.Add(SampleOf(r, x))
		}
	}
	return v
}

// Known reports whether there are samples. Low and High, which give their range, require that.
func (v Value) Known() bool   { return len(v.Samples) > 0 }
func (v Value) Low() float64  { return v.Samples[0] }
func (v Value) High() float64 { return v.Samples[len(v.Samples)-1] }

// IsExact reports whether the value is known, and neither a bound nor cold.
func (v Value) IsExact() bool { return v.Known() && v.Bound == Exact && !v.Cold }

// Median is 0 if the value is unknown.
func (v Value) Median() float64 {
	if n := len(v.Samples); n > 0 {
		return (v.Samples[(n-1)/2] + v.Samples[n/2]) / 2
	}
	return 0
}

// Median returns the median of values in any order, or 0 if there are none.
func Median(values []float64) float64 {
	if !slices.IsSorted(values) {
		values = slices.Sorted(slices.Values(values))
	}
	return Value{Samples: values}.Median()
}

// MedianOf returns the median of the items' positive figures, or 0 if there are none.
func MedianOf[T any](all []T, figure func(T) float64) float64 {
	return Median(Where(Map(all, figure), func(x float64) bool { return x > 0 }))
}

// Quantile returns the value at or below the fraction q of the sorted values, or 0 if there are none.
// Unlike Median, it never interpolates.
func Quantile[T ~int64 | ~float64](values []T, q float64) T {
	if len(values) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(values))[int(q*float64(len(values)-1))]
}

// Format returns the median with its bound, or a dash.
func (v Value) Format(number func(float64) string) string {
	if !v.Known() {
		return "-"
	} else if v.Cold {
		return v.Mark(number(v.Median())) + ", cold"
	}
	return v.Mark(number(v.Median()))
}

// Optional is a figure that is unknown, and null in JSON, unless it is positive.
type Optional float64

func (o Optional) MarshalJSON() ([]byte, error) {
	if o > 0 {
		return json.Marshal(float64(o))
	}
	return []byte("null"), nil
}

// Where returns the items to keep.
func Where[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return !keep(x) })
}

// Map returns what each item converts to, and nil for none.
func Map[T, U any](all []T, convert func(T) U) (converted []U) {
	for _, x := range all {
		converted = append(converted, convert(x))
	}
	return converted
}

// Distinct returns the texts that the items have, each once and in the order of the items. It omits empty ones.
func Distinct[T any](all []T, textOf func(T) string) (texts []string) {
	for _, x := range all {
		if text := textOf(x); text != "" && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return texts
}

// Valid returns the VALID runs.
func Valid(runs []*record.Run) []*record.Run {
	return Where(runs, func(r *record.Run) bool { return r.Verdict.Valid })
}
