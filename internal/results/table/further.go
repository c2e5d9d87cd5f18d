package table

import (
	"encoding/json"
	"maps"
	"slices"

	"raftrig/internal/results"
	"raftrig/record"
)

// Further lists the figures that results show of a run in addition to their own. It is the only such list: a
// figure that is appended here is in a run's summary, a sweep's CSV file, and the tables, JSON and charts of
// the commands that measure a load. It needs a Key, a Heading, a Unit and Of.
//
// The list depends only on the percentiles that the run's SLO bounds, because a CSV row has those but no record.
func Further(slo []results.SLOPercentile) []Figure {
	figures := results.Map(slo, SLOPercentile)
	return Union(figures) // an SLO may bound a percentile twice
}

// FurtherOf returns the further figures of some runs.
func FurtherOf(runs ...*record.Run) (figures []Figure) {
	for _, r := range runs {
		figures = Union(figures, Further(results.SLOPercentiles(r)))
	}
	return figures
}

// SLOPercentile is the latency that a bound of an SLO is about, under the name that it has there.
func SLOPercentile(p results.SLOPercentile) Figure {
	f := Percentile(results.All, p.Rank)
	f.Key, f.Heading, f.Of, f.SLO = p.String()+"_us", p.String(), p.Latency, &p
	return f
}

// Union joins lists of figures. Of those with the same key, it keeps the first.
func Union(lists ...[]Figure) (union []Figure) {
	for _, f := range slices.Concat(lists...) {
		if !slices.ContainsFunc(union, f.Is) {
			union = append(union, f)
		}
	}
	return union
}

// WithoutP50AndP99 is for a result that shows those two anyway. An SLO often names one of them.
func WithoutP50AndP99(figures []Figure) []Figure {
	return results.Where(figures, func(f Figure) bool { return !f.Is(P50) && !f.Is(P99) })
}

// Values are several figures of the same runs. In the JSON of a command, they are an object with
// the median and the bound of each known one, by its key.
type Values []Value

// MeasureAll returns the figures that the runs have enough requests for.
func MeasureAll(figures []Figure, runs ...*record.Run) Values {
	return Known(results.Map(figures, func(f Figure) Value { return f.Measure(runs...) }))
}

// MeasureFurther returns the further figures of a run, for a result that shows its p50 and p99 anyway.
func MeasureFurther(r *record.Run) Values { return MeasureAll(WithoutP50AndP99(FurtherOf(r)), r) }

// Known returns the values that have samples, or nil if none has.
func Known(all []Value) (known Values) {
	for _, v := range all {
		if v.Known() {
			known = append(known, v)
		}
	}
	return known
}

// Figures returns those that the values are of.
func (all Values) Figures() []Figure {
	return results.Map(all, func(v Value) Figure { return v.Figure })
}

// Of returns the value of a figure, which is unknown if there is none.
func (all Values) Of(f Figure) Value {
	if i := slices.IndexFunc(all, func(v Value) bool { return f.Is(v.Figure) }); i >= 0 {
		return all[i]
	}
	return Value{Figure: f}
}

// MarshalJSON implements json.Marshaler.
func (all Values) MarshalJSON() ([]byte, error) {
	byKey := map[string]results.Sample{}
	for _, v := range all {
		byKey[v.Figure.Key] = results.Sample{Value: v.Median(), Bound: v.Bound}
	}
	return json.Marshal(byKey)
}

// UnmarshalJSON implements json.Unmarshaler. The figures get only their keys.
func (all *Values) UnmarshalJSON(data []byte) error {
	var byKey map[string]results.Sample
	if err := json.Unmarshal(data, &byKey); err != nil {
		return err
	}
	*all = results.Map(slices.Sorted(maps.Keys(byKey)), func(key string) Value {
		return Figure{Key: key}.Number(byKey[key].Value).Bounded(byKey[key].Bound)
	})
	return nil
}
