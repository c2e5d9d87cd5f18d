package diagnosis

import (
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results/signals"
)

// These rules find round trips that are long without any queueing.

const (
	// betterPlacement is the share of the present quorum's round trip that another leader must get below. Empirical.
	betterPlacement = 0.7
	// avoidableWeight ranks a delay that a better placement would save before an equal one that it would not. Empirical.
	avoidableWeight = 1.25
)

// distance splits the round trips into what a better placement would save, and the rest.
func distance(e evidence.Evidence) (all []finding) {
	leader, rtt, clientRTT := e.Leader, e.Path.QuorumRTT(), e.Path.ClientRTT()
	if refutesStep(e.Latency, rtt+clientRTT) {
		return nil
	}
	best, bestRTT := bestLeader(e)
	avoidable := avoidableWeight * (clientRTT + rtt - bestRTT)
	switch {
	case best != leader:
		all = append(all, found(Placement, []int{leader}, "the leader, node %d, is %s from its quorum; node %d would be %s", leader, duration(rtt), best, duration(bestRTT)).
			withAdvice("make node %d the leader: %s", best, advisorFor(e.Setup).on(Placement)).withCost(avoidable))
	case clientRTT >= e.Baseline.CostlyStep:
		fromClient := func(n int) float64 { return e.Network.RTT(0, n) }
		all = append(all, found(Placement, []int{leader}, "the client is %s from the leader, node %d", duration(clientRTT), leader).
			because("round trips from the client: %s", byNode(e.Members.Nodes, fromClient)).withCost(avoidable))
	}
	if bestRTT >= e.Baseline.CostlyStep {
		all = append(all, withFollowerReads(e, found(RoundTrip, nil, "the round trip to a quorum takes %s", duration(rtt)).withCost(bestRTT)))
	}
	if rtt <= 0 {
		return all
	}
	for i := range all {
		all[i] = all[i].because("round trips from the leader: %s", byNode(e.Members.Nodes, e.Path.RTT))
		if e.Setup.Existing {
			all[i] = all[i].because("these are the servers' own estimates, which can be off by a factor of two")
		}
	}
	return all
}

// bestLeader returns the voter that is nearest to a quorum, and that round trip. It is the present
// leader unless another would be noticeably faster.
func bestLeader(e evidence.Evidence) (best int, bestRTT float64) {
	present := e.Path.QuorumRTT()
	worthwhile := min(present-e.Baseline.CostlyStep, betterPlacement*present)
	best, bestRTT = e.Leader, present
	for _, n := range e.Members.Voters {
		unmeasured := slices.ContainsFunc(e.Members.Voters, func(peer int) bool {
			return peer != n && !e.Members.Down(peer) && e.Network.RTT(n, peer) == 0
		})
		if rtt := e.Path.QuorumRTTFrom(n); rtt < min(bestRTT, worthwhile) && !unmeasured && !e.Members.Down(n) {
			best, bestRTT = n, rtt
		}
	}
	return best, bestRTT
}

// longerPath finds a delay that began after the connections had measured their minimum round trip.
func longerPath(e evidence.Evidence) []finding {
	const (
		delayedACK = 0.045 // by which a slow receiver can inflate TCP's estimate
		riseFactor = 2     // Empirical.
	)
	was := e.Path.QuorumRTT()
	now := e.Members.QuorumTime(func(n int) float64 { return e.Focus.Link(signals.RTT, e.Leader, n).Median() })
	if !e.Slow() || now < riseFactor*was+delayedACK || now < evidence.SignificantShare*e.Latency.P50 {
		return nil
	}
	return only(found(RoundTrip, nil, "the round trip to a quorum rose from %s to %s", duration(was), duration(now)))
}
