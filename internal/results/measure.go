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

func pooledLatency(runs []*record.Run, floor func(*record.Run) time.Duration, figure func(*record.Run) (record.Percentile, bool)) Value {
	return Pool(runs, func(r *record.Run) Sample {
		p, ok := figure(r)
		if !ok {
			return Sample{}
		}
		return Sample{p.US, float64(floor(r)) / 1e3, p.AtLeast, p.AtMost || rigShows(r, p), r.Cluster.RemoteLeader() != nil, r.Cold() != ""}
	})
}

// Sample is a percentile of one run. It is unknown unless US is positive.
type Sample struct {
	US, FloorUS                   float64
	AtLeast, AtMost, Remote, Cold bool
}

// Pool is Latency for runs in any form.
func Pool[T any](runs []T, sample func(T) Sample) (v Value) {
	count := map[Bound]int{}
	for _, r := range runs {
		s := sample(r)
		if known := s.US > 0; !known { // also for NaN
			return Value{}
		}
		count[cmp.Or(AtLeast.If(s.AtLeast), AtMost.If(s.AtMost))]++
		v.Samples, v.FloorUS = append(v.Samples, s.US), max(v.FloorUS, s.FloorUS)
		v.Remote, v.Cold = v.Remote || s.Remote, v.Cold || s.Cold
	}
	slices.Sort(v.Samples)
	half := max(1, (len(v.Samples)+1)/2)
	v.Bound = cmp.Or(AtLeast.If(count[AtLeast] >= half), AtMost.If(count[AtMost] >= half))
	return v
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
