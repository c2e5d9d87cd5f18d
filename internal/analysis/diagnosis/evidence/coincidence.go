package evidence

import (
	"slices"

	"raftrig/internal/results"
)

// A cause of the tail must coincide with the late requests. This file first gives each slow period
// the interruption that happened at that time, on a node that the requests needed, and lasted about
// as long. An activity that coincides with several then takes the place of its effects.

// interruptionMatcher finds the interruption behind each slow period.
type interruptionMatcher struct {
	tail          Tail
	interruptions Interruptions
	latency       Latency
	elections     Elections
	path          WritePath
	hosts         Hosts
	watch         bool
}

// betterMatch is how many times as much of a delay an interruption must explain to replace an
// earlier one, which ranks higher as a cause. Empirical.
const betterMatch = 1.2

// match returns the slow periods, each with the interruption that accounts for most of it.
func (m interruptionMatcher) match() SlowPeriods {
	return results.Map(m.tail.Periods, func(s SlowPeriod) SlowPeriod {
		candidates := m.interruptions.During(s.Period).Lasting(s.Excess / MatchFactor)
		for _, i := range candidates {
			if min(i.Lasted, s.Excess) > betterMatch*s.Cause.Lasted && m.canCause(i, s, candidates) {
				s.Cause = i
			}
		}
		return s
	})
}

// canCause reports whether an interruption can have caused a slow period, together with the other
// candidates of that time.
func (m interruptionMatcher) canCause(i Interruption, s SlowPeriod, candidates Interruptions) bool {
	leader := m.elections.LeaderAt(i.From)
	switch {
	case m.belongsElsewhere(i, s):
		return false
	case m.watch && i.Node == s.Node: // the node delayed its own clients
		return true
	case !m.watch && m.wentUnnoticed(i, s):
		return false
	case i.Node == 0 || i.Node == leader: // every request waits for the client and the leader
		return true
	case i.Kind == CoreWait && m.hosts.withLeader(i.Node, leader): // the leader competes for the same cores
		return true
	}
	return m.stallsQuorum(i, candidates)
}

// belongsElsewhere reports whether a short interruption fits another slow period better. It can
// account for only one, even if its signal is read so rarely that its period overlaps many.
func (m interruptionMatcher) belongsElsewhere(i Interruption, s SlowPeriod) bool {
	interval := m.latency.interval
	vaguelyDated := i.Length() > i.Lasted+ToleratedGap*interval
	short := i.Lasted < Stall || i.Lasted < interval && vaguelyDated
	fit := func(p SlowPeriod) float64 { return p.Excess * (min(p.To, i.To) - max(p.From, i.From)) }
	return short && slices.ContainsFunc(m.tail.Periods, func(other SlowPeriod) bool { return fit(other) > fit(s) })
}

// wentUnnoticed reports whether an interruption is far longer than the slow period's latency, and
// than that of every request around it. A request that had waited for it would have taken about as long.
func (m interruptionMatcher) wentUnnoticed(i Interruption, s SlowPeriod) bool {
	latency := s.Excess + m.tail.Usual
	return i.Lasted > MatchFactor*latency && m.latency.SlowestAround(i.Period) < i.Lasted/MatchFactor
}

// quorumShare is how much of a follower's interruption, counted up to a Stall, must reach the clients. Empirical.
const quorumShare = 0.5

// stallsQuorum reports whether so many followers were interrupted alike that commits had to wait.
func (m interruptionMatcher) stallsQuorum(i Interruption, candidates Interruptions) bool {
	var followers []int
	for _, other := range candidates {
		if other.Node != m.path.leader && other.Kind.family() == i.Kind.family() {
			followers = append(followers, other.Node)
		}
	}
	return m.path.PassedOn(followers, i.Lasted) >= quorumShare*min(i.Lasted, Stall)
}

// activity is maintenance or a workload, with the periods in which it went on by node.
type activity struct {
	kind    Kind
	periods map[int][]Period
}

// activitiesOf lists the maintenance, and then the workloads.
func activitiesOf(nodes []int, maintenance Maintenance, workloads Workloads) []activity {
	snapshots, installs := map[int][]Period{}, map[int][]Period{}
	for _, n := range nodes {
		snapshots[n], installs[n] = maintenance.Snapshots(n), maintenance.installs(n)
	}
	all := []activity{{Snapshotting, snapshots}, {SnapshotInstall, installs}}
	for _, w := range workloads {
		all = append(all, activity{w.Kind, w.Periods})
	}
	return all
}

// activityMatcher finds the activities behind slow periods.
type activityMatcher struct {
	nodes         []int
	interruptions Interruptions
	maintenance   Maintenance
	elections     Elections
	load          Load
	// usual is that of the Tail, and clientStall the client's longest.
	usual, clientStall float64
}

