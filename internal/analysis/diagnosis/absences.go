package diagnosis

import (
	"fmt"
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// These rules find members that were lost during the window, even if they are back at its end.

// downtime is for how long a node did not answer, unless an interruption accounts for that, and when that was first seen.
func downtime(all *evidence.Signals, interruptions evidence.Interruptions, node int) (total, first float64) {
	up := all.Node(signals.Up, node)
	for p := range up.Steps() {
		if up.At(p.To) == 0 && !heldUp(interruptions, node, p) {
			if total == 0 {
				first = p.To
			}
			total += p.Length()
		}
	}
	return total, first
}

func restartedNodes(members evidence.Members) []int {
	return results.Where(members.Nodes, func(n int) bool { return len(members.Restarts(n)) > 0 })
}

// restarts finds the members that came back as new processes.
func restarts(e evidence.Evidence) []finding {
	const shortestStated = 1 // second, because a restart between two readings shows no downtime

	nodes := restartedNodes(e.Members)
	if len(nodes) == 0 {
		return nil
	}
	n := slices.MaxFunc(nodes, func(a, b int) int { return len(e.Members.Restarts(a)) - len(e.Members.Restarts(b)) })
	times := e.Members.Restarts(n)
	down, _ := downtime(e.Signals, e.Interruptions, n)
	f := found(NodeDown, nodes, "%s restarted", named(nodes)).
		because("node %d was back at %.0f s, and did not answer for about %s in all", n, times[len(times)-1], age(max(down, shortestStated)))
	if len(times) > 1 {
		f.Summary = fmt.Sprintf("node %d keeps restarting: %d times in %s", n, len(times), age(e.Signals.Duration()))
	}
	return only(f.withTopic(adviceRestarts).withPriority(memberPriority(e)))
}

// absentIntervals is the downtime that an absence must exceed, so that one missed reading is none.
const absentIntervals = 1.5

// absences finds the members that did not answer for a time, and then did again.
func absences(e evidence.Evidence) []finding {
	members := e.Members
	// A monitoring system can lose a member that its peers still reach.
	reachedByPeers := func(node int) bool {
		return e.Signals.Scraped() && every(members.Nodes, func(peer int) bool {
			return peer == node || e.Signals.Node(signals.Peers, peer).Min() >= members.Peers()
		})
	}
	nodes := results.Where(members.Nodes, func(n int) bool {
		down, _ := downtime(e.Signals, e.Interruptions, n)
		cameBack := !members.Gone(n) && !members.Down(n)
		return down > absentIntervals*e.Signals.Interval() && cameBack && !overloaded(e, n) && !reachedByPeers(n)
	})
	if len(nodes) == 0 {
		return nil
	}
	down, first := downtime(e.Signals, e.Interruptions, nodes[0])
	return only(found(NodeDown, nodes, "%s did not answer for about %s, from %.0f s", named(nodes), age(down), first).
		withAdvice(checkNode).withPriority(memberPriority(e)))
}

// pastOutage finds a time without a quorum that ended within the window. A silent majority may only
// have lost the observer, so the others must have had no leader, or its members must have restarted.
func pastOutage(e evidence.Evidence) []finding {
	members, voters := e.Members, e.Members.Voters
	outage := results.Where(e.Signals.Intervals(), func(p evidence.Period) bool {
		left := members.Answering(voters, p.To)
		if members.IsMajority(len(left)) || len(left) == len(voters) {
			return false
		}
		restarting := results.Where(voters, func(n int) bool { return isRestarting(e.Signals, members, n, p.To) })
		return hadNoLeader(e.Signals, left, p.To) || !members.IsMajority(len(voters)-len(restarting))
	})
	if len(outage) == 0 || outage[len(outage)-1].To > e.Signals.End().From { // downNodes reports one that lasts
		return nil
	}
	began := outage[0].To
	nodes := except(members.Nodes, members.Answering(members.Nodes, began))
	f := found(NodeDown, nodes, "no quorum %s: %s did not answer", timesOf(outage), named(nodes)).withCost(e.Signals.Duration())
	if e.Load.Watch {
		f.priority = failure
	}
	if hadNoLeader(e.Signals, members.Answering(voters, began), began) {
		return only(f.because("the others reported that they had no leader").withAdvice(checkNode))
	}
	return only(f.because("they came back as new processes").withTopic(adviceRestarts))
}

// hadNoLeader reports whether there are nodes, and all of them said at a time that they had no leader.
func hadNoLeader(all *evidence.Signals, nodes []int, at float64) bool {
	return len(nodes) > 0 && every(nodes, func(n int) bool {
		hasLeader := all.Node(signals.HasLeader, n)
		return hasLeader.Known() && hasLeader.At(at) == 0
	})
}

// isRestarting reports whether a node was down at a time, and was a new process when it next answered.
func isRestarting(all *evidence.Signals, members evidence.Members, node int, at float64) bool {
	up := all.Node(signals.Up, node)
	if up.At(at) != 0 {
		return false
	}
	for back := range up.All() {
		if back > at && up.At(back) > 0 {
			return slices.ContainsFunc(members.Restarts(node), func(seen float64) bool { return seen > at && seen <= back+all.MaxGap() })
		}
	}
	return false
}

// partitionIntervals is the least number of intervals in which a member must lack a peer. Empirical.
const partitionIntervals = 3

// partitions finds members that answer the observer, but have lost each other. A member that
// restarted or that has no address explains a missing peer too.
func partitions(e evidence.Evidence) []finding {
	members := e.Members
	if len(members.Unaddressed) > 0 || len(restartedNodes(members)) > 0 {
		return nil
	}
	allAnswer := func(at float64) bool { return len(members.Answering(members.Nodes, at)) == len(members.Nodes) }
	lackingPeers := func(n int) []evidence.Period {
		return results.Where(e.Signals.Intervals(), func(p evidence.Period) bool {
			peers := e.Signals.Node(signals.Peers, n).Within(p)
			return peers.Known() && peers.Max() < members.Peers() && allAnswer(p.From) && allAnswer(p.To)
		})
	}
	nodes := results.Where(members.Nodes, func(n int) bool { return len(lackingPeers(n)) >= partitionIntervals })
	if len(nodes) == 0 {
		return nil
	}
	// Both sides of a partition lack peers. The side with fewer is the one that is cut off.
	fewestPeers := func(n int) float64 { return e.Signals.Node(signals.Peers, n).Min() }
	n := slices.MinFunc(nodes, func(a, b int) int { return int(fewestPeers(a) - fewestPeers(b)) })
	nodes = results.Where(nodes, func(other int) bool { return fewestPeers(other) == fewestPeers(n) })
	f := found(Partition, nodes, "every member answers, but %s reached only %.0f of %.0f peers", named(nodes), fewestPeers(n), members.Peers()).
		because("that lasted %s", timesOf(lackingPeers(n)))
	if e.Signals.Node(signals.HasLeader, n).EverZero() {
		f = f.because("node %d had no leader meanwhile, and so could not serve its clients", n)
	}
	return only(f.withPriority(memberPriority(e)))
}
