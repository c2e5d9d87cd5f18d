package diagnosis

import (
	"slices"

	"raftrig/internal/check"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

const (
	checkNode    = "check the node's log, its host and the network to it"
	checkMembers = "check on each member's host whether it runs and has a leader; after a partition, the others may still have a quorum"
	addEndpoints = "add a reachable address of each member to ENDPOINTS"
)

// end is the window's last two readings.
func (v *view) end() period { return period{v.window - 2*v.interval, v.window} }

// disabled reports whether a node answered without taking part.
func (v *view) disabled(node int, at float64) bool {
	return slices.ContainsFunc(v.parts[signals.Disabled], func(p part) bool { return p.node == node && p.value(at) > 0 })
}

// gone reports whether a node was disabled, or silent at the window's end without being paused.
func (v *view) gone(node int) bool {
	up := v.whole(signals.Up, node).within(v.end())
	return v.disabled(node, v.window) || up.known() && up.peak() == 0 && v.whole(signals.Paused, node).gain(v.end()) < stall
}

// withoutLeader reports whether the nodes themselves said at the end that they had no leader.
func (v *view) withoutLeader() bool {
	if v.after.leader != 0 {
		return false
	}
	if has := v.closing(signals.HasLeader); len(has) > 0 {
		return slices.Max(has) == 0
	}
	leads := v.closing(signals.Leads)
	return len(leads) > 0 && len(leads) == len(v.nodes) && slices.Max(leads) == 0
}

// hasQuorum judges a cluster of which no majority answers. On an existing cluster, that may be due
// to the client's own network, so only the word of a member counts.
func (v *view) hasQuorum() (_ check.Result, evidence string) {
	const lost = "the other voters are no quorum"
	peers := v.closing(signals.Peers)
	advances := func(name string) bool { last, ok := v.lastAdvance(name); return ok && last.from >= v.end().from }
	stands := func(n int) bool {
		applied := v.whole(signals.Applied, n).within(v.end())
		return len(applied.at) > 1 && applied.increase() == 0
	}
	switch {
	case v.withoutLeader():
		return check.Violated, lost + ", and report that they have no leader"
	case len(peers) > 0 && 2*(slices.Max(peers)+1) <= float64(len(v.voters)):
		return check.Violated, lost + ", and report that they are connected to no majority"
	case advances(signals.Committed) || advances(signals.Applied) || v.loaded && v.unserved == 0:
		return check.Passed, "the cluster has a quorum, because it commits entries"
	case quantile(v.closing(signals.HasLeader), 1) > 0: // which lasts only an election timeout without a quorum
		return check.Passed, "a member that answers reports that it has a leader"
	case !v.existing && (v.unserved >= 0.01 || slices.ContainsFunc(v.voters, stands)):
		return check.Violated, lost
	}
	return check.NotChecked, "not observed: whether the cluster has a quorum"
}

func downNodes(v *view) []finding {
	// A node that uses the CPU or fills its connections may only be too busy to answer.
	nodes := results.Where(v.nodes, func(n int) bool {
		_, busy := v.lastingHandicap(n)
		return v.gone(n) && (!busy && !v.heldUp(n, v.end()) || v.down(n) && v.cpu(n) == 0)
	})
	if len(nodes) == 0 {
		return nil
	}
	f := found(NodeDown, 0, nodes, "%s did not answer", named(nodes)).fix(checkNode)
	f = v.absence(f)[0]
	neverReached := v.existing && every(nodes, v.down)
	peers := v.closing(signals.Peers)
	running := len(peers) > 0 && slices.Max(peers) >= float64(len(v.nodes)-1)
	if left := results.Where(v.voters, func(n int) bool { return !slices.Contains(nodes, n) }); 2*len(left) <= len(v.voters) {
		quorum, evidence := v.hasQuorum()
		if f = f.because("%s", evidence); quorum != check.Passed {
			if quorum == check.Violated {
				f.Summary = "no quorum: " + f.Summary
			}
			if f.cost, f.standing = v.window, min(f.standing, ordinary); v.existing {
				f = f.fix(checkMembers)
			}
			return []finding{f}
		}
		running = running || len(peers) == 0
	}
	switch {
	case neverReached && running:
		return []finding{notReachable(nodes, f.Evidence...)}
	case neverReached:
		f = f.fix("%s; if it runs, %s", checkNode, addEndpoints)
	}
	return []finding{f}
}

// unaddressedNodes finds the members that only the leader reports as running.
func unaddressedNodes(v *view) []finding {
	nodes := results.Where(v.unaddressed, func(n int) bool {
		return v.whole(signals.Up, n).least() > 0 && !v.whole(signals.ReplyTime, n).known()
	})
	if len(nodes) == 0 {
		return nil
	}
	return []finding{notReachable(nodes, "the stream's leader reports them as online")}
}

func notReachable(nodes []int, evidence ...string) finding {
	f := found(Unknown, 0, nodes, "not reachable from here: %s", named(nodes)).
		fix("%s; if its address is right, read its log, because it may accept no more connections", addEndpoints)
	f.Evidence, f.standing = evidence, aside
	return f
}
