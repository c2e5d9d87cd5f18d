package results

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/record"
)

// Requests selects those of a run that a latency covers.
type Requests string

// The floor of All is that of a write, so with reads it is no limit for their latency.
const (
	All    Requests = "all"
	Writes Requests = "writes"
	Reads  Requests = "reads"
)

// Apart returns the requests that have results of their own in a load with this share of reads.
// That is All alone without reads.
func Apart(reads float64) []Requests {
	switch {
	case reads <= 0:
		return []Requests{All}
	case reads >= 1:
		return []Requests{Reads}
	}
	return []Requests{Writes, Reads}
}

// Mixed reports whether a load with this share of reads has writes and reads.
func Mixed(reads float64) bool { return len(Apart(reads)) > 1 }

// Rows is Apart for a table that also has figures which only all requests together have, such as a
// rate. Those belong in the first row.
func Rows(reads float64) []Requests {
	if !Mixed(reads) {
		return Apart(reads)
	}
	return []Requests{All, Writes, Reads}
}

// Labeled returns the header of such a table, or the settings of a row. With reads, the label follows the first.
func Labeled(row []string, label Requests, reads float64) []string {
	if reads <= 0 {
		return row
	}
	return slices.Concat(row[:1], []string{string(label)}, row[1:])
}

// Latency is the function Latency for these requests, with their own floor.
func (q Requests) Latency(rank float64, runs ...*record.Run) Value {
	return Pool(runs, func(r *record.Run) (Sample, bool) { return q.Sample(rank, r) })
}

// Sample returns a run's percentile in microseconds, and whether it had enough requests for it.
func (q Requests) Sample(rank float64, r *record.Run) (Sample, bool) {
	floor := r.Floor
	if q == Reads {
		floor = r.ReadFloor
	}
	return latencySample(r, q.distribution(r), rank, floor())
}

func (q Requests) distribution(r *record.Run) record.Distribution {
	if q == All || q == Writes && r.Knobs.Reads == 0 || q == Reads && r.Knobs.Reads == 1 {
		return r.Latency
	}
	return r.Kinds[string(q)].Latency
}

// Timing is the latency of some requests and their floor, as JSON has them. 0 is unknown.
type Timing struct {
	P50US    float64 `json:"p50_us,omitempty"`
	P99US    float64 `json:"p99_us,omitempty"`
	P50Bound Bound   `json:"p50_bound,omitempty"`
	P99Bound Bound   `json:"p99_bound,omitempty"`
	FloorUS  float64 `json:"floor_us,omitempty"`
}

// Timing pools the runs as Latency does.
func (q Requests) Timing(runs ...*record.Run) Timing {
	p50, p99 := q.Latency(50, runs...), q.Latency(99, runs...)
	return Timing{p50.Median(), p99.Median(), p50.Bound, p99.Bound, p50.FloorUS}
}

// Latencies returns p50 and p99 as values with one sample each.
func (t Timing) Latencies() (p50, p99 Value) {
	value := func(us float64, bound Bound) Value {
		if us == 0 {
			return Value{}
		}
		return Value{Samples: []float64{us}, Bound: bound, FloorUS: t.FloorUS}
	}
	return value(t.P50US, t.P50Bound), value(t.P99US, t.P99Bound)
}

// FloorNote returns a sentence on the lowest and highest floor of some requests' timings, with the
// latencies in the given format. It is empty if none has a floor.
func (q Requests) FloorNote(timings []Timing, format func(us float64) string) string {
	floors := Where(Map(timings, func(t Timing) float64 { return t.FloorUS }), func(us float64) bool { return us > 0 })
	if len(floors) == 0 {
		return ""
	}
	text := strings.Join(slices.Compact([]string{format(slices.Min(floors)), format(slices.Max(floors))}), " to ")
	return fmt.Sprintf("Floor of %s: %s.", q, text)
}

// Split has the writes and the reads of a load as separate results. It is zero for a load without reads.
type Split struct {
	Writes Timing `json:"writes,omitzero"`
	Reads  Timing `json:"reads,omitzero"`
}

// SplitOf pools runs of one load.
func SplitOf(runs ...*record.Run) Split {
	if len(runs) == 0 || runs[0].Knobs.Reads == 0 {
		return Split{}
	}
	return Split{Writes.Timing(runs...), Reads.Timing(runs...)}
}

// Of returns the Timing of the writes or of the reads. That of All is zero.
func (s Split) Of(q Requests) Timing { return map[Requests]Timing{Writes: s.Writes, Reads: s.Reads}[q] }
