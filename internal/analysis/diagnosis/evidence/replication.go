package evidence

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// Replication is how the nodes' commit and applied indexes advanced.
type Replication struct {
	signals *Signals
	focus   Focus
	members Members
}

// ProgressSignal names the signal that grows with each accepted write.
func (r Replication) ProgressSignal() string {
	if r.signals.Supports(signals.Revision) {
		return signals.Revision
	}
	return signals.Applied
}

// Written is the number of writes that the cluster accepted from all its clients within a period.
func (r Replication) Written(p Period) (count float64) {
	progress := r.ProgressSignal()
	for _, n := range r.members.Nodes {
		count = max(count, r.signals.Increase(progress, n, p))
	}
	return count
}

// LastAdvance returns the latest period in which an index passed every earlier reading of any
// node. A node that merely catches up does not advance it.
func (r Replication) LastAdvance(name string) (last Period, ok bool) {
	for _, n := range r.members.Nodes {
		index := r.signals.Node(name, n)
		for p, increase := range index.Steps() {
			wasAhead := func(other int) bool {
				s := r.signals.Node(name, other)
				return s.Known() && s.Span().From <= p.From && s.At(p.From) >= index.At(p.To)
			}
			if increase > 0 && (!ok || p.From > last.From) && !slices.ContainsFunc(r.members.Nodes, wasAhead) {
				last, ok = p, true
			}
		}
	}
	return last, ok
}

// Idle reports whether the leader's progress was read at both ends of the window, and no write was accepted.
func (r Replication) Idle(leader int) bool {
	_, advanced := r.LastAdvance(r.ProgressSignal())
	return !advanced && r.signals.AtBothEnds(r.signals.Node(r.ProgressSignal(), leader))
}

// leaderWriteRate is the writes per second within the focus, by the highest of the leader's counters.
func leaderWriteRate(focus Focus, leader int) float64 {
	rate := func(name string) float64 { return focus.Node(name, leader).Rate() }
	return max(rate(signals.Writes), rate(signals.Applied), rate(signals.Committed))
}

// Unapplied is how many committed entries usually wait for a node's state machine.
func (r Replication) Unapplied(node int) float64 {
	committed, applied := r.focus.Node(signals.Committed, node), r.signals.Node(signals.Applied, node)
	if !applied.Known() {
		return 0
	}
	waiting := results.Map(committed.at, func(at float64) float64 { return committed.At(at) - applied.At(at) })
	return results.Quantile(waiting, 0.5)
}

// Lag is how many entries a node was behind a leader, whenever both were read.
func (r Replication) Lag(node, leader int) Series {
	own, ahead := r.signals.Node(signals.Applied, node), r.signals.Node(signals.Applied, leader)
	if !own.Known() || ahead.Max() == 0 { // a server without an index reports 0
		return r.signals.Node(signals.Lag, node)
	}
	both := ahead.Span().Widened(PollSlack)
	times := results.Where(own.at, func(at float64) bool { return at > both.From && at < both.To })
	return Series{times, results.Map(times, func(at float64) float64 {
		if r.signals.interval > pollInterval {
			// Scrapes are staggered, and interpolating between them would take a burst for lag.
			const sameInstant = 1e-6
			latest := max(0, sort.SearchFloat64s(ahead.at, at+sameInstant)-1)
			return max(0, ahead.values[latest]-own.At(at))
		}
		return max(0, ahead.At(at)-own.At(at))
	})}
}

// replicas returns the lag of each node that was read as the window closed, behind the leader of
// that time. loadRate stands in for the leader's rate of applies if that is unknown.
func (r Replication) replicas(leader int, loadRate float64) (all []record.ReplicaLag) {
	rate := cmp.Or(max(0, r.signals.Node(signals.Applied, leader).Rate()), loadRate)
	for _, n := range r.members.Nodes {
		lag := r.Lag(n, leader)
		if n == leader || !r.signals.Current(lag) || r.members.Gone(n) {
			continue
		}
		replica := record.ReplicaLag{Node: n, Entries: math.Round(lag.Last())}
		if up := r.signals.Node(signals.Up, n); replica.Entries == 0 && up.Known() && up.Last() == 0 {
			continue // it was up to date before it stopped answering
		}
		replica.BehindS = r.lagTime(replica, leader, rate)
		if growsSteadily(lag, rate) {
			replica.GrowthPerS = lag.Rate()
		}
		all = append(all, replica)
	}
	return all
}

// growsSteadily tells a replica that is slower than the leader's rate from one whose lag merely
// fluctuates. The lag must also have grown by more than the writes of one stall.
func growsSteadily(lag Series, rate float64) bool {
	// The lag must rise at minRises readings and at risingShare of all, and usually by minDeficit
	// of the leader's rate. Empirical.
	const minRises, risingShare, minDeficit = 3, 0.75, 0.02

	rises := lag.Rises()
	return rises >= minRises && float64(rises) >= risingShare*float64(lag.Len()-1) &&
		lag.MedianRate() > minDeficit*rate && lag.Increase() > max(FewEntries, Stall*rate)
}

// lagTime estimates how long ago the leader applied the first entry that a node lacks, or returns 0.
// For a few entries, the time that they take at the leader's rate is only the gap between writes.
// After a burst that time is too long as well, so the last reading in which the leader had not yet
// applied the entry bounds it.
func (r Replication) lagTime(replica record.ReplicaLag, leader int, rate float64) float64 {
	if replica.Entries < FewEntries {
		return 0
	}
	behind := ratio(replica.Entries, rate)
	own := r.signals.Node(signals.Applied, replica.Node)
	for at, applied := range r.signals.Node(signals.Applied, leader).All() {
		if own.Known() && applied > 0 && applied <= own.Last() && at < own.Span().To {
			behind = min(behind, own.Span().To-at)
		}
	}
	return behind
}
