package diagnosis

import (
	"fmt"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results/signals"
)

// A replica lags if it is farBehind, in seconds, or slightlyBehind and falling back steadily. Empirical.
const farBehind, slightlyBehind = 1, 2 * evidence.Stall

// laggingReplicas finds the replicas that do not keep up, and why. The quorum hides them from the clients.
func laggingReplicas(e evidence.Evidence) (all []finding) {
	for _, r := range e.Replicas {
		n, rtt := r.Node, e.Path.RTT(r.Node)
		// A follower learns of a commit with the next append, and is not to blame for a queue that all share.
		behind := r.BehindS - evidence.NormalRoundTrips*rtt - e.Latency.P50
		// Without writes, a lag has no time.
		stuck := r.BehindS == 0 && e.Replication.Lag(n, e.Leader).Min() >= evidence.FewEntries
		lags := stuck || behind >= farBehind || r.GrowthPerS != 0 && behind >= slightlyBehind
		if r.Entries < evidence.FewEntries || !lags {
			continue
		}
		f := found(LaggingReplica, []int{n}, "%s", lagText(r)).withCost(behind).withPriority(sideIssue)
		rate := e.Focus.Node(signals.Applied, n).Rate()
		if why, ok := whyNodeIsSlow(e, n); ok {
			f = f.because("%s", why.Summary).withAdvice("%s", advisorFor(e.Setup).complete(why).Advice)
		} else if window, full := fullWindow(e.Setup, e.Hosts, rate, rtt, e.Path.AckTime(n)); full && r.GrowthPerS > 0 {
			window.Summary += fmt.Sprintf(" of %.0f to node %d", rate+r.GrowthPerS, n)
			window.Nodes = f.Nodes
			all = append(all, window.withCost(behind).withPriority(sideIssue))
		}
		all = append(all, f)
	}
	return all
}

// whyNodeIsSlow finds what slows one node, whether or not clients notice. A stall comes before a
// backlog of entries or data, which it causes, but after a slow CPU or disk, which can cause it.
func whyNodeIsSlow(e evidence.Evidence, node int) (finding, bool) {
	if f, ok := slowHardware(e, node); ok {
		return f, true
	}
	if stalls := e.Interruptions.On(node).Lasting(evidence.Stall); len(stalls) > 0 {
		return interruptionFinding(e, stalls[0]), true
	}
	return nodeBacklog(e, node)
}

// overloaded reports whether a node has a lasting limit, so that it may be too busy to answer.
func overloaded(e evidence.Evidence, node int) bool {
	_, slow := slowHardware(e, node)
	_, behind := nodeBacklog(e, node)
	return slow || behind
}

// slowHardware finds a node's CPU or disk at its limit, or a sync that takes longer than its round trip.
func slowHardware(e evidence.Evidence, node int) (finding, bool) {
	nodes, sync := []int{node}, e.Disks.SyncTime(node)
	switch {
	case e.CPUs.Denied(node) || e.CPUs.Saturated(node):
		return found(ServerCPU, nodes, "node %d is at its CPU limit of %.2f cores", node, e.CPUs.Used(node)), true
	case e.Disks.Saturated(node):
		return found(DiskThroughput, nodes, "the disk of node %d is saturated: syncs take %s", node, duration(sync)), true
	case sync >= max(evidence.SlowStep, e.Path.RTT(node)):
		return found(DiskLatency, nodes, "syncs take %s on node %d", duration(sync), node), true
	}
	return finding{}, false
}

// longApplyBacklog is in seconds of the load. Empirical.
const longApplyBacklog = 0.5

// nodeBacklog finds entries that wait for a node's state machine, or for the leader's connection to it.
func nodeBacklog(e evidence.Evidence, node int) (finding, bool) {
	if waiting := e.Replication.Unapplied(node); waiting > max(evidence.FewEntries, longApplyBacklog*e.Load.Rate) {
		return found(SlowApply, []int{node}, "node %d has %.0f committed entries to apply", node, waiting), true
	}
	return linkFinding(e.Network.Connection(e.Leader, node), advisorFor(e.Setup))
}
