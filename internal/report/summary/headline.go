package summary

import (
	"fmt"
	"io"
	"strings"

	"raftrig/internal/results/proof"
	"raftrig/record"
)

// headline prints the result in one line. It must not begin with "verdict:", which scripts
// expect to find once.
func headline(w io.Writer, r *record.Run) {
	fmt.Fprintf(w, "%s: %s req/s", r.Product, perSecond(r.Throughput()))
	fmt.Fprintf(w, "   p50 %s   p99 %s", percentile(r.Latency, 50), percentile(r.Latency, 99))
	switch codes := r.Verdict.Codes(); {
	case proof.Violated(r):
		fmt.Fprint(w, "   VIOLATED")
	case r.Verdict.Valid:
		fmt.Fprint(w, "   ", r.Verdict.Word())
	case len(codes) == 0:
		fmt.Fprint(w, "   INVALID")
	case len(codes) > 3:
		fmt.Fprintf(w, "   INVALID (%s, ...)", strings.Join(codes[:2], ", "))
	default:
		fmt.Fprintf(w, "   INVALID (%s)", strings.Join(codes, ", "))
	}
	if r.Cold() != "" && !r.Verdict.Has("cold") {
		fmt.Fprint(w, "   cold")
	}
	if o := r.Objective(); o != nil {
		fmt.Fprintf(w, "   SLO %s", o.Word())
	}
	fmt.Fprintln(w)
}
