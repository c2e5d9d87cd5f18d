package results

import (
	"cmp"
	"slices"
	"time"

	"raftrig/internal/results/limit"
	"raftrig/record"
)

// Latency is a percentile in microseconds. It is unknown unless every run has enough requests for it,
// because a median over fewer runs could lie below that of a lower percentile. It is a
// bound once half of them give one: a lower bound among unacknowledged requests, and an upper
// bound if a saturated host or a saturated or stalled client may account for a third of it.
func Latency(rank float64, runs ...*record.Run) Value { return All.Latency(rank, runs...) }

// latencySample is the only place where a record's percentile becomes a sample. Rows of CSV files are written from it.
// A sample from too few requests is returned as not known, but has its value.
func latencySample(r *record.Run, d record.Distribution, rank float64, floor time.Duration) (_ Sample, known bool) {
	p, enough := percentile(d, rank)
	if p.US <= 0 {
		return Sample{}, false
	}
	s := SampleOf(r, p.US)
	s.Bound = cmp.Or(AtLeast.If(p.AtLeast), AtMost.If(p.AtMost || rigShows(r, p)))
	s.FloorUS, s.Remote = float64(floor)/1e3, r.Cluster.RemoteLeader() != nil
	return s, enough
}

// Throughput is that at the runs' load, per second. A saturated client makes it a lower bound.
func Throughput(runs ...*record.Run) Value {
	v := Of(runs, (*record.Run).Throughput)
	v.Bound = AtLeast.If(slices.ContainsFunc(runs, limit.ClientBusy))
	return v
}

// LeaderCPU is the leader's CPU time per request, in microseconds.
func LeaderCPU(runs ...*record.Run) Value {
	return Of(runs, func(r *record.Run) float64 { us, _, _, _ := r.Cost(); return us })
}

// FollowerCPU is the mean of the other nodes, in the runs that tell them from the leader.
func FollowerCPU(runs ...*record.Run) Value {
	runs = Where(runs, func(r *record.Run) bool { return LeaderCPU(r).Known() })
	return Of(runs, func(r *record.Run) float64 { _, us, _, _ := r.Cost(); return us })
}

// Contended reports whether a reason for INVALID is that the host withheld CPU time from the run.
func Contended(why record.Reason) bool {
	return why.Code == "stolen" || why.Code == "others" || why.Code == "throttled"
}
