package recheck

import (
	"cmp"
	"strings"

	"raftrig/internal/results/figures"
	"raftrig/internal/study/survey"
	"raftrig/sweep/zone"
)

// result is one product in the JSON of compare or of choose.
type result struct {
	survey.Result
	figures.CrashResult
}

// value returns a figure in its unit, or 0 and the reason.
func (r result) value(kind string) (v float64, why string, invalid bool) {
	run := r.Moderate
	switch kind {
	case latency:
		v = r.LoadedP50() / 1e3
	case ceiling:
		v, run = r.OwnCeiling(), r.Ceiling
	case failover:
		if r.OutagesInvalid {
			return 0, "INVALID", true
		} else if r.OutageOpen {
			return 0, "the service did not resume", false
		}
		v, run = zone.Median(r.Outages), nil
	}
	switch {
	case v > 0:
		return v, "", false
	case run != nil && run.Invalid != nil:
		return 0, "INVALID (" + strings.Join(run.Invalid, ", ") + ")", true
	case run != nil && kind == ceiling:
		return 0, "the product's ceiling was not reached; the limit was " + r.LimitedBy, false
	}
	return 0, cmp.Or(r.Error, r.Crash, "this host cannot run it: see raftrig doctor"), false
}
