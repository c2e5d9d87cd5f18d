package faultrun

import (
	"time"

	"raftrig/internal/cluster"
	"raftrig/loadgen"
	"raftrig/record"
)

// loopSnapshots is how many snapshots in a row make a loop. A second one is common where
// the first was already old when its transfer began.
const loopSnapshots = 3

// looping reports whether a node's snapshots in a row prove a loop. It does not say which of its
// Raft groups installed them, and each may require its own.
func looping(streak, groups int) bool { return streak > (loopSnapshots-1)*max(1, groups) }

// installs follows the snapshots that each node installs.
type installs map[int]*installed

type installed struct {
	count    uint64        // as the node last reported it
	silent   bool          // it did not respond to the last poll
	streak   int           // since it last kept up with the leader
	first    time.Duration // when the streak began
	behindAt time.Duration // when it was last behind, or installed one
}

// restarted notes that a node's process counts from 0.
func (s installs) restarted(node int) { s[node] = new(installed) }

// countSnapshots attributes newly installed snapshots to the current step, and detects a loop.
func (r *Run) countSnapshots(at time.Duration, nodes []loadgen.NodeStatus, leader *loadgen.NodeStatus) {
	for _, n := range nodes {
		s := r.installs[n.Node]
		if s == nil && n.Err == nil {
			r.installs[n.Node] = &installed{count: n.SnapshotsInstalled}
		}
		if s == nil {
			continue
		}
		if n.Err != nil {
			s.behindAt, s.silent = at, true
			continue
		}
		if n.SnapshotsInstalled < s.count && s.silent { // it has restarted; otherwise polls have overlapped
			s.count = 0
		}
		fresh := int(max(n.SnapshotsInstalled, s.count) - s.count)
		s.count, s.silent = s.count+uint64(fresh), false
		if fresh > 0 || leader == nil || cluster.Progress(n)+r.slack() < cluster.Progress(*leader) {
			s.behindAt = at
		} else if at-s.behindAt >= settled {
			s.streak = 0
		}
		m := r.last()
		if c := r.changing; c != nil && c.Membership != nil && c.Membership.Added == n.Node {
			m = c
		}
		if fresh == 0 || m == nil {
			continue
		}
		if s.streak == 0 {
			s.first = at
		}
		s.streak += fresh
		m.SnapshotsInstalled += fresh
		r.events = append(r.events, record.Event{AtS: at.Seconds(), Kind: record.Snapshot, Node: n.Node, Text: "installed from the leader"})
		if looping(s.streak, len(n.Groups)) && (m.SnapshotLoop == nil || s.streak > m.SnapshotLoop.Snapshots) {
			m.SnapshotLoop = &record.SnapshotLoop{Node: n.Node, Snapshots: s.streak, SpanS: (at - s.first).Seconds()}
		}
	}
}
