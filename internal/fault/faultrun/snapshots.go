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

// snapshotLog attributes the snapshots that nodes install to steps, and detects a snapshot loop, in
// which a node needs the next snapshot as soon as it has installed one.
type snapshotLog struct {
	timeline *timeline
	limits   *limits

	nodes map[int]*installs // of those that have answered or were started
}

// installs counts one node's snapshots.
type installs struct {
	count       uint64        // as the node last reported it
	silent      bool          // it did not answer the last poll
	streak      int           // how many it has installed since it last kept up with the leader
	streakStart time.Duration // when it installed the first of them
	behindAt    time.Duration // when it was last behind, or installed one
}

// noteStart notes that a node has a new process, which counts from 0.
func (l *snapshotLog) noteStart(node int) { l.nodes[node] = new(installs) }

// notePoll takes the answers to a poll that began at a time.
func (l *snapshotLog) notePoll(at time.Duration, nodes []loadgen.NodeStatus) {
	leader := loadgen.Leading(nodes)
	for _, n := range nodes {
		switch known := l.nodes[n.Node]; {
		case known == nil && n.Err == nil:
			l.nodes[n.Node] = &installs{count: n.SnapshotsInstalled}
		case known == nil:
		case n.Err != nil:
			known.behindAt, known.silent = at, true
		default:
			fresh := known.update(n.SnapshotsInstalled)
			if fresh > 0 || leader == nil || cluster.Progress(n)+l.limits.allowedLag() < cluster.Progress(*leader) {
				known.behindAt = at
			} else if at-known.behindAt >= steadyPeriod {
				known.streak = 0
			}
			if fresh > 0 {
				l.attribute(at, n, fresh)
			}
		}
	}
}

// update takes the count that the node reports, and returns how many snapshots are new.
func (i *installs) update(reported uint64) (fresh int) {
	// A lower count after silence means a restart. Without silence, two polls have overlapped.
	if reported < i.count && i.silent {
		i.count = 0
	}
	latest := max(reported, i.count)
	fresh = int(latest - i.count)
	i.count, i.silent = latest, false
	return fresh
}

// attribute adds a node's new snapshots to the change that is adding it, or else to the last fault.
func (l *snapshotLog) attribute(at time.Duration, n loadgen.NodeStatus, fresh int) {
	cause := l.timeline.lastFault()
	if c := l.timeline.change; c != nil && c.Membership != nil && c.Membership.Added == n.Node {
		cause = c
	}
	if cause == nil {
		return
	}
	known := l.nodes[n.Node]
	if known.streak == 0 {
		known.streakStart = at
	}
	known.streak += fresh
	cause.SnapshotsInstalled += fresh
	l.timeline.events = append(l.timeline.events, record.Event{AtS: at.Seconds(), Kind: record.Snapshot, Node: n.Node, Text: "installed from the leader"})
	if looping(known.streak, len(n.Groups)) && (cause.SnapshotLoop == nil || known.streak > cause.SnapshotLoop.Snapshots) {
		cause.SnapshotLoop = &record.SnapshotLoop{Node: n.Node, Snapshots: known.streak, SpanS: (at - known.streakStart).Seconds()}
	}
}
