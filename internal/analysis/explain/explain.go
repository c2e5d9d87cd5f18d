// Package explain selects the diagnosis that an output shows for a run, for repeats of a run and
// for a limit that a search has found. The rules and their text are in package diagnosis.
package explain

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/record"
)

// Run returns the diagnosis that a run printed, with current advice, or makes one for a record that has none.
func Run(r *record.Run) *record.Diagnosis {
	if d := r.Diagnosis; d != nil && len(d.Causes) > 0 {
		return withCurrentAdvice(guarded(diagnosis.Stored, r), r)
	}
	return guarded(diagnosis.Of, r)
}

// guarded keeps a rule that panics, or a figure that JSON cannot hold, from losing the record.
func guarded(diagnose func(*record.Run) *record.Diagnosis, r *record.Run) (d *record.Diagnosis) {
	defer func() {
		failure := recover()
		if failure == nil {
			_, failure = json.Marshal(d)
		}
		if failure != nil {
			d = &record.Diagnosis{Causes: []record.Cause{{
				Name: diagnosis.Unknown, Summary: fmt.Sprint("the diagnosis failed: ", failure), Advice: "report this bug in raftrig, with the record",
			}}}
		}
	}()
	return diagnose(r)
}

// Cause returns a run's most important cause.
func Cause(r *record.Run) record.Cause { return Run(r).Causes[0] }

// Repeats describes each first cause among the runs that count, the commonest first, with the
// measurements of its run of median throughput. The lower bound that it states is the median of
// the runs that count, as in their table. If no run counts, all do.
func Repeats(runs []*record.Run, counts func(*record.Run) bool, brief bool) (lines []string) {
	var counted []int // indexes of runs
	all := !slices.ContainsFunc(runs, counts)
	for i, r := range runs {
		if all || counts(r) {
			counted = append(counted, i)
		}
	}
	byCause := rank.GroupBy(counted, func(i int) string { return Cause(runs[i]).Name })
	slices.SortStableFunc(byCause, func(a, b []int) int { return cmp.Compare(len(b), len(a)) })
	throughput := func(i int) float64 { return runs[i].Throughput() }
	for i, same := range byCause {
		slices.SortStableFunc(same, func(a, b int) int { return cmp.Compare(throughput(a), throughput(b)) })
		shown := same[len(same)/2]
		d := sustaining(runs[shown], results.Median(results.Map(counted, throughput)))
		lines = append(lines, diagnosis.Lines(d, brief || i > 0)...)
		if len(runs) > 1 {
			lines = append(lines, fmt.Sprintf("This was the cause in %d of %d counted runs; the measurements are from run %d.", len(same), len(counted), shown+1))
		}
	}
	return lines
}

// sustaining is a run's Answer, with that rate as its lower bound instead of the run's own.
func sustaining(r *record.Run, rate float64) *record.Diagnosis {
	d := Answer(r)
	d.Causes = results.Map(d.Causes, func(c record.Cause) record.Cause {
		c.Summary = strings.Replace(c.Summary, diagnosis.Sustains(r.Throughput()), diagnosis.Sustains(rate), 1)
		return c
	})
	return d
}

// BesideFaults is Repeats for runs with a script. It is empty unless one has more to say than that
// its cluster was healthy or was not diagnosed.
func BesideFaults(runs []*record.Run, counts func(*record.Run) bool) []string {
	notable := func(r *record.Run) bool {
		d := Run(r)
		return len(d.Log) > 0 || !d.Healthy && d.Scope != record.NotDiagnosed
	}
	if !slices.ContainsFunc(runs, notable) {
		return nil
	}
	return Repeats(runs, counts, true)
}
