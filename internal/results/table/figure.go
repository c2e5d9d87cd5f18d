package table

import (
	"math"
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/record"
)

// Unit is the unit in which a figure's samples are stored. The figure's [Format] may print them in another.
type Unit string

// The units.
const (
	Microseconds   Unit = "us"
	Millis         Unit = "ms"
	Seconds        Unit = "s"
	PerSecond      Unit = "1/s"
	Bytes          Unit = "B"
	Megabytes      Unit = "MB" // of 1e6 bytes
	Mebibytes      Unit = "MiB"
	BytesPerSecond Unit = "B/s"
	Cores          Unit = "cores"
	Count          Unit = "count"
	Ratio          Unit = "ratio"
	Percent        Unit = "%"
)

// Direction says which values of a figure are better. It is empty if neither are.
type Direction string

// The directions.
const (
	Lower  Direction = "lower"
	Higher Direction = "higher"
)

// Figure declares a quantity that runs measure. The JSON tags say what a saved result keeps of it.
type Figure struct {
	// Key names the figure in JSON. By convention it ends with the unit, as p99_us does.
	Key string `json:"key"`
	// Heading is the title of the figure's column.
	Heading string    `json:"-"`
	Unit    Unit      `json:"unit,omitempty"`
	Format  Format    `json:"format"`
	Better  Direction `json:"better,omitempty"`
	// Of takes the samples from repetitions of one run. It is nil for a figure that an analysis computes, such as an estimate.
	Of func(runs ...*record.Run) results.Value `json:"-"`
	// SLO is set if the figure is shown because an SLO bounds this percentile.
	SLO *results.SLOPercentile `json:"-"`
}

// Is reports whether both are the same quantity, whatever their headings and formats.
func (f Figure) Is(other Figure) bool { return f.Key == other.Key }

// KeyOf makes a key of a figure's name: that of "disk B/write" is disk_b_per_write.
func KeyOf(name string) string {
	words := strings.NewReplacer("/", " per ", ",", " ", "'", "").Replace(strings.ToLower(name))
	return strings.Join(strings.Fields(words), "_")
}

// PerRun makes a Figure.Of from the sample of one run. Several are combined by [results.Pool].
func PerRun(sampleOf func(*record.Run) (results.Sample, bool)) func(...*record.Run) results.Value {
	return func(runs ...*record.Run) results.Value { return results.Pool(runs, sampleOf) }
}

// Named returns a copy of the figure under another heading.
func (f Figure) Named(heading string) Figure {
	f.Heading = heading
	return f
}

// In returns a copy of the figure in another format.
func (f Figure) In(format Format) Figure {
	f.Format = format
	return f
}

// The following return a [Value], which is a figure together with its samples, a [results.Value].

// Measure takes the samples from repetitions of one run. It requires Of.
func (f Figure) Measure(runs ...*record.Run) Value { return f.With(f.Of(runs...)) }

// With returns the figure with samples that were taken elsewhere, such as from CSV rows.
func (f Figure) With(v results.Value) Value { return Value{Figure: f, Value: v} }

// Samples returns the figure with exact samples in any order. It is unknown without any.
func (f Figure) Samples(samples []float64) Value {
	return f.With(results.Value{Samples: slices.Sorted(slices.Values(samples))})
}

// Number returns the figure with one exact sample. It is unknown for NaN.
func (f Figure) Number(x float64) Value {
	if math.IsNaN(x) {
		return Value{Figure: f}
	}
	return f.With(results.Value{Samples: []float64{x}})
}

// Positive is like Number, but also takes 0 to mean unknown, as the fields of a record do.
func (f Figure) Positive(x float64) Value {
	if x > 0 {
		return f.Number(x)
	}
	return Value{Figure: f}
}
