package record

import (
	"strings"

	"raftrig/internal/text/listing"
)

// Fault is something that was done to the cluster on purpose, and what it cost. Times are
// in seconds; those that end in AtS count from the run's first instant. Nil is what did
// not come about before the next fault, or the end of the run.
type Fault struct {
	// Line of the script, and the nodes that it was done to.
	Line  string `json:"line"`
	Nodes []int  `json:"nodes,omitempty"`
	// LeaderNotHit is set if the step names zones or nodes by number, and the leader was not among those
	// that it took out. The same line is then another event than in a run in which it hit the leader.
	LeaderNotHit bool `json:"leader_not_hit,omitempty"`
	// Older records lack these two, and StoredStatus is only set with Err: read them through
	// Kind and Status.
	StoredKind   string      `json:"kind,omitempty"`
	StoredStatus FaultStatus `json:"status,omitempty"`
	// Begun and undone: each took from the first instant to the second. UndoneAtS is nil
	// where there is nothing to undo.
	BegunAtS  [2]float64  `json:"begun_at_s"`
	UndoneAtS *[2]float64 `json:"undone_at_s,omitempty"`
	// CalmAtS is when all was calm again: every node answers, follows the one leader and
	// has what it has, and requests are served as before the first fault.
	CalmAtS *float64 `json:"calm_at_s,omitempty"`
	// OutageS is the longest time between two answers from the fault until all was
	// calm again, or the most that was seen of it (OutageOpen). Reads that were served
	// while writes were not are no answers.
	OutageS    float64 `json:"outage_s"`
	OutageOpen bool    `json:"outage_open,omitempty"`
	// ReadOutageS is the longest time between two answered reads in the same period. It is nil unless
	// the run's reads required no leader.
	ReadOutageS *float64 `json:"read_outage_s,omitempty"`
	// Groups is nil unless the cluster had several Raft groups. OutageS is then that of the worst one.
	Groups *GroupOutages `json:"groups,omitempty"`
	// LostS is how many of the requests due in that time were not acknowledged, as time
	// of the offered rate.
	LostS float64 `json:"lost_s"`
	// ElectedS is from the fault until a node led by a higher term, for faults that
	// hit the leader.
	ElectedS *float64 `json:"elected_s,omitempty"`
	// RecoveredS is from the fault to the beginning of the first 2 s in which all were
	// answered, with a p99 of at most twice the one before the first fault.
	RecoveredS *float64 `json:"recovered_s,omitempty"`
	// BackS is OutageS again, from the instant of the undoing on: a node that comes back
	// can depose the leader. CaughtUpS is from there until it had applied what the leader
	// had then.
	BackS     *float64 `json:"back_s,omitempty"`
	CaughtUpS *float64 `json:"caught_up_s,omitempty"`
	// Ended are the nodes that exited during the step or before the next one, and were
	// restarted. Run.Exits has their logs.
	Ended []int `json:"ended,omitempty"`
	// Restarted are those that ran on and were of no use for half a minute. An operator's
	// restart brought them back.
	Restarted []int `json:"restarted,omitempty"`
	// Unrecovered are the nodes that never returned to service. The run is then a failure.
	Unrecovered []NodeFailure `json:"unrecovered,omitempty"`
	// Damage says what a corrupt step did to which file, for each of its nodes.
	Damage []string `json:"damage,omitempty"`
	// Abandoned is the error of a transfer that the leader began but did not complete. The step
	// counts as made, and Nodes has its target.
	Abandoned string `json:"abandoned,omitempty"`
	// Membership is the result of an add, remove or replace step.
	Membership *Membership `json:"membership,omitempty"`
	// SnapshotsInstalled counts the snapshots that nodes received from a leader and
	// installed, from this step until the next.
	SnapshotsInstalled int           `json:"snapshots_installed,omitempty"`
	SnapshotLoop       *SnapshotLoop `json:"snapshot_loop,omitempty"`
	// P99BeforeUS is the clients' p99 in the 5 s before the first fault, and P99DuringUS
	// from this step until its nodes had caught up, but for at least 1 s. Requests that
	// were not acknowledged rank last; P99DuringAtLeast means that the p99 is among them.
	// Both are 0 with fewer than 100 requests.
	P99BeforeUS      float64 `json:"p99_before_us,omitempty"`
	P99DuringUS      float64 `json:"p99_during_us,omitempty"`
	P99DuringAtLeast bool    `json:"p99_during_at_least,omitempty"`
	// The medians of the same requests; 0 in older records.
	P50BeforeUS      float64 `json:"p50_before_us,omitempty"`
	P50DuringUS      float64 `json:"p50_during_us,omitempty"`
	P50DuringAtLeast bool    `json:"p50_during_at_least,omitempty"`
	// Err explains a Status other than FaultInjected to a reader; the figures then say nothing.
	Err string `json:"err,omitempty"`
	// Skipped means that Err does not invalidate the run: the step is one of the default
	// script that does not apply to this product or cluster.
	Skipped bool `json:"skipped,omitempty"`
}

// Exit is a node's process that ended although no step had killed it.
type Exit struct {
	Node int `json:"node"`
	// Step is the line of the script that it is an effect of; empty if there is none.
	Step string `json:"step,omitempty"`
	// Log is the end of that process's log.
	Log []string `json:"log,omitempty"`
}

// Name is the line without when it begins: "kill leader for 10s".
func (f Fault) Name() string {
	_, name, _ := strings.Cut(f.Line, " ")
	return name
}

// Event is the Name, and whether the step has missed the leader. Only faults with the same Event
// may be pooled or compared.
func (f Fault) Event() string {
	if f.LeaderNotHit {
		return f.Name() + ", leader not hit"
	}
	return f.Name()
}

// Died says which nodes did not come back by themselves; empty when all did.
func (f Fault) Died() string {
	var all []string
	for _, x := range []struct {
		nodes []int
		what  string
	}{{f.Ended, "exited later and was restarted"}, {f.Restarted, "did not recover until it was restarted"}} {
		if len(x.nodes) > 0 {
			all = append(all, "node "+listing.Join(x.nodes, ", ")+" "+x.what)
		}
	}
	return strings.Join(all, "; ")
}
