package explain

import (
	"regexp"
	"slices"

	"raftrig/record"
)

// BelowCapacity reports whether a cause makes a run fall behind although the system could
// sustain its rate. The achieved rate is then no capacity, and a lower RATE no remedy.
func BelowCapacity(c record.Cause) bool {
	return slices.Contains([]string{"load-generator", "concurrency", "pauses", "disk-stalls", "snapshots"}, c.Name)
}

// loadAdvice matches what the verdict advises for any run that fell behind.
var loadAdvice = regexp.MustCompile(`: (check for a stalled node, or )?lower RATE( or raise MAX_INFLIGHT|, or check the server logs)?$`)

// Reasons returns the reasons of a run's verdict, without advice that its diagnosis contradicts.
func Reasons(r *record.Run) []record.Reason {
	if len(r.Verdict.Reasons) == 0 {
		return r.Verdict.Reasons
	}
	c := Cause(r)
	reasons := WithoutLoadAdvice(r.Verdict.Reasons)
	for i, why := range r.Verdict.Reasons {
		// Drops already advise a higher MAX_INFLIGHT.
		if !BelowCapacity(c) || c.Name == "concurrency" && why.Code == "dropped" {
			reasons[i] = why
		}
	}
	return reasons
}

// WithoutLoadAdvice returns a copy of the reasons that leaves the remedy for an overload to the diagnosis.
func WithoutLoadAdvice(reasons []record.Reason) []record.Reason {
	reasons = slices.Clone(reasons)
	for i, why := range reasons {
		reasons[i].Text = loadAdvice.ReplaceAllString(why.Text, "")
	}
	return reasons
}
