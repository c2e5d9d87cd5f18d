package diagnosis

import (
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/check"
	"raftrig/internal/results/signals"
)

// These rules find members that do not answer when the window closes. absences.go has those for
// members that were lost for a time.

const (
	checkNode    = "check the node's log, its host and the network to it"
	checkMembers = "check on each member's host whether it runs and has a leader; after a partition, the others may still have a quorum"
	addEndpoints = "add a reachable address of each member to ENDPOINTS"
)

// memberPriority ranks a finding about a member. It comes first, unless it is from a run of
// raftrig's own cluster, where an overload can silence a member.
func memberPriority(e evidence.Evidence) priority {
	if !e.Load.Watch && !e.Setup.Existing {
		return sideIssue
	}
	return failure
}

// heldUp reports whether an interruption can have kept a node from answering within a period.
func heldUp(interruptions evidence.Interruptions, node int, p evidence.Period) bool {
	return len(interruptions.On(node).Lasting(evidence.LongStall).During(p)) > 0
}

// isLost reports whether a node does not answer at the end, for another reason than its load or a stall.
func isLost(e evidence.Evidence, node int) bool {
	if !e.Members.Gone(node) {
		return false
	}
	neverRan := e.Members.Down(node) && e.CPUs.Used(node) == 0
	onlyStalled := !e.Members.Silent(node) && heldUp(e.Interruptions, node, e.Signals.End())
	return neverRan || !overloaded(e, node) && !onlyStalled
}

// downNodes finds the lost members, and says whether the others have a quorum.
func downNodes(e evidence.Evidence) []finding {
	members := e.Members
	nodes := results.Where(members.Nodes, func(n int) bool { return isLost(e, n) })
	if len(nodes) == 0 {
		return nil
	}
	f := found(NodeDown, nodes, "%s did not answer", named(nodes)).withAdvice(checkNode).withPriority(memberPriority(e))
	if every(nodes, members.Silent) {
		f.Summary = silenceText(named(nodes), len(nodes))
	} else {
		f = withSilentAddresses(f, e.Parts)
	}
	hasLeader := func(n int) evidence.Series { return e.Signals.Node(signals.HasLeader, n) }
	servingMetrics := results.Where(nodes, func(n int) bool { return members.Silent(n) && e.Signals.Current(hasLeader(n)) })
	if leaderless := results.Where(servingMetrics, func(n int) bool { return hasLeader(n).Last() == 0 }); len(leaderless) > 0 {
		f = f.because("the metrics of %s still answer, and report no leader", named(leaderless))
	}

	// The lost members still run if another member is connected to all, or if commits depend on them.
	peers := members.AtClose(signals.Peers)
	running := len(peers) > 0 && slices.Max(peers) >= members.Peers()
	if !members.IsMajority(len(except(members.Voters, nodes))) {
		quorum, reason := hasQuorum(e)
		f = f.because("%s", reason)
		if quorum != check.Passed {
			return only(withoutQuorum(e, f, quorum))
		}
		running = running || len(peers) == 0
	}
	neverReached := e.Setup.Existing && every(nodes, members.Down) && len(servingMetrics) == 0
	switch {
	case neverReached && running:
		return only(notReachable(nodes, f.Evidence...))
	case neverReached:
		return only(f.withAdvice("%s; if it runs, %s", checkNode, addEndpoints))
	}
	return only(f)
}

// withoutQuorum raises a finding about lost members whose quorum is lost or in doubt. That can explain a latency of any length.
func withoutQuorum(e evidence.Evidence, f finding, quorum check.Result) finding {
	if quorum == check.Violated {
		f.Summary = "no quorum: " + f.Summary
	}
	if e.Setup.Existing {
		f = f.withAdvice(checkMembers)
	}
	return f.withCost(e.Signals.Duration()).withPriority(min(f.priority, ordinary))
}

// reportsNoLeader reports whether the nodes themselves said at the end that they had no leader.
func reportsNoLeader(members evidence.Members, elections evidence.Elections) bool {
	if elections.After.Leader != 0 {
		return false
	}
	if hasLeader := members.AtClose(signals.HasLeader); len(hasLeader) > 0 {
		return slices.Max(hasLeader) == 0
	}
	leads := members.AtClose(signals.Leads)
	return len(leads) > 0 && len(leads) == len(members.Nodes) && slices.Max(leads) == 0
}

