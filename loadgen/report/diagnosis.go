package report

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"raftrig/internal/results/diagnosis"
	"raftrig/record"
)

func causes(w io.Writer, d *record.Diagnosis, brief bool) {
	fmt.Fprintln(w, strings.Join(diagnosis.Lines(d, brief), "\n"))
}

// belowCapacity reports whether a cause makes a run fall behind although the system could
// sustain its rate.
func belowCapacity(c record.Cause) bool {
	return slices.Contains([]string{diagnosis.LoadGenerator, diagnosis.Concurrency, diagnosis.Pauses, diagnosis.DiskStalls, diagnosis.Snapshots}, c.Name)
}

// loadAdvice matches what the verdict advises for any run that fell behind.
var loadAdvice = regexp.MustCompile(`: (check for a stalled node, or )?lower RATE( or raise MAX_INFLIGHT|, or check the server logs)?$`)

// withoutLoadAdvice leaves the remedy for an overload to a cause that has one.
func withoutLoadAdvice(v record.Verdict, c record.Cause) record.Verdict {
	if c.Name == diagnosis.Unknown || c.Advice == "" {
		return v
	}
	v.Reasons = slices.Clone(v.Reasons)
	for i, why := range v.Reasons {
		v.Reasons[i].Text = loadAdvice.ReplaceAllString(why.Text, "")
	}
	return v
}
