package evidence

import "raftrig/record"

// Setup is how the cluster was configured, as far as its nodes report it.
type Setup struct {
	Product string
	// Existing means that raftrig reached the cluster by its endpoints, and observed it only from outside.
	Existing      bool
	EmulatedDisks bool
	// ExactMaxima means that the servers time their longest sync and apply. Others have only histograms.
	ExactMaxima bool
	// Settings has for each name the value of the first node that reports one.
	Settings map[string]string
	// RaftGroups is 0 or 1 for a single group.
	RaftGroups int
	// ApplyCost is APPLY, the CPU time that the state machine is made to spend on each write.
	ApplyCost float64
	// BusiestGroupShare is the share of the requests that the busiest Raft group gets.
	BusiestGroupShare float64
	// WindowWrites is how many writes the leader may have in flight to a follower, if the product
	// declares that. WindowSettings names the settings that decide it.
	WindowWrites   float64
	WindowSettings string
}

// SeveralGroups reports whether the cluster has several Raft groups, so that every node both leads and follows.
func (s Setup) SeveralGroups() bool { return s.RaftGroups > 1 }

// Tuned reports whether the servers run with the tuned profile.
func (s Setup) Tuned() bool { return s.Settings[record.Profile] == record.Tuned }

// Load is what the client asked of the cluster, and how much of it was served. A watch has only the
// rate, which is then the leader's.
type Load struct {
	// Watch means that raftrig sent no requests.
	Watch bool
	// ClosedLoop means that each of Threads sends a request only after the reply to its last.
	ClosedLoop, ReadOnly bool
	Threads, Burst       int
	// MeanSize and MaxSize are those of a write's value, in bytes.
	MeanSize, MaxSize float64
	// Offered and Rate are the requests per second that were due and that were served.
	Offered, Rate float64
	// WriteShare, Unserved and Capped are shares of the offered requests. Capped ones were dropped
	// at MAX_INFLIGHT, and are among the unserved.
	WriteShare, Unserved, Capped float64
	// Outpaced means that in most seconds of an open loop, fewer requests were served than offered.
	Outpaced bool
	// Aborted means that an error ended the run.
	Aborted bool
	// LimitedBy is the result of limit.Of, with which a closed loop's diagnosis must agree.
	LimitedBy string
}

// WriteRate is the writes that were served per second.
func (l Load) WriteRate() float64 { return l.Rate * l.WriteShare }

// Shortfall is the share of the offered rate that was not served.
func (l Load) Shortfall() float64 { return 1 - ratio(l.Rate, l.Offered) }

// ManyUnserved reports whether p99 lies among the unserved requests.
func (l Load) ManyUnserved() bool { return l.Unserved > UnservedAtP99 }

// Client is how well the load generator itself kept to its schedule.
type Client struct {
	// MeanLag and MedianLag are by how much requests were sent late. They are 0 if the servers held them back.
	MeanLag, MedianLag float64
	// StalledTime is the sum of the client's stalls.
	StalledTime, LongestStall float64
	// Saturation and Remedy are what limit.SaturatedClient reports, or "".
	Saturation, Remedy string

	// duration is that of the window.
	duration, slowestRequest float64
}

// A client that stalls for more than one part in distortingStalls of the window does not offer the
// requested load. Empirical.
const distortingStalls = 10

// DistortedLoad reports whether the client stalled for so long that it did not offer the requested load.
func (c Client) DistortedLoad() bool { return c.StalledTime > c.duration/distortingStalls }

// Stalled reports whether the client's stalls distorted the load, or explain a significant share of the slowest request.
func (c Client) Stalled() bool {
	return c.LongestStall >= Stall && c.LongestStall > SignificantShare*c.slowestRequest || c.DistortedLoad()
}
