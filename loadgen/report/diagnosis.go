package report

import (
	"fmt"
	"io"
	"strings"

	"raftrig/internal/results/diagnosis"
	"raftrig/internal/results/explain"
	"raftrig/record"
)

// diagnosed returns a copy of a run that has a diagnosis, and no advice that contradicts it.
func diagnosed(r *record.Run) *record.Run {
	run := *r
	run.Diagnosis = explain.Run(r)
	run.Verdict.Reasons = explain.Reasons(&run)
	return &run
}

func causes(w io.Writer, d *record.Diagnosis, brief bool) {
	fmt.Fprintln(w, strings.Join(diagnosis.Lines(d, brief), "\n"))
}
