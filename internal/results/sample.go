package results

import (
	"cmp"
	"slices"
	"time"

	"raftrig/record"
)

// Sample is one run's measurement of a figure, from its record or from its row in a CSV file.
// The tags are those of the JSON of compare with RAFT_GROUPS.
type Sample struct {
	Value float64 `json:"value"`
	Bound Bound   `json:"bound,omitempty"`
	// Invalid has the codes of an INVALID verdict, for figures that keep such runs.
	Invalid []string `json:"invalid,omitempty"`
	// FloorUS, Remote and Cold are as in [Value].
	FloorUS float64 `json:"-"`
	Remote  bool    `json:"-"`
	Cold    bool    `json:"-"`
	// Run is the time at which the run started, or zero if that is unknown.
	Run time.Time `json:"-"`
}

// SampleOf returns an exact sample of a run.
func SampleOf(r *record.Run, value float64) Sample {
	return Sample{Value: value, Cold: r.Cold() != "", Run: r.Started}
}

// Pool combines the samples of runs in any form. The value is unknown unless every run has a sample,
// because a median over fewer runs could put a percentile below a lower one. It is a bound once
// half of the samples are, because the median then depends on them.
func Pool[T any](runs []T, sampleOf func(T) (Sample, bool)) (v Value) {
	bounds := map[Bound]int{}
	for _, r := range runs {
		s, known := sampleOf(r)
		if !known {
			return Value{}
		}
		bounds[s.Bound]++
		v.Samples = append(v.Samples, s.Value)
		v.noteRun(s)
	}
	slices.Sort(v.Samples)
	half := max(1, (len(v.Samples)+1)/2)
	v.Bound = cmp.Or(AtLeast.If(bounds[AtLeast] >= half), AtMost.If(bounds[AtMost] >= half))
	return v
}

// Add inserts a sample. It leaves the bound to the caller, because each figure has its own rule for that.
func (v *Value) Add(s Sample) {
	i, _ := slices.BinarySearch(v.Samples, s.Value)
	v.Samples = slices.Insert(v.Samples, i, s.Value)
	v.noteRun(s)
}

func (v *Value) noteRun(s Sample) {
	v.FloorUS, v.Remote, v.Cold = max(v.FloorUS, s.FloorUS), v.Remote || s.Remote, v.Cold || s.Cold
	if !s.Run.IsZero() {
		v.Runs = append(v.Runs, s.Run)
	}
}
