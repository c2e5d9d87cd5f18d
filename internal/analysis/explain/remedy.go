package explain

import (
	"fmt"
	"math"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/results"
	"raftrig/record"
)

// Answer is [Run] with one remedy for a run that was overloaded or drained a backlog.
// Outputs for people use it; a record keeps the advice of every cause.
func Answer(r *record.Run) *record.Diagnosis {
	d, overloaded := *Run(r), Overloaded(r)
	if !overloaded && !r.Verdict.Backlogged() {
		return new(withoutAdviceOnFaults(d, r))
	}
	first := d.Causes[0]
	d.Causes = results.Map(d.Causes, func(c record.Cause) record.Cause { c.Advice = ""; return c })
	switch {
	case !overloaded: // the causes are those of catching up, and the verdict has the remedy
	case Advises(first) && !(first.Name == diagnosis.ServerCPU && FillsSharedHost(r)):
		d.Causes[0].Advice = "to sustain the offered rate instead, " + first.Advice
	default:
		d.Causes[0].Advice = LowerRate(r)
	}
	return &d
}

// Advises reports whether a cause is known and has a remedy.
func Advises(c record.Cause) bool { return c.Name != diagnosis.Unknown && c.Advice != "" }

// LowerRate advises 80% of the capacity, rounded down to two digits, which leaves room for a queue to drain.
func LowerRate(r *record.Run) string {
	rate := 0.8 * r.Throughput()
	unit := max(1, math.Pow(10, math.Floor(math.Log10(rate))-1))
	return fmt.Sprintf("try RATE=%s or lower", ShortRate(math.Floor(rate/unit)*unit))
}

// ShortRate formats a rate as RATE accepts it, with three digits from 10k.
func ShortRate(rate float64) string {
	switch {
	case rate >= 999.5e3:
		return fmt.Sprintf("%.3gM", rate/1e6)
	case rate >= 9999.5:
		return fmt.Sprintf("%.3gk", rate/1e3)
	}
	return fmt.Sprintf("%.0f", rate)
}
