package table

import (
	"time"

	"raftrig/internal/results"
)

// Value is a figure as some runs have measured it: its samples, its bound and those runs.
type Value struct {
	Figure Figure
	results.Value
	// Invalid is set if the samples are from INVALID runs.
	Invalid bool
	// Estimate is set if the samples are an estimate and the ends of its range, and no measurements.
	Estimate bool
}

// unknown is printed for a value without samples.
const unknown = "-"

// String returns the median with its bound, in the figure's format.
func (v Value) String() string {
	if !v.Known() {
		return unknown
	}
	format := v.Figure.Format
	text := format.Marks.bound(v.Bound) + format.Number(v.Median())
	if v.Cold && format.Marks == Words {
		text += ", cold"
	}
	return text
}

// In returns the value in another format.
func (v Value) In(format Format) Value {
	v.Figure.Format = format
	return v
}

// Bounded returns the value with a bound, unless it is unknown.
func (v Value) Bounded(b results.Bound) Value {
	v.Bound = b.If(v.Known())
	return v
}

// From returns the value with the starts of the runs behind it. Those that are zero are unknown, and left out.
func (v Value) From(runs ...time.Time) Value {
	v.Runs = results.Where(runs, func(started time.Time) bool { return !started.IsZero() })
	return v
}

// Range returns a cell with the lowest and the highest sample of a known value.
func (v Value) Range(separator string) Cell {
	return Cell{v.Figure.Number(v.Low()), Text(separator), v.Figure.Number(v.High())}
}
