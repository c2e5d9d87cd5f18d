package recheck

import (
	"cmp"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/figures"
	"raftrig/internal/study/survey"
)

// result is one product in the JSON of compare or of choose.
type result struct {
	survey.Result
	figures.CrashResult
}

// value returns a figure in its unit and what qualifies it, or 0 and the reason.
func (r result) value(kind string) (_ float64, why string, invalid bool) {
	v := map[string]results.Value{latency: r.Moderate.P50(), ceiling: r.Highest(), failover: r.Outage()}[kind]
	switch run := map[string]*survey.Measurement{latency: r.Moderate, ceiling: r.Ceiling}[kind]; {
	case kind == failover && r.OutagesInvalid:
		return 0, "INVALID", true
	case kind == failover && r.OutageOpen:
		return 0, "the service did not resume", false
	case v.Cold:
		return 0, "cold: the JIT compilers had not settled", false
	case kind == latency && v.Known():
		return v.Median() / 1e3, map[results.Bound]string{results.AtMost: "an upper bound on this host"}[v.Bound], false
	case v.IsExact():
		return v.Median(), "", false
	case run != nil && run.Invalid != nil:
		return 0, "INVALID (" + strings.Join(run.Invalid, ", ") + ")", true
	case run != nil && kind == ceiling:
		return 0, "the product's ceiling was not reached; the limit was " + r.LimitedBy, false
	}
	return 0, cmp.Or(r.Error, r.Crash, "this host cannot run it: see raftrig doctor"), false
}
