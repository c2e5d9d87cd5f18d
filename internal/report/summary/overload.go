package summary

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/results"
	"raftrig/record"
)

// overload suggests a rate that the system can sustain.
func overload(w io.Writer, r *record.Run) {
	if explain.Overloaded(r) {
		fmt.Fprintln(w, explain.Overload(r))
	}
}

// answer returns a run's diagnosis and verdict such that they agree on one remedy. For an
// overload, the brief form has one cause, and one reason in place of the symptoms.
func answer(r *record.Run, brief bool) (*record.Diagnosis, record.Verdict) {
	d, v := explain.Answer(r), r.Verdict
	v.Reasons = explain.Reasons(r)
	switch {
	case !brief:
	case explain.Overloaded(r):
		symptom := func(why record.Reason) bool { return explain.Symptom(r, why) }
		codes := record.Verdict{Reasons: results.Where(v.Reasons, symptom)}.Codes()
		one := record.Reason{Code: strings.Join(codes, ", "), Text: "caused by the overload"}
		d.Causes, v.Reasons = d.Causes[:1], slices.Insert(slices.DeleteFunc(v.Reasons, symptom), 0, one)
	case explain.Advises(d.Causes[0]):
		v.Reasons = explain.WithoutLoadAdvice(v.Reasons)
	}
	return d, v
}
