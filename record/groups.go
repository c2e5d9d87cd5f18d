package record

// QuiesceAfter is the name of the server setting that says after how long an idle Raft group stops
// its heartbeats. A server whose groups never do that does not report it.
const QuiesceAfter = "quiesce-after"

// GroupsSeen describes the measured window of a cluster with several Raft groups, which count from 0.
// Knobs.Groups has their number.
type GroupsSeen struct {
	// Led is how many groups each node led when the window opened, from node 1.
	Led []int `json:"led,omitempty"`
	// Elections is how many groups had another leader or term when the window closed.
	Elections int `json:"elections"`
	// Slowest is the group of the acknowledged request with the longest latency.
	Slowest int `json:"slowest"`
	// Worst is the group with the largest share of requests that were not acknowledged; nil if all were.
	Worst *GroupErrors `json:"worst,omitempty"`
	// ProbeRate is how many writes per second a fault run's probe added to the load, for all groups together.
	ProbeRate float64 `json:"probe_rate,omitempty"`
}

// GroupErrors counts one lane's requests to a group.
type GroupErrors struct {
	Group    int   `json:"group"`
	Offered  int64 `json:"offered"`
	Unserved int64 `json:"unserved"`
}

// Share is the part of the requests that was not acknowledged.
func (g GroupErrors) Share() float64 { return float64(g.Unserved) / float64(max(1, g.Offered)) }

// GroupOutages is what a fault cost the groups of a cluster. A group's outage is its longest wait
// for an acknowledged write, in seconds.
type GroupOutages struct {
	// Led counts the groups that the fault's nodes led. MedianS and LongestS are of those.
	Led      int     `json:"led"`
	MedianS  float64 `json:"median_s"`
	LongestS float64 `json:"longest_s"`
	// OthersS is the longest outage that the probe saw in any other group. The probe visits those only
	// now and then, so their longest outage lies between that and OthersAtMostS. That bound is 0 in
	// older records, and if the outage of one of them had not ended.
	OthersS       float64 `json:"others_s"`
	OthersAtMostS float64 `json:"others_at_most_s,omitempty"`
	// OtherElections is how many of the other groups changed their term.
	OtherElections int `json:"other_elections"`
	// Worst is the group with the longest outage of all.
	Worst int `json:"worst"`
	// Unserved counts the groups whose outage had not ended, so that their figures are lower bounds.
	Unserved int `json:"unserved,omitempty"`
}

// Grouped reports whether the cluster had several Raft groups. It then has no single leader.
func (r *Run) Grouped() bool { return r.Knobs.Groups > 1 }
