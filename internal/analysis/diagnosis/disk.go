package diagnosis

import (
	"fmt"
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// refutesStep reports whether the median is too low for requests to wait for a step of that length.
// Some leaders commit without their own disk, reads may be local, and servers overestimate round trips.
func refutesStep(latency evidence.Latency, step float64) bool {
	const leastShare = 0.7 // of the step. Empirical.
	return latency.P50 > 0 && latency.P50 < leastShare*step
}

// A median below queuedSyncShare of a saturated disk's sync shows that writes do not wait for that disk. Empirical.
const queuedSyncShare = 0.5

// diskThroughput finds disks at their limit of bytes or operations per second.
func diskThroughput(e evidence.Evidence) []finding {
	nodes := results.Where(e.Members.Voters, e.Disks.Saturated)
	if len(nodes) == 0 {
		return nil
	}
	n := e.Path.Representative(nodes)
	sync, fastest, rate, bytes := e.Disks.SyncTime(n), e.Disks.BaseSyncTime(n), e.Disks.SyncRate(n), e.Disks.BytesPerSync(n)
	refuted := e.Latency.P50 > 0 && e.Latency.P50 < queuedSyncShare*sync
	if refuted || e.Path.PassedOn(nodes, max(e.QueueTime(), sync)) == 0 {
		return nil
	}
	f := found(DiskThroughput, nodes, "the disk is saturated at %.0f syncs/s and %s/s on %s", rate, size(rate*bytes), named(nodes)).
		because("node %d: a sync of %s takes %s", n, size(bytes), duration(sync))
	if fastest == 0 { // only the size of the syncs suggests it
		f.Summary = "probably " + f.Summary
		return only(f)
	}
	if bytes < evidence.SmallSync {
		f.Summary = fmt.Sprintf("the disk is at a limit of %.0f syncs/s, or has become slower, on %s", rate, named(nodes))
	}
	return only(f.because("its fastest sync took %s", duration(fastest)))
}

// slowDisks finds the voters whose syncs take at least so long, if writes wait for them.
func slowDisks(e evidence.Evidence, least float64) (finding, bool) {
	// A node that waits for a core times every sync as long.
	nodes := results.Where(e.Members.Voters, func(n int) bool { return e.Disks.BaseSyncTime(n) >= least && !e.CPUs.Starved(n) })
	if len(nodes) == 0 || e.Load.ReadOnly {
		return finding{}, false
	}
	n, rtt := e.Path.Representative(nodes), e.Path.QuorumRTT()
	wait := e.Disks.BaseSyncTime(n)
	if !e.Path.Serves(n) { // writes wait only for the fastest quorum
		wait = e.Path.CommitTime() - rtt
	}
	if e.Path.PassedOn(nodes, wait) == 0 || refutesStep(e.Latency, wait) {
		return finding{}, false
	}
	// It explains the latency beyond the round trips, within the syncs that one write can wait for.
	cost := min(evidence.NormalSyncs*wait, max(wait, e.Latency.P50-rtt-e.Path.ClientRTT()))
	f := found(DiskLatency, nodes, "syncs take %s on %s", duration(e.Disks.BaseSyncTime(n)), named(nodes)).
		because("sync times: %s", byNode(e.Members.Nodes, e.Disks.SyncTime)).withCost(cost)
	// Only a faster sync of the same disk tells these two apart.
	if e.Disks.Utilization(n) >= evidence.BusyDisk && !e.Focus.Node(signals.SyncShortest, n).Known() {
		f.Summary += ": the disk is slow, or at its IOPS limit"
	}
	return f, true
}

// slowSyncs finds a disk that raises the floor noticeably.
func slowSyncs(e evidence.Evidence) []finding {
	if f, ok := slowDisks(e, e.Baseline.CostlyStep); ok {
		return only(f)
	}
	return nil
}

// busyDisk gives a queue to a slow disk that is never idle, or for which its own node's clients wait.
// Group commit keeps any disk busy, so this rule comes last.
func busyDisk(e evidence.Evidence) []finding {
	f, ok := slowDisks(e, max(evidence.SlowStep, e.Path.QuorumRTT()))
	if !ok || !e.Slow() {
		return nil
	}
	n := e.Path.Representative(f.Nodes)
	if e.Disks.Utilization(n) < evidence.Saturation && !slices.Contains(e.Path.SlowMembers, n) {
		return nil
	}
	return only(f)
}

// unbatchedSyncs finds servers without group commit, which even a fast disk limits to one write per sync.
func unbatchedSyncs(e evidence.Evidence) []finding {
	// The disk must be in syncs for busyShare of the time, with fewer than smallBatch writes in each. Empirical.
	const busyShare, smallBatch = 0.7, 1.5

	writes := e.Load.WriteRate()
	nodes := results.Where(e.Members.Voters, func(n int) bool {
		return e.Disks.Utilization(n) >= busyShare && writes < smallBatch*e.Disks.SyncRate(n)
	})
	if !e.Slow() || e.Load.ReadOnly || !e.DependsOn(nodes) {
		return nil
	}
	n := e.Path.Representative(nodes)
	sync := e.Disks.SyncTime(n)
	f := found(DiskLatency, nodes, "writes are not batched: %.0f syncs/s for %.0f writes/s on %s, and syncs take %s", e.Disks.SyncRate(n), writes, named(nodes), duration(sync)).
		because("syncs fill %s of the time on node %d", percent(e.Disks.Utilization(n)), n)
	if sync < evidence.Noticeable && !e.Setup.Existing { // a faster disk would gain little
		f.topic = adviceGroupCommit
	}
	return only(f)
}

// slowDatabase finds a slow disk under the state machine, while the log's disk is fast.
func slowDatabase(e evidence.Evidence) []finding {
	const (
		slowCommit    = 0.025 // the p99 that etcd's FAQ allows
		blockingShare = 0.15  // of the time, for which commits must keep applies waiting. Empirical.
	)
	nodes := results.Where(e.Members.Nodes, func(n int) bool {
		slow := e.Disks.DatabaseCommitTime(n) >= max(slowCommit, evidence.NormalSyncs*e.Disks.SyncTime(n))
		blocking := e.Focus.Node(signals.StateTime, n).MedianRate() >= blockingShare
		// Commits are also slow as an effect of these.
		logStalls := len(e.Interruptions.On(n).OfKind(evidence.LongSync).Lasting(evidence.Stall)) > 0
		return slow && blocking && !logStalls && !e.CPUs.Denied(n)
	})
	if !e.DependsOn(nodes) {
		return nil
	}
	n := e.Path.Representative(nodes)
	return only(found(DiskLatency, nodes, "commits of the database take %s on %s", duration(e.Disks.DatabaseCommitTime(n)), named(nodes)).
		because("they block applies for %s of the time, although the log's syncs take %s", percent(e.Focus.Node(signals.StateTime, n).Rate()), duration(e.Disks.SyncTime(n))).
		withTopic(adviceDatabase))
}

// busyDevice uses the kernel's counters of the block device, where the server times no syncs.
func busyDevice(e evidence.Evidence) []finding {
	rate := func(name string, n int) float64 { return e.Focus.Node(name, n).Rate() }
	writeTime := func(n int) float64 { return e.Focus.MeanTime(signals.DeviceWriteTime, signals.DeviceWrites, n) }
	nodes := results.Where(e.Members.Voters, func(n int) bool {
		// Without timed syncs, the sync time is that of the idle disk before the run.
		queues := writeTime(n) >= max(evidence.SlowStep, evidence.OutlierFactor*e.Disks.SyncTime(n))
		return !e.Focus.Node(signals.Syncs, n).Known() && rate(signals.DeviceBusyTime, n) >= evidence.Saturation && queues
	})
	if !e.DependsOn(nodes) {
		return nil
	}
	n := e.Path.Representative(nodes)
	return only(found(DiskThroughput, nodes, "the disk is saturated at %.0f writes/s and %s/s on %s", rate(signals.DeviceWrites, n), size(rate(signals.DeviceBytes, n)), named(nodes)).
		because("node %d: a write to the device takes %s; other processes' writes are included", n, duration(writeTime(n))))
}
