package diagnosis

import (
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
)

// A follower asks the leader for its commit index before it serves a linearizable read.

// readMedians lists the p50 of each node's reads.
func readMedians(latency evidence.Latency, nodes []int) string {
	return byNode(nodes, func(n int) float64 { return latency.Reads[n].P50 })
}

// withFollowerReads adds to a finding about round trips that reads on followers pay for one, if
// they take longer than the leader's by most of it.
func withFollowerReads(e evidence.Evidence, f finding) finding {
	onLeader := e.Latency.Reads[e.Leader].P50
	paysRoundTrip := func(n int) bool { return e.Latency.Reads[n].P50 > onLeader+majorShare*e.Path.RTT(n) }
	if onLeader <= 0 || !slices.ContainsFunc(e.Members.Nodes, paysRoundTrip) {
		return f
	}
	return f.because("reads on a follower add its round trip to the leader: p50 %s", readMedians(e.Latency, e.Members.Nodes)).
		withAdvice("read from the leader (READ_FROM=leader), or %s", advisorFor(e.Setup).on(RoundTrip))
}

// slowReads covers what the other rules miss by judging writes.
func slowReads(e evidence.Evidence) (all []finding) {
	if e.Slow() || stalling(e) {
		return nil
	}
	readers := e.Members.Nodes
	if len(e.Latency.Reads) <= 1 { // only the latency of all reads is known, which stands under 0
		readers = append([]int{0}, readers...)
	}
	for _, n := range readers {
		reads := e.Latency.Reads[n]
		normal := e.Baseline.NormalP50 + e.Network.RTT(0, n) + evidence.NormalRoundTrips*e.Path.RTT(n)
		// A read may wait for the slowest write, so only a stall beyond that counts.
		if reads.P50 <= normal && reads.P99 <= normal+evidence.Stall+e.Latency.Max {
			continue
		}
		f := unknown(e, "reads are slow although writes are not")
		if why, ok := whyNodeIsSlow(e, n); ok && n > 0 {
			f = why
		}
		f = f.because("some reads take %s, where up to %s is normal", duration(max(reads.P50, reads.P99)), duration(normal))
		if n > 0 {
			f = f.because("their p50: %s", readMedians(e.Latency, e.Members.Nodes))
			f.Nodes = []int{n}
		}
		all = append(all, f.withCost(max(reads.P50-normal, tailWeight*reads.P99)))
	}
	return all
}