// hasQuorum judges a cluster of which no majority answers. On an existing cluster, that may be due
// to the client's own network, so only the word of a member counts.
func hasQuorum(e evidence.Evidence) (_ check.Result, reason string) {
	const lost = "the other voters are no quorum"
	end, peers := e.Signals.End(), e.Members.AtClose(signals.Peers)
	advances := func(index string) bool {
		last, ok := e.Replication.LastAdvance(index)
		return ok && last.From >= end.From
	}
	appliesNothing := func(n int) bool { return e.Signals.Node(signals.Applied, n).Within(end).Frozen() }
	switch {
	case reportsNoLeader(e.Members, e.Elections):
		return check.Violated, lost + ", and report that they have no leader"
	case len(peers) > 0 && 2*(slices.Max(peers)+1) <= float64(len(e.Members.Voters)): // with itself, it reaches half at most
		return check.Violated, lost + ", and report that they are connected to no majority"
	case advances(signals.Committed) || advances(signals.Applied) || !e.Load.Watch && e.Load.Unserved == 0:
		return check.Passed, "the cluster has a quorum, because it commits entries"
	case results.Quantile(e.Members.AtClose(signals.HasLeader), 1) > 0: // which lasts only an election timeout without a quorum
		return check.Passed, "a member that answers reports that it has a leader"
	case !e.Setup.Existing && (e.Load.Unserved >= evidence.UnservedAtP99 || slices.ContainsFunc(e.Members.Voters, appliesNothing)):
		return check.Violated, lost
	}
	return check.NotChecked, "not observed: whether the cluster has a quorum"
}

func silenceText(subject string, count int) string {
	if count == 1 {
		return subject + " accepts connections but answers nothing"
	}
	return subject + " accept connections but answer nothing"
}

// withSilentAddresses adds to a finding the addresses that accept connections but answer nothing. They
// prove nothing by themselves, because a proxy may accept connections for an address that it cannot reach.
func withSilentAddresses(f finding, parts evidence.Parts) finding {
	addresses := slices.Compact(slices.Sorted(slices.Values(partNames(parts.All(signals.Silent)))))
	if len(addresses) == 0 {
		return f
	}
	return f.because("%s", silenceText(strings.Join(addresses, ", "), len(addresses)))
}

// hungStorage finds the silent nodes whose metrics show that they run and have a leader, but
// complete no commit of their database. etcd's status waits for that commit.
func hungStorage(e evidence.Evidence) []finding {
	nodes := results.Where(e.Members.Nodes, func(n int) bool {
		commits := e.Signals.Node(signals.StateSyncs, n).Within(e.Signals.End())
		return e.Members.Silent(n) && e.Signals.Node(signals.HasLeader, n).Last() > 0 && commits.Frozen()
	})
	if len(nodes) == 0 {
		return nil
	}
	return only(found(DiskStalls, nodes, "probably the storage of %s hangs", named(nodes)).
		because("the metrics still answer, and show that no commit of the database completes").
		withTopic(adviceHung).withPriority(memberPriority(e)))
}

// unaddressedNodes finds the members that only the leader reports as running.
func unaddressedNodes(e evidence.Evidence) []finding {
	nodes := results.Where(e.Members.Unaddressed, func(n int) bool {
		return e.Signals.Node(signals.Up, n).Min() > 0 && !e.Signals.Node(signals.ReplyTime, n).Known()
	})
	if len(nodes) == 0 {
		return nil
	}
	return only(notReachable(nodes, "the stream's leader reports them as online"))
}

// notReachable is the answer for members that run, but that the client cannot reach.
func notReachable(nodes []int, reasons ...string) finding {
	f := found(Unknown, nodes, "not reachable from here: %s", named(nodes)).withPriority(sideIssue).
		withAdvice("%s; if its address is right, read its log, because it may accept no more connections", addEndpoints)
	f.Evidence = reasons
	return f
}
