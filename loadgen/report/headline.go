package report

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"raftrig/internal/results/proof"
	"raftrig/record"
)

// headline prints the result in one line. It must not begin with "verdict:", which scripts
// expect to find once.
func headline(w io.Writer, r *record.Run) {
	fmt.Fprintf(w, "%s: %s req/s", r.Product, perSecond(r.Throughput()))
	for _, rank := range []float64{50, 99} {
		text := "-"
		if p, ok := r.Latency.Figure(rank); ok {
			text = p.Bound() + duration(p.US)
		}
		fmt.Fprintf(w, "   p%g %s", rank, text)
	}
	switch codes := reasonCodes(r.Verdict); {
	case proof.Violated(r):
		fmt.Fprint(w, "   VIOLATED")
	case r.Verdict.Valid:
		fmt.Fprint(w, "   VALID")
	case len(codes) == 0:
		fmt.Fprint(w, "   INVALID")
	case len(codes) > 3:
		fmt.Fprintf(w, "   INVALID (%s, ...)", strings.Join(codes[:2], ", "))
	default:
		fmt.Fprintf(w, "   INVALID (%s)", strings.Join(codes, ", "))
	}
	if r.Cold() != "" {
		fmt.Fprint(w, "   cold")
	}
	if o := r.Objective(); o != nil {
		fmt.Fprintf(w, "   SLO %s", o.Word())
	}
	fmt.Fprintln(w)
}

// overload suggests a rate that the system can sustain.
func overload(w io.Writer, r *record.Run) {
	if capacity := r.Throughput(); overloaded(r) && capacity >= 2 {
		// 80% of it, rounded down to two digits, leaves room for the queue to drain.
		unit := max(1, math.Pow(10, math.Floor(math.Log10(0.8*capacity))-1))
		fmt.Fprintf(w, "overloaded: the offered %s req/s exceeds capacity (about %s req/s); try RATE=%s or lower\n",
			shortRate(float64(r.Knobs.Rate)), shortRate(capacity), shortRate(math.Floor(0.8*capacity/unit)*unit))
	}
}

func reasonCodes(v record.Verdict) (codes []string) {
	for _, r := range v.Reasons {
		if !slices.Contains(codes, r.Code) {
			codes = append(codes, r.Code)
		}
	}
	return codes
}

// overloaded reports whether the system kept answering, but more slowly than requests were
// offered. A stall, an election or errors also lower the achieved rate, but the capacity
// cannot be inferred from those.
func overloaded(r *record.Run) bool {
	codes := reasonCodes(r.Verdict)
	if r.Knobs.Mode != "open" || !r.Steady() || !slices.ContainsFunc(codes, record.ByLoad) {
		return false
	}
	seconds, behind := 0, 0
	for _, s := range r.Series {
		if s.Phase != "measure" {
			continue
		}
		seconds++
		if short := s.Offered - s.OK; s.OK > 0 && 200*short > s.Offered && 2*(s.Failed+s.Lost) < short {
			behind++
		}
	}
	m := r.Measured
	return m.DroppedNoLeader <= m.DroppedCap && (2*behind > seconds || slices.Contains(codes, "overload") && 3*behind >= seconds)
}