// match returns the slow periods, with the first activity that coincides with them as their cause.
func (m activityMatcher) match(periods SlowPeriods, activities []activity) SlowPeriods {
	periods = slices.Clone(periods)
	for _, a := range activities {
		for _, n := range m.nodes {
			candidate := func(s SlowPeriod) bool { return m.canCause(a, n, s) }
			concurrent := func(s SlowPeriod) bool { return slices.ContainsFunc(a.periods[n], s.Overlaps) }
			candidates := results.Where(periods, candidate)
			if !m.coincides(a, n, results.Where(candidates, concurrent), candidates) {
				continue
			}
			for i, s := range periods {
				if candidate(s) && concurrent(s) {
					periods[i].Cause = m.asCause(a.kind, n, s)
				}
			}
		}
	}
	return periods
}

// asCause times an activity by the requests that it delayed. That is a lower bound in a watch, which
// has a histogram's buckets, and if some requests were never served.
func (m activityMatcher) asCause(kind Kind, node int, s SlowPeriod) Interruption {
	lasted := s.Excess - s.Unproven
	return Interruption{Period: s.Period, Kind: kind, Node: node, Lasted: lasted, Proven: lasted, AtLeast: m.load.Watch || m.load.Unserved > 0}
}

// canCause reports whether an activity of a node is a better explanation than a slow period has.
func (m activityMatcher) canCause(a activity, node int, s SlowPeriod) bool {
	switch kind := s.Cause.Kind; {
	case kind.IsActivity() || kind.IsRootCause() || kind == CompactionPause:
		return false
	case a.kind.IsWorkload():
		return m.workloadCanCause(a, node, s)
	}
	return m.maintenanceCanCause(a.kind, node, s)
}

// All of these are empirical.
const (
	// A measured time explains a slow period by itself from selfExplainingShare of its excess.
	selfExplainingShare = 0.5
	// Maintenance is blamed only for an excess of maintenanceFactor times the usual latency, and for
	// a stall only if that is as many times the client's own longest.
	maintenanceFactor = 2
	// Nodes were unresponsive together if each was for togetherShare as long as the one in question.
	togetherShare = 0.25
	// A workload coincides with slow periods if they come with regularShare of its own periods.
	regularShare = 0.25
	// Maintenance coincides with slow periods if it comes with dominantShare of their excess.
	dominantShare = 0.75
)

func (m activityMatcher) workloadCanCause(a activity, node int, s SlowPeriod) bool {
	switch cause := s.Cause; cause.Kind {
	case Unexplained, CoreWait:
		return true
	case LongSync:
		return cause.Lasted < selfExplainingShare*s.Excess
	case Unresponsive: // one node's work does not stop the others' processes
		onAllNodes := every(m.nodes, func(n int) bool { return len(a.periods[n]) > 0 })
		return cause.Node == node && (onAllNodes || !m.allUnresponsive(cause))
	default:
		return cause.Node == node
	}
}

func (m activityMatcher) allUnresponsive(one Interruption) bool {
	together := m.interruptions.OfKind(Unresponsive).During(one.Period).Lasting(togetherShare * one.Lasted)
	return every(m.nodes, func(n int) bool { return len(together.On(n)) > 0 })
}

func (m activityMatcher) maintenanceCanCause(kind Kind, node int, s SlowPeriod) bool {
	timed := kind == Snapshotting && m.maintenance.Timed(node)
	switch {
	case s.Excess < maintenanceFactor*m.usual:
		return false
	case s.Excess >= Stall && s.Excess < maintenanceFactor*m.clientStall:
		return false
	case timed && m.maintenance.snapshotTimeAround(node, s.Period) < selfExplainingShare*s.Excess:
		return false
	case s.Cause.Kind == Unexplained || s.Cause.Kind == CoreWait:
		// No wait of that node was measured, and coincidence alone is no evidence.
		return timed && (m.load.Watch || node == m.elections.LeaderAt(s.From))
	}
	return s.Cause.Node == node
}

// coincides tells a cause from chance. candidates are the slow periods that an activity of a node
// can have caused, and concurrent those of them in which it went on.
func (m activityMatcher) coincides(a activity, node int, concurrent, candidates SlowPeriods) bool {
	if len(concurrent) == 0 {
		return false
	}
	active := a.periods[node]
	harmful := results.Where(active, func(p Period) bool {
		return slices.ContainsFunc(concurrent, func(s SlowPeriod) bool { return s.Overlaps(p) })
	})
	if a.kind.IsWorkload() {
		return float64(len(harmful)) >= regularShare*float64(len(active))
	}
	// Maintenance is frequent and mostly harmless, so most of the delay must come with it, and most
	// of it with a delay. Unless it is timed, a few long slow periods that span all of it do not suffice.
	mostlyHarmful := 2*len(harmful) > len(active)
	matchedSingly := 2*len(concurrent) >= len(active)
	return concurrent.Excess() >= dominantShare*candidates.Excess() && mostlyHarmful && (matchedSingly || m.maintenance.Timed(node))
}
