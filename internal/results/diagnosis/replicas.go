package diagnosis

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// lagOf is how many entries a node was behind the last leader at each reading.
func (v *view) lagOf(node, leader int) series {
	own, ahead := v.whole(signals.Applied, node), v.whole(signals.Applied, leader)
	if !own.known() || !ahead.known() {
		return v.whole(signals.Lag, node)
	}
	return series{own.at, results.Map(own.at, func(at float64) float64 { return max(0, ahead.value(at)-own.value(at)) })}
}

func (v *view) replicas() (all []record.ReplicaLag) {
	leader := cmp.Or(v.leaderAt(v.window), v.leader)
	rate := cmp.Or(max(0, v.whole(signals.Applied, leader).rate()), v.rate*v.writeShare)
	for _, n := range v.nodes {
		lag := v.lagOf(n, leader)
		if n == leader || !lag.known() || v.gone(n) {
			continue
		}
		r := record.ReplicaLag{Node: n, Entries: math.Round(lag.last()), BehindS: ratio(math.Round(lag.last()), rate)}
		rises := 0
		for _, gain := range lag.steps {
			if gain > 0 {
				rises++
			}
		}
		if rises >= 3 && 4*rises >= 3*(len(lag.at)-1) && lag.usualRate() > 0.02*rate && lag.increase() > max(fewEntries, stall*rate) {
			r.GrowthPerS = lag.rate()
		}
		all = append(all, r)
	}
	return all
}

// fewEntries may separate two nodes merely because they were not read at the same instant.
const fewEntries = 10

func laggingReplicas(v *view) (all []finding) {
	for _, r := range v.replicas() {
		n := r.Node
		// A follower learns of a commit with the next append, and is not to blame for a queue that all share.
		behind := r.BehindS - 2*v.trip(v.leader, n) - v.p50
		stuck := r.BehindS == 0 && v.lagOf(n, v.leader).least() >= fewEntries
		if r.Entries < fewEntries || !stuck && behind < 1 && (r.GrowthPerS == 0 || behind < 2*stall) {
			continue
		}
		f := found(LaggingReplica, tailWeight*max(1, behind), []int{n}, "%s", lagText(r))
		if f.aside = true; v.slow() && v.queue() > stall { // the clients' own trouble comes first
			f.cost = min(f.cost, circumstantial*v.queue()/2)
		}
		rate := v.of(signals.Applied, n).rate()
		if why, ok := v.handicap(n); ok {
			f = f.because("%s", why.Summary).fix("%s", v.advised(why).Advice)
		} else if w, ok := v.fullWindow(rate, v.trip(v.leader, n), v.ack(n)); ok && r.GrowthPerS > 0 {
			w.Summary += fmt.Sprintf(" of %.0f to node %d", rate+r.GrowthPerS, n)
			w.cost, w.Nodes, w.aside = f.cost, f.Nodes, true
			all = append(all, w)
		} else if trip := v.trip(v.leader, n); trip >= slowStep {
			f = f.because("it applies %.0f entries per round trip of %s", rate*trip, duration(trip))
		}
		all = append(all, f)
	}
	return all
}

// handicap finds what slows one node, whether or not clients notice.
func (v *view) handicap(n int) (finding, bool) {
	nodes := []int{n}
	stalled := slices.IndexFunc(v.stalls, func(s interruption) bool { return s.node == n && s.lasted >= stall })
	switch {
	case v.throttled(n) || v.outOfCores(n):
		return found(ServerCPU, 0, nodes, "node %d is at its CPU limit of %.2f cores", n, v.cpu(n)), true
	case v.diskFull(n):
		return found(DiskThroughput, 0, nodes, "the disk of node %d is saturated: syncs take %s", n, duration(v.sync(n))), true
	case v.sync(n) >= max(slowStep, v.trip(v.leader, n)):
		return found(DiskLatency, 0, nodes, "syncs take %s on node %d", duration(v.sync(n)), n), true
	case stalled >= 0:
		s := v.stalls[stalled]
		return found(s.cause, 0, nodes, "%s for %s on node %d", s.text(), duration(s.lasted), n), true
	case v.unapplied(n) > max(fewEntries, v.rate/2):
		return found(SlowApply, 0, nodes, "node %d has %.0f committed entries to apply", n, v.unapplied(n)), true
	}
	return v.linkLimit(v.leader, n)
}

// gone reports whether a node was silent for the window's last two seconds, without being paused.
func (v *view) gone(node int) bool {
	end := period{v.window - 2, v.window}
	up := v.whole(signals.Up, node).within(end)
	return up.known() && up.peak() == 0 && v.whole(signals.Paused, node).gain(end) < stall
}

const checkNode = "check the node's log, its host and the network to it"

func downNodes(v *view) []finding {
	// A node that uses the CPU or fills its connections may only be too busy to answer.
	nodes := results.Where(v.nodes, func(n int) bool { _, busy := v.handicap(n); return v.gone(n) && (!busy || v.down(n) && v.cpu(n) == 0) })
	if len(nodes) == 0 {
		return nil
	}
	f := found(NodeDown, 0, nodes, "%s did not answer", named(nodes)).fix(checkNode)
	left := results.Where(v.voters, func(n int) bool { return !slices.Contains(nodes, n) })
	if f.aside = 2*len(left) > len(v.voters) || v.rate > 0 && v.unserved < 0.01; !f.aside {
		f.cost = v.window
		f = f.because("the other voters are no quorum")
	}
	return []finding{f}
}
