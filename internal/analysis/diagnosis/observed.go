package diagnosis

import (
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results/signals"
)

// These requirements of the cause "none" make sure that a symptom would have been seen. A run's
// client sees every delay itself, so most of them concern only a watch.

// latencyRead passes in a watch of servers that time no writes; the answer then says so.
func latencyRead(e evidence.Evidence) outcome {
	if e.Load.Watch {
		timed := e.Signals.ReadThroughout(e.Members.Nodes, signals.Writes, signals.WriteTime, signals.WriteLongest)
		return passedIf(timed || !e.Signals.Supports(signals.WriteTime), "write latency")
	}
	// The window's median can hide a slow part, unless no request at all was noticeably slow.
	eachSecondKnown := float64(len(e.Latency.Seconds)) > e.Signals.Duration()-evidence.ToleratedGap
	return passedIf(e.Latency.P50 > 0 && (eachSecondKnown || e.Latency.Max < evidence.Noticeable), "each second's latency")
}

// lagRead requires the lag of every node but the leader.
func lagRead(e evidence.Evidence) outcome {
	nodes, source := e.Members.Nodes, signals.Lag
	if slices.ContainsFunc(nodes, func(n int) bool { return e.Signals.Node(signals.Applied, n).Known() }) {
		source = signals.Applied
	}
	return passedIf(len(nodes) == 1 || len(e.Replicas) == len(nodes)-1 && e.Signals.ReadThroughout(nodes, source), "replica lag")
}

// allPartsRead requires that a watch of streams has read them all, and seen a leader of each.
func allPartsRead(e evidence.Evidence) outcome {
	if !e.Parts.Surveyed() {
		hasNoStreams := len(e.Members.Nodes) > 0 && e.Setup.Settings["stream"] == ""
		return passedIf(!e.Load.Watch || hasNoStreams, "the other streams")
	}
	for _, kind := range e.Parts.All(signals.PartsUnread) {
		if kind.Max() > 0 {
			return notObserved("every " + kind.Name)
		}
	}
	for _, group := range e.Parts.All(signals.GroupHasLeader) {
		if group.Len() > 1 && group.EverZero() {
			return notObserved("why " + group.Name + " had no leader for a time")
		}
	}
	return passed
}

// stallsRead covers the delays that the servers of a watch do not time.
func stallsRead(e evidence.Evidence) outcome {
	if !e.Load.Watch {
		return passed
	}
	all, nodes := e.Signals, e.Members.Nodes
	// Only the observer's own timers tell its pause from one of all members.
	answeredLate := func(n int) bool { return all.Node(signals.ReplyTime, n).Max() >= evidence.Stall }
	if !all.Scraped() && every(nodes, answeredLate) && !all.Throughout(signals.ReplyTime, 0) {
		return notObserved("why every member answered late")
	}
	pauses := all.ReadThroughout(nodes, signals.ReplyTime, signals.Paused, signals.Snapshots, signals.SnapshotTime, signals.Compactions, signals.CompactionTime)
	syncs := !e.Disks.Synced || all.ReadThroughout(nodes, signals.Syncs, signals.SyncTime, signals.SyncLongest)
	return passedIf(pauses && syncs, "stalls")
}

// syncsRead needs no signal if writes are timed, because a normal latency leaves no room for a slow step.
func syncsRead(e evidence.Evidence) outcome {
	voters := e.Members.Voters
	timed := every(voters, func(n int) bool { return e.Disks.SyncTime(n) > 0 }) && e.Signals.ReadAtBothEnds(voters, signals.Syncs, signals.SyncTime)
	return passedIf(e.Latency.P50 > 0 || !e.Disks.Synced || timed, "sync latency")
}

// roundTripsRead is like syncsRead. An existing cluster's own estimates count only with the client's round trips, which bound them.
func roundTripsRead(e evidence.Evidence) outcome {
	known := every(e.Members.Voters, func(n int) bool {
		return (n == e.Leader || e.Path.RTT(n) > 0) && (!e.Setup.Existing || e.Network.RTT(0, n) > 0)
	})
	return passedIf(e.Latency.P50 > 0 || e.Leader != 0 && known, "round trips")
}

// queuesRead covers the places in which the requests of a watch can wait untimed.
func queuesRead(e evidence.Evidence) outcome {
	if e.Latency.P50 == 0 && slices.ContainsFunc(e.Members.Voters, e.CPUs.Saturated) {
		return notObserved("whether requests wait for a saturated CPU")
	}
	if !e.Load.Watch {
		return passed
	}
	cpus := e.Signals.ReadAtBothEnds(e.Members.Voters, signals.CPUTime, signals.Cores)
	leader := e.Signals.ReadThroughout([]int{e.Leader}, signals.Pending, signals.Committed, signals.Applied, signals.Applies, signals.ApplyTime)
	return passedIf(cpus && leader && linkQueuesRead(e), "CPU and queues")
}

// linkQueuesRead reports whether the queues between the leader and its followers were read, if the
// servers of an existing cluster report any. Otherwise only the client's own connections have that signal.
func linkQueuesRead(e evidence.Evidence) bool {
	all, nodes := e.Signals, e.Members.Nodes
	hasQueues := func(from int) bool {
		return slices.ContainsFunc(nodes, func(to int) bool { return all.Link(signals.UnsentBytes, from, to).Known() })
	}
	onlyClientHas := hasQueues(0) && !slices.ContainsFunc(nodes, hasQueues)
	if !e.Setup.Existing || !all.Supports(signals.UnsentBytes) || onlyClientHas {
		return true
	}
	read := func(from, to int) bool {
		return all.AtBothEnds(all.Link(signals.UnsentBytes, from, to)) &&
			(!all.Supports(signals.SentBytes) || all.AtBothEnds(all.Link(signals.SentBytes, from, to)))
	}
	return every(e.Path.Followers(), func(n int) bool { return read(e.Leader, n) && read(n, e.Leader) })
}
