package ab

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/difference"
	"raftrig/internal/analysis/effect"
	"raftrig/internal/analysis/stats"
	"raftrig/internal/analysis/swept"
	"raftrig/internal/render"
	"raftrig/internal/results/quick"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// abResult is the result in JSON.
type abResult struct {
	A           string              `json:"a"`
	B           string              `json:"b"`
	VersionA    string              `json:"a_version,omitempty"`
	VersionB    string              `json:"b_version,omitempty"`
	Voters      int                 `json:"voters,omitempty"`
	Pairs       int                 `json:"pairs"`
	Differences []stats.Difference  `json:"differences"`
	Changed     []record.Difference `json:"changed"`
	Slower      bool                `json:"slower"`
	// Threshold, if there is one, decides the exit status instead of Slower.
	Threshold *thresholdResult `json:"threshold,omitempty"`
	// Figures has the Differences and the costs, with their values.
	Figures  effect.Figures `json:"figures"`
	Costlier bool           `json:"costlier"`
	// FurtherA and FurtherB have the medians of the figures of table.Further. They are not tested.
	FurtherA table.Values `json:"a_further,omitempty"`
	FurtherB table.Values `json:"b_further,omitempty"`
	// Invalid counts the INVALID runs, which are included.
	Invalid int `json:"invalid"`
	// Cold counts the runs that were measured before JIT compilation had settled.
	Cold int `json:"cold,omitempty"`
	// Bounds lists each side's percentiles that are not exact.
	Bounds []string `json:"bounds,omitempty"`
	// Failures says which side's requests failed.
	Failures []string    `json:"failures,omitempty"`
	Quick    *quick.Note `json:"quick,omitempty"`
}

func (t *abTest) Report() (_ render.Result, err error) {
	switch {
	case t.a.Violated() || t.b.Violated(): // that is the result
		return nil, nil
	case t.a.Ended() || t.b.Ended():
		return nil, study.ErrUnreported
	}
	r := abResult{A: side(&t.a), B: side(&t.b), Failures: difference.Failures(slices.Values(t.runs))}
	r.VersionA, r.VersionB, r.Voters = t.a.Version(), t.b.Version(), t.a.Voters()
	sides := map[bool][]ladder.Row{}
	for _, run := range t.runs {
		sides[run.B] = append(sides[run.B], run.Row)
		if run.Invalid() != nil {
			r.Invalid++
		}
		if run.Cold() {
			r.Cold++
		}
	}
	for _, side := range []string{"A", "B"} {
		if bounds := swept.Bounds(sides[side == "B"]...); bounds != "" {
			r.Bounds = append(r.Bounds, side+"'s latency is only a bound: "+bounds)
		}
	}
	r.FurtherA, r.FurtherB = swept.MeasureFurther(sides[false]...), swept.MeasureFurther(sides[true]...)
	r.Differences, r.Pairs, _ = stats.Compare(t.runs, t.Alpha())
	r.Slower = slices.ContainsFunc(r.Differences, stats.Difference.Worse)
	if t.threshold != nil {
		if r.Threshold = t.threshold.judge(r.Differences, t.runs...); r.Threshold.Result == undecided {
			r.Threshold.advise(r.Differences, t.runs)
		}
	}
	r.Figures = effect.Of(t.runs, t.Alpha())
	r.Costlier = r.Figures.Costlier()
	if r.Changed, err = difference.Alike([]string{r.A, r.B}, slices.Values(t.runs), nil); err != nil {
		return nil, exit.Usagef("%w", err)
	}
	if t.quick {
		r.Quick = quick.New(undetected(r.Differences), quick.Fewer(t.Pairs, fullPairs, "pairs"), study.ShorterWindow(&t.a, "run"))
	}
	return render.With(r, t.document(r)), r.status()
}

func (t *abTest) document(r abResult) render.Document {
	changed := render.Table{{"what changed", "A", "B"}, {"asked for", r.A, r.B}}
	for _, d := range r.Changed {
		absent := "unknown"
		if d.Name == "server."+record.Profile { // an identity omits the default
			absent = record.Tuned
		}
		changed = append(changed, []string{d.Name, cmp.Or(d.A, absent), cmp.Or(d.B, absent)})
	}
	var notes render.Lines
	for _, note := range slices.Concat(r.Figures.Conclusion(), r.Threshold.conclusion(), r.Failures, r.Bounds, difference.Caveats(t.runs, t.Alpha())) {
		notes = append(notes, note+".")
	}
	if r.Cold > 0 {
		notes = append(notes, fmt.Sprintf("%d of %d runs are cold: JIT compilation had not settled.", r.Cold, len(t.runs)))
	}
	if r.Invalid > 0 {
		notes = append(notes, fmt.Sprintf("%d of %d runs are INVALID: noise widens the intervals, but the random order favors neither side.", r.Invalid, len(t.runs)))
	}
	return render.Document{r.Figures.Table(), notes, r.further(), changed, r.Quick.Lines(), study.Servers(&t.a, &t.b)}
}

// further has the medians of the further figures. A test of each would raise the false-positive rate of the comparison.
func (r *abResult) further() table.Table {
	t := table.Table{Header: []string{"not tested", "A", "B"}}
	for _, f := range table.Union(r.FurtherA.Figures(), r.FurtherB.Figures()) {
		t.Add([]string{f.Heading}, table.Cell{r.FurtherA.Of(f)}, table.Cell{r.FurtherB.Of(f)})
	}
	return t
}

// status depends only on the tests, and not on the verdicts of the runs.
func (r *abResult) status() error {
	hasMedian := slices.ContainsFunc(r.Differences, func(d stats.Difference) bool { return d.Figure == stats.Metrics[1].Name })
	switch t := r.Threshold; {
	case t != nil && t.Result == exceeded:
		return study.Negative(fmt.Sprint("side B is slower by more than ", t.Percent))
	case t != nil && t.Result == undecided:
		return study.Unproven(fmt.Sprintf("the threshold of %v is undecided; %s", t.Percent, t.remedy))
	case t == nil && r.Slower:
		return study.Negative("side B is slower")
	case !hasMedian:
		return study.Unproven("the comparison is undecided, because too few runs acknowledged enough requests: use a longer MEASURE, or check each side with client")
	}
	return nil
}

// undetected says which changes a comparison may have missed.
func undetected(differences []stats.Difference) string {
	var effects []string
	for _, d := range differences {
		if !d.Differs {
			effects = append(effects, fmt.Sprintf("%.1f%% (%s)", d.Visible, d.Figure))
		}
	}
	text := fmt.Sprintf("the false-positive rate is still at most %g%%", 100*stats.Alpha)
	if effects == nil {
		return text + ", and the intervals bound each change"
	}
	return text + ", but a change may be missed below " + strings.Join(effects, ", ")
}
