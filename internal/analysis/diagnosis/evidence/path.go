package evidence

import (
	"slices"

	"raftrig/internal/results"
)

// WritePath is the way of a write from the client through the leader to a quorum. It tells which
// nodes the requests have to wait for.
type WritePath struct {
	// SlowMembers are the followers of a watch whose own clients are the ones that wait. If there
	// are any, it is their writes that are diagnosed.
	SlowMembers []int

	leader  int
	members Members
	network Network
	disks   Disks
}

// Followers are the voters other than the leader.
func (w WritePath) Followers() []int {
	return results.Where(w.members.Voters, func(n int) bool { return n != w.leader })
}

// ClientRTT is the round trip from the client to the leader. It is 0 in a watch, which need not
// run where the cluster's clients do.
func (w WritePath) ClientRTT() float64 {
	if w.network.watch {
		return 0
	}
	return w.network.RTT(0, w.leader)
}

// RTT is the round trip from the leader to a node.
func (w WritePath) RTT(node int) float64 { return w.network.RTT(w.leader, node) }

// QuorumRTT is the round trip from the leader to the nearest majority.
func (w WritePath) QuorumRTT() float64 { return w.QuorumRTTFrom(w.leader) }

// QuorumRTTFrom is what QuorumRTT would be if a node led.
func (w WritePath) QuorumRTTFrom(node int) float64 {
	if node == 0 { // no leader is known, and 0 would be taken for the client
		return 0
	}
	return w.members.QuorumTime(func(peer int) float64 { return w.network.RTT(node, peer) })
}

// AckTime is the least time until the leader knows that a node has stored an entry.
func (w WritePath) AckTime(node int) float64 { return w.RTT(node) + w.disks.BaseSyncTime(node) }

// CommitTime is the least time until the leader knows that a majority has stored an entry.
func (w WritePath) CommitTime() float64 { return w.members.QuorumTime(w.AckTime) }

// Serves reports whether the diagnosed requests are sent to a node, so that no quorum can hide its delays.
func (w WritePath) Serves(node int) bool {
	return node == w.leader || slices.Contains(w.SlowMembers, node)
}

// Representative picks among some nodes the one whose figures an answer shows: one that serves the
// requests, or else the first.
func (w WritePath) Representative(nodes []int) int {
	return nodes[max(0, slices.IndexFunc(nodes, w.Serves))]
}

// negligibleShare of a delay on followers is not passed on, unless it amounts to a SlowStep. Empirical.
const negligibleShare = 0.5

// PassedOn returns how much of a delay on some nodes reaches the clients: all of it if one of them
// serves the requests, and otherwise as much as the fastest quorum loses.
func (w WritePath) PassedOn(nodes []int, delay float64) float64 {
	if slices.ContainsFunc(nodes, w.Serves) {
		return delay
	}
	delayedCommit := w.members.QuorumTime(func(n int) float64 {
		if slices.Contains(nodes, n) {
			return w.AckTime(n) + delay
		}
		return w.AckTime(n)
	})
	loss := delayedCommit - w.CommitTime()
	if loss < min(negligibleShare*delay, SlowStep) {
		return 0
	}
	return loss
}

const (
	// minTimedReadings of a member's writes are needed to judge its latency. Empirical.
	minTimedReadings = 3
	// slowMemberFactor is how many times slower than another member's writes those of a slow member are. Empirical.
	slowMemberFactor = 2
)

// findSlowMembers returns the followers whose own clients wait far longer than commits take. The
// quorum hides such a member only from the others' clients. normal is the highest p50 that is no symptom.
func findSlowMembers(requests Requests, path WritePath, normal float64) []int {
	nodes := requests.nodes
	needed := min(minTimedReadings, len(requests.signals.Intervals()))
	p50 := map[int]float64{}
	for _, n := range nodes {
		if writes := requests.TimedWrites(n); len(writes) >= needed {
			p50[n] = writes.TypicalP50()
		}
	}
	return results.Where(nodes, func(n int) bool {
		others := results.Where(nodes, func(o int) bool { return o != n && p50[o] > 0 })
		standsOut := len(others) == 0 || slices.ContainsFunc(others, func(o int) bool { return slowMemberFactor*p50[o] < p50[n] })
		// A follower forwards each write to the leader.
		return n != path.leader && standsOut && p50[n] > normal+NormalRoundTrips*path.RTT(n)
	})
}
