package report

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/diagnosis"
	"raftrig/internal/results/explain"
	"raftrig/record"
)

// overload suggests a rate that the system can sustain.
func overload(w io.Writer, r *record.Run) {
	if explain.Overloaded(r) {
		fmt.Fprintf(w, "overloaded: the offered %s req/s exceeds capacity (about %s req/s); %s\n",
			shortRate(float64(r.Knobs.Rate)), shortRate(r.Throughput()), lowerRate(r))
	}
}

// lowerRate advises 80% of the capacity, rounded down to two digits, which leaves room for a queue to drain.
func lowerRate(r *record.Run) string {
	rate := 0.8 * r.Throughput()
	unit := max(1, math.Pow(10, math.Floor(math.Log10(rate))-1))
	return fmt.Sprintf("try RATE=%s or lower", shortRate(math.Floor(rate/unit)*unit))
}

// answer returns a run's diagnosis and verdict such that they agree on one remedy. For an
// overload, the brief form has one cause, and one reason in place of the symptoms.
func answer(r *record.Run, brief bool) (*record.Diagnosis, record.Verdict) {
	d, v := *explain.Run(r), r.Verdict
	v.Reasons = explain.Reasons(r)
	first := d.Causes[0]
	advises := first.Name != diagnosis.Unknown && first.Advice != ""
	drained := slices.Contains(reasonCodes(v), "backlog")
	if !drained && !explain.Overloaded(r) {
		if brief && advises {
			v.Reasons = explain.WithoutLoadAdvice(v.Reasons)
		}
		return &d, v
	}
	d.Causes = results.Map(d.Causes, func(c record.Cause) record.Cause { c.Advice = ""; return c })
	if drained { // the causes are those of catching up, and the reason has the remedy
		return &d, v
	}
	d.Causes[0].Advice = lowerRate(r)
	if advises && !(first.Name == diagnosis.ServerCPU && explain.FillsSharedHost(r)) {
		d.Causes[0].Advice = "to sustain the offered rate instead, " + first.Advice
	}
	if brief {
		symptom := func(why record.Reason) bool { return explain.Symptom(r, why) }
		codes := reasonCodes(record.Verdict{Reasons: results.Where(v.Reasons, symptom)})
		one := record.Reason{Code: strings.Join(codes, ", "), Text: "caused by the overload"}
		d.Causes, v.Reasons = d.Causes[:1], slices.Insert(slices.DeleteFunc(v.Reasons, symptom), 0, one)
	}
	return &d, v
}
