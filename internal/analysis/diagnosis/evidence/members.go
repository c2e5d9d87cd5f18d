package evidence

import (
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// Members is who belongs to the cluster, and when each of them answered.
type Members struct {
	// Nodes includes the members that do not vote.
	Nodes, Voters []int
	// Unaddressed are the members of an existing cluster of which the client knows no address.
	Unaddressed []int

	signals *Signals
	parts   Parts
	focus   Focus
}

// IsMajority reports whether so many voters are a quorum.
func (m Members) IsMajority(count int) bool { return 2*count > len(m.Voters) }

// Peers is how many other members each one should be connected to.
func (m Members) Peers() float64 { return float64(len(m.Nodes) - 1) }

// QuorumTime returns the time within which a majority is done, given each voter's time. It leaves
// out the voters that are down.
func (m Members) QuorumTime(time func(node int) float64) float64 {
	times := results.Map(results.Where(m.Voters, func(n int) bool { return !m.Down(n) }), time)
	if len(times) == 0 {
		return 0
	}
	slices.Sort(times)
	return times[min(len(m.Voters)/2, len(times)-1)]
}

// Down reports whether a node never answered within the focus.
func (m Members) Down(node int) bool { return m.focus.Node(signals.Up, node).AlwaysZero() }

// Gone reports whether a node was disabled when the window closed, or did not answer without being paused.
func (m Members) Gone(node int) bool {
	end := m.signals.End()
	unanswered := m.signals.Node(signals.Up, node).Within(end).AlwaysZero()
	return m.disabled(node, m.signals.duration) || unanswered && m.signals.Increase(signals.Paused, node, end) < Stall
}

// disabled reports whether a node answered without taking part.
func (m Members) disabled(node int, at float64) bool {
	return slices.ContainsFunc(m.parts.bySignal[signals.Disabled], func(p Part) bool { return p.Node == node && p.At(at) > 0 })
}

// Silent reports whether a node accepted connections but answered nothing when the window closed.
// It is false during a defragmentation, which has the same effect and is a cause of its own.
func (m Members) Silent(node int) bool {
	return m.Gone(node) && m.signals.Node(signals.Defragmenting, node).Last() == 0 &&
		slices.ContainsFunc(m.parts.bySignal[signals.Silent], func(p Part) bool { return p.Node == node })
}

// roundsToOne is the value from which an interpolated flag counts as set, or a count as one.
const roundsToOne = 0.5

// Answering returns those of some nodes that answered at a time.
func (m Members) Answering(nodes []int, at float64) []int {
	return results.Where(nodes, func(n int) bool {
		return m.signals.Node(signals.Up, n).At(at) > roundsToOne && !m.disabled(n, at)
	})
}

// startTimeJitter is by how much the start time of one process may differ between readings, in seconds. Empirical.
const startTimeJitter = 1

// Restarts returns the times of the readings that first showed a new process of a node.
func (m Members) Restarts(node int) (times []float64) {
	for p, later := range m.signals.Node(signals.StartTime, node).Steps() {
		if later > startTimeJitter {
			times = append(times, p.To)
		}
	}
	return times
}

// RestartedIn reports whether a node's process at the end of a period is newer than that at its start.
func (m Members) RestartedIn(node int, p Period) bool {
	return m.signals.Node(signals.StartTime, node).Within(p).Increase() > startTimeJitter
}

// AtClose returns the last value of each node that reported a signal until the window closed.
func (m Members) AtClose(name string) (values []float64) {
	for _, n := range m.Nodes {
		if s := m.signals.Node(name, n); m.signals.Current(s) && !m.Gone(n) {
			values = append(values, s.Last())
		}
	}
	return values
}

// LastSet returns when any node last reported a flag, such as an alarm, and false if none did.
func (m Members) LastSet(name string) (last float64, ok bool) {
	for _, n := range m.Nodes {
		for at, value := range m.signals.Node(name, n).All() {
			if value > 0 {
				last, ok = max(last, at), true
			}
		}
	}
	return last, ok
}

// Alarms returns the flags under which a cluster refuses writes, the gravest first.
func Alarms() []string { return []string{signals.Corrupt, signals.Sealed, signals.NoSpace} }

// alarmed reports whether any node raised an alarm.
func (m Members) alarmed() bool {
	return slices.ContainsFunc(Alarms(), func(alarm string) bool {
		_, raised := m.LastSet(alarm)
		return raised
	})
}
