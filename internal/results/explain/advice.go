package explain

import (
	"regexp"
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/diagnosis"
	"raftrig/record"
)

// withdrawn removes the advice that earlier releases stored within other text.
var withdrawn = strings.NewReplacer(
	", or raise the election timeout", "",
	", for example with fio", "",
	" until you compact and defragment (etcdctl compact, etcdctl defrag)", "",
	"; then run etcdctl alarm disarm", "",
)

// withCurrentAdvice keeps the findings of an earlier release, but none of its advice, some of
// which loses data. A finding gets new advice only if today's rules make it too.
func withCurrentAdvice(stored *record.Diagnosis, r *record.Run) *record.Diagnosis {
	if stored.AdviceRevision >= diagnosis.AdviceRevision {
		return stored
	}
	d, now := *stored, guarded(diagnosis.Of, r)
	d.AdviceRevision = diagnosis.AdviceRevision
	d.Causes = results.Map(d.Causes, func(c record.Cause) record.Cause {
		c = withoutAdvice(c)
		if i := slices.IndexFunc(now.Causes, func(x record.Cause) bool { return x.Name == c.Name }); i >= 0 {
			c.Advice = now.Causes[i].Advice
		}
		return c
	})
	d.Elections = results.Map(d.Elections, func(e record.Election) record.Election {
		e.Cause, e.TimeoutMS = withoutAdvice(e.Cause), 0
		if i := slices.IndexFunc(now.Elections, func(x record.Election) bool { return x.AtS == e.AtS && x.Cause.Name == e.Cause.Name }); i >= 0 {
			e.Cause.Advice, e.TimeoutMS = now.Elections[i].Cause.Advice, now.Elections[i].TimeoutMS
		}
		return e
	})
	return &d
}

func withoutAdvice(c record.Cause) record.Cause {
	c.Advice, c.Evidence = "", results.Map(c.Evidence, withdrawn.Replace)
	return c
}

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
			reasons[i].Text = withdrawn.Replace(why.Text)
		}
	}
	return reasons
}

// WithoutLoadAdvice returns a copy of the reasons that leaves the remedy for an overload to the diagnosis.
func WithoutLoadAdvice(reasons []record.Reason) []record.Reason {
	reasons = slices.Clone(reasons)
	for i, why := range reasons {
		reasons[i].Text = loadAdvice.ReplaceAllString(withdrawn.Replace(why.Text), "")
	}
	return reasons
}
