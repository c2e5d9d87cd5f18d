package diagnosis

import (
	"cmp"
	"math"
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// explainElections gives each election its cause, and returns those causes that are findings of the run.
func explainElections(e evidence.Evidence) (all []record.Election, causes []finding) {
	advice, terms := advisorFor(e.Setup), e.Elections.Terms
	for i := 1; i < len(terms); i++ {
		old, next := terms[i-1], terms[i]
		f, gap := electionCause(e, newElection(e, old, next))
		stored := record.Election{AtS: max(0, next.SeenAt), From: old.Leader, To: next.Leader, Cause: advice.complete(f), TimeoutMS: timeoutAvoiding(e, gap)}
		if stored.TimeoutMS > 0 {
			stored.Cause.Advice = advice.onTimeout(adviceElection, stored.TimeoutMS)
		}
		all = append(all, stored)

		f = f.because("node %d was elected at %.0f s", stored.To, stored.AtS)
		switch f.Name {
		case None:
		case Unknown:
			causes = append(causes, f.withPriority(sideIssue))
		default: // it explains the outage, and the backlog that raises the mean
			outage := max(gap, e.Latency.LongestGap, evidence.Stall)
			causes = append(causes, f.withCost(max(tailWeight*outage, e.Latency.Mean-e.Baseline.NormalP50)))
		}
	}
	return all, causes
}

// longestToleratedGap is the longest that a cluster should wait for a heartbeat. After that, an election is the remedy.
const longestToleratedGap = 5.0

// timeoutAbove returns twice a gap, in milliseconds rounded up to a hundred.
func timeoutAbove(gap float64) float64 {
	const margin, stepMS = 2, 100 // Empirical.
	return stepMS * math.Ceil(margin*1000/stepMS*gap)
}

// timeoutAvoiding returns the election timeout to advise after a gap in the heartbeats, in
// milliseconds. It is 0 if the present timeout is unknown, because the advice could then lower it.
func timeoutAvoiding(e evidence.Evidence, gap float64) float64 {
	present := e.Elections.Timeout(e.Leader)
	if gap <= 0 || present <= 0 {
		return 0
	}
	// The gap was at least the timeout, whatever part of it was seen.
	gap = max(gap, present)
	for _, n := range e.Members.Nodes {
		gap = max(gap, e.Signals.Node(signals.ElectionTimeout, n).Last())
	}
	if gap > longestToleratedGap {
		return 0
	}
	return timeoutAbove(gap)
}

// election is one change of the term.
type election struct {
	// deposed led before it.
	deposed int
	next    evidence.Term
	// timeout is the election timeout, and before the period in which the cause must lie.
	timeout float64
	before  evidence.Period
}

const (
	// defaultTimeout is assumed if the servers report none. It is etcd's.
	defaultTimeout = 1.0
	// A follower campaigns after a random time of up to maxTimeouts election timeouts.
	maxTimeouts = 2
	// The new leader may be seen only lateReadings after its election. Empirical.
	lateReadings = 2
	// A delay can have caused an election if it was seen to last criticalShare of the timeout. Empirical.
	criticalShare = 0.5
	// peerLossDelay is how long after an election a deposed leader may notice that it has no peers. Empirical.
	peerLossDelay = 5
	// A transfer of the leadership interrupts the service for less than one part in transferParts of the timeout. Empirical.
	transferParts = 3
	// An election that is seen within firstSecond may have had its outage before the window.
	firstSecond = 1
)

func newElection(e evidence.Evidence, old, next evidence.Term) election {
	timeout, interval := cmp.Or(e.Elections.Timeout(e.Leader), defaultTimeout), e.Signals.Interval()
	from := max(old.SeenAt, next.SeenAt-maxTimeouts*timeout-lateReadings*interval, 0)
	return election{deposed: old.Leader, next: next, timeout: timeout, before: evidence.Period{From: from, To: next.SeenAt + interval}}
}

// electionCause also returns for how long heartbeats stopped, or 0 if no timeout would have helped.
func electionCause(e evidence.Evidence, el election) (f finding, gap float64) {
	n, nodes := el.deposed, []int{el.deposed}
	if leaderRestarted(e, el) {
		return found(NodeDown, nodes, "the leader, node %d, ended and was restarted", n).withTopic(adviceRestarts), 0
	}
	if stall, ok := stallBefore(e, el); ok {
		return interruptionFinding(e, stall), stall.Lasted
	}
	if f, gap, ok := lateHeartbeats(e, el); ok {
		return f, gap
	}
	switch {
	case e.Events.WentDown(n, el.before) || e.Signals.Node(signals.Up, n).Within(el.before).EverZero():
		return found(NodeDown, nodes, "the leader, node %d, was down or unreachable", n).withAdvice(checkNode), 0
	case leaderLostPeers(e, el):
		return found(Partition, nodes, "the leader, node %d, lost its peers", n), 0
	case handedOver(e, el):
		return found(None, nodes, "leadership was handed over before any timeout"), 0
	}
	f = found(Unknown, nil, "nothing observed explains why node %d lost its term; a partition or a transfer would look like this", n)
	return withMissingSources(f, e.Signals).withAdvice("read the members' logs at that time"), 0
}

// leaderRestarted reports whether the deposed leader's first reading after the election is of a new
// process, and the old one had not been paused.
func leaderRestarted(e evidence.Evidence, el election) bool {
	after := e.Signals.Node(signals.StartTime, el.deposed).Within(evidence.Period{From: el.before.To, To: e.Signals.Duration()})
	across := evidence.Period{From: el.before.From - e.Signals.Interval(), To: after.Span().From}
	return after.Known() && e.Members.RestartedIn(el.deposed, across) && e.Signals.Increase(signals.Paused, el.deposed, el.before) < evidence.Stall
}

// stallBefore returns an interruption that was long enough to cause an election. It prefers the
// leader's, but a follower that wakes from a stall may campaign too.
func stallBefore(e evidence.Evidence, el election) (evidence.Interruption, bool) {
	for _, n := range slices.Concat([]int{el.deposed}, e.Members.Voters) {
		longest := e.Interruptions.On(n).During(el.before).Longest()
		died := longest.Inferred && e.Members.Gone(n) // its last, late reply is no pause
		if longest.Lasted > 0 && longest.Lasted >= criticalShare*el.timeout && !died {
			return longest, true
		}
	}
	return evidence.Interruption{}, false
}

// heartbeatDelays are the lasting conditions that hold up a leader's heartbeats with its writes.
var heartbeatDelays = []rule{appendTimeout, cpuQuota, heavyWorkloads, diskThroughput, fullLinks, starvedNodes}

// lateHeartbeats applies the rules for queues and for the floor to the deposed leader's last seconds.
func lateHeartbeats(e evidence.Evidence, el election) (f finding, gap float64, ok bool) {
	then := e.At(evidence.Period{From: el.before.From, To: el.next.SeenAt - evidence.PollSlack}, el.deposed)
	slowest := e.Latency.SlowestAround(el.before)
	if f, ok := firstOf(then, heartbeatDelays...); ok && slowest >= criticalShare*el.timeout {
		if f.Advice != "" { // the rule knows a better remedy than a longer timeout
			return f, 0, true
		}
		return f, max(el.timeout, slowest), true
	}
	if f, ok := slowDisks(then, evidence.SignificantShare*el.timeout); ok {
		return f, el.timeout, true
	}
	if rtt := then.Path.QuorumRTT(); rtt >= criticalShare*el.timeout {
		return found(RoundTrip, nil, "the round trip of %s is too long for the election timeout", duration(rtt)), el.timeout, true
	}
	return finding{}, 0, false
}

// leaderLostPeers reports whether the deposed leader was cut off by a partition.
func leaderLostPeers(e evidence.Evidence, el election) bool {
	peers := e.Signals.Node(signals.Peers, el.deposed)
	around := evidence.Period{From: el.before.From, To: el.before.To + peerLossDelay}
	return peers.Within(around).Min() == 0 && peers.Max() > 0 && len(partitions(e)) > 0
}

// handedOver reports whether another node took over so quickly that no timeout can have passed. Only a run's client sees that.
func handedOver(e evidence.Evidence, el election) bool {
	observed := !e.Load.Watch && e.Elections.Timeout(e.Leader) > 0 && el.next.SeenAt > firstSecond
	return observed && el.next.Leader != el.deposed && outageIn(el.before, e.Load, e.Latency) < el.timeout/transferParts
}

// outageIn bounds the time for which clients were not served within a period.
func outageIn(p evidence.Period, load evidence.Load, latency evidence.Latency) float64 {
	if load.ClosedLoop { // it sends nothing while it waits
		return latency.LongestGap
	}
	failed := 0.0
	for _, s := range latency.Seconds.Overlapping(p, 1) {
		failed += s.Failed
	}
	return min(latency.LongestGap, latency.SlowestAround(p)+ratio(failed, load.Offered))
}
