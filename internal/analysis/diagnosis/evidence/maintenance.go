package evidence

import (
	"slices"

	"raftrig/internal/results/signals"
)

// Maintenance is when the nodes took snapshots, compacted, or installed the leader's snapshot.
type Maintenance struct {
	signals *Signals
	events  Events
}

// Timed reports whether it is known how long a node's Snapshots took. Compactions are only counted.
func (m Maintenance) Timed(node int) bool {
	return m.signals.Node(signals.SnapshotTime, node).Known() && !m.signals.Node(signals.Compactions, node).Known()
}

// Snapshots returns the periods in which a node took a snapshot or finished a compaction.
func (m Maintenance) Snapshots(node int) []Period {
	periods := slices.Concat(m.whenCounted(signals.Snapshots, node), m.whenCounted(signals.Compactions, node))
	if m.Timed(node) {
		periods = m.whenCounted(signals.SnapshotTime, node)
	}
	if len(periods) == 0 {
		return m.events.snapshots(node)
	}
	return periods
}

// snapshotTimeAround is how long a node spent on snapshots in a period and the polls next to it.
func (m Maintenance) snapshotTimeAround(node int, p Period) float64 {
	return m.signals.Increase(signals.SnapshotTime, node, p.Widened(pollInterval))
}

// installs returns the periods in which a node received the leader's snapshot.
func (m Maintenance) installs(node int) []Period {
	return m.whenCounted(signals.SnapshotsReceived, node)
}

// whenCounted returns the periods in which a counter rose. Each begins early, because work is counted when it ends.
func (m Maintenance) whenCounted(name string, node int) (periods []Period) {
	for p, count := range m.signals.Node(name, node).Steps() {
		if count > 0 {
			periods = append(periods, Period{p.From - PollSlack, p.To})
		}
	}
	return periods
}
