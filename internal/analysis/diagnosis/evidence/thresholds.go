package evidence

import "slices"

// The thresholds in this file are used by several sources or rules. docs/diagnosis.md states most
// of them to users. Every other threshold is declared next to its use.

// Delays, in seconds.
const (
	// SlowStep is the least time of a sync, an apply or a socket's queue that counts as evidence. Empirical.
	SlowStep = 0.005
	// Noticeable is the least delay of the usual request that is a symptom, be it one step of a
	// write or the time beyond those steps. It is the p99 that etcd's FAQ allows for a sync.
	Noticeable = 0.010
	// Stall is the delay from which a request has stalled: etcd's heartbeat interval, and its limit for an apply.
	Stall = 0.1
	// LongStall is a symptom however rare it is. It is half of what etcdctl check perf allows.
	LongStall = 0.25
	// RetransmissionTimeout is the least time for which Linux waits before it resends a lost packet.
	RetransmissionTimeout = 0.2
)

// Shares, from 0 to 1.
const (
	// SignificantShare is how much of a symptom a measured wait must explain to be named. Empirical.
	SignificantShare = 0.25
	// Saturation is the utilization from which a resource explains a queue. Empirical.
	Saturation = 0.8
	// HighSteal is the CPU steal from which a run is INVALID.
	HighSteal = 0.05
	// UnservedAtP99 is the share of unserved requests above which p99 lies among them.
	UnservedAtP99 = 0.01
	// UnservedSkewsMedian is the share of unserved requests above which p50 no longer describes
	// the served ones, because the unserved rank as the slowest. Empirical.
	UnservedSkewsMedian = 0.25
)

const (
	// FewEntries may separate two nodes merely because they were not read at the same instant. Empirical.
	FewEntries = 10
	// OutlierFactor is how many times the usual time a sync, a reply or a second's latency must
	// take to be more than scatter. Empirical.
	OutlierFactor = 3
	// MatchFactor is how many times longer than its supposed cause a delay may be. The two are timed
	// by different means, some only to a histogram's bucket, so they never agree exactly. Empirical.
	MatchFactor = 3
	// ShortfallFactor is how many times larger than a loss of time or CPU the shortfall in
	// throughput may be that is blamed on it. Empirical.
	ShortfallFactor = 3
)

// LongEnough reports whether something that lasted so long can account for a delay.
func LongEnough(lasted, delay float64) bool { return lasted >= delay/MatchFactor }

// ratio is 0 if the divisor is unknown.
func ratio(a, b float64) float64 {
	if b <= 0 {
		return 0
	}
	return a / b
}

func every[T any](all []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(all, func(x T) bool { return !holds(x) })
}
