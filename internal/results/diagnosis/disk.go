package diagnosis

import (
	"cmp"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// largeIO is the most that a cloud disk counts as one operation. Below smallSync, bytes hardly matter.
const largeIO, smallSync = 256 << 10, 32 << 10

// sync is a node's usual sync time within the focus, or 0 if unknown.
func (v *view) sync(node int) float64 { return v.syncs[node] }

func (v *view) measureSyncs() {
	v.syncs = map[int]float64{}
	for _, n := range v.nodes {
		v.syncs[n] = v.usualSync(n)
	}
}

// usualSync is the median of each reading's mean, without stalls.
func (v *view) usualSync(node int) float64 {
	if !v.synced {
		return 0
	}
	// A stall would raise the mean, and pass for a slow disk.
	if around := (period{v.focus.from - v.interval, v.focus.to + v.interval}); v.fewScrapes() && v.longestIn(signals.SyncLongest, node, around) < stall {
		return ratio(v.gain(signals.SyncTime, node, v.focus), v.gain(signals.Syncs, node, v.focus))
	}
	var all, steady []float64
	for p, count := range v.of(signals.Syncs, node).steps {
		time, longest := v.whole(signals.SyncTime, node).gain(p), v.whole(signals.SyncLongest, node).value(p.to)
		switch {
		case count <= 0:
		case longest < max(stall, 3*time/count):
			all, steady = append(all, time/count), append(steady, time/count)
		case longest < time:
			all = append(all, (time-longest)/(count-1))
		}
	}
	// A reading with a stall may hold further ones, and one that is all stall looks steady.
	return cmp.Or(min(cmp.Or(quantile(steady, 0.5), quantile(all, 0.5)), quantile(all, 0.5)), v.idleSync[node])
}

// baseSync is the sync time without the queueing at a disk's throughput limit, or 0 if unknown.
func (v *view) baseSync(node int) float64 {
	if v.diskFull(node) {
		return v.of(signals.SyncShortest, node).last()
	}
	return v.sync(node)
}

func (v *view) diskBusy(node int) float64 { return v.of(signals.SyncTime, node).rate() }

func (v *view) bytesPerSync(node int) float64 {
	return ratio(cmp.Or(v.of(signals.DiskBytes, node).rate(), v.rate*v.writeShare*v.size), v.of(signals.Syncs, node).rate())
}

// diskFull reports whether syncs are slow because of their volume. Being busy does not show that:
// group commit keeps any disk busy, and gives a slow one large batches.
func (v *view) diskFull(node int) bool {
	sync, shortest := v.sync(node), v.of(signals.SyncShortest, node).last()
	switch {
	case sync < slowStep || v.diskBusy(node) < 0.6:
		return false
	case shortest > 0:
		return sync > 3*shortest && (v.bytesPerSync(node) >= smallSync || v.paced(node))
	}
	return v.bytesPerSync(node) >= largeIO
}

// paced reports whether syncs look limited by IOPS: they are even, and no node ever did many more.
// Otherwise the disk has become slower.
func (v *view) paced(node int) bool {
	rate := v.of(signals.Syncs, node).usualRate()
	for _, n := range v.voters {
		for p, count := range v.whole(signals.Syncs, n).steps {
			if count > 2*rate*p.length()+2 {
				return false
			}
		}
	}
	return v.of(signals.SyncLongest, node).median() < 5*v.sync(node)
}

func diskThroughput(v *view) []finding {
	nodes := results.Where(v.voters, v.diskFull)
	if len(nodes) == 0 {
		return nil
	}
	n := v.culprit(nodes)
	cost := v.reaches(nodes, direct*max(v.queue(), v.sync(n)))
	if cost == 0 || v.p50 > 0 && v.p50 < v.sync(n)/2 {
		return nil
	}
	syncs := v.of(signals.Syncs, n).rate()
	f := found(DiskThroughput, cost, nodes, "the disk is saturated at %.0f syncs/s and %s/s on %s", syncs, size(syncs*v.bytesPerSync(n)), named(nodes)).
		because("node %d: a sync of %s takes %s", n, size(v.bytesPerSync(n)), duration(v.sync(n)))
	if v.bytesPerSync(n) < smallSync || v.baseSync(n) == 0 {
		f.Summary = "probably " + f.Summary
	}
	if shortest := v.baseSync(n); shortest > 0 {
		f = f.because("its fastest sync took %s", duration(shortest))
	}
	return []finding{f}
}

func diskLatency(v *view) []finding {
	if v.readOnly {
		return nil
	}
	// Without group commit, even a fast disk limits the rate to one write per sync.
	unbatched := func(n int) bool {
		return v.slow() && v.diskBusy(n) >= 0.7 && v.rate*v.writeShare < 1.5*v.of(signals.Syncs, n).rate()
	}
	nodes := results.Where(v.voters, func(n int) bool { return v.baseSync(n) >= v.step && !v.starved(n) || !v.diskFull(n) && unbatched(n) })
	if len(nodes) == 0 {
		return nil
	}
	n, trip := v.culprit(nodes), v.quorumTrip(v.leader)
	sync := v.baseSync(n)
	if !v.serves(n) {
		sync = v.quorum(v.ack) - trip
	}
	// Some leaders commit without their own disk.
	if v.reaches(nodes, sync) == 0 || v.p50 > 0 && v.p50 < 0.7*sync {
		return nil
	}
	f := found(DiskLatency, 2*sync, nodes, "syncs take %s on %s", duration(v.baseSync(n)), named(nodes)).
		because("sync times: %s", byNode(v.nodes, v.sync))
	if commit := v.commitTime(n); commit >= v.step {
		f = f.because("a commit of its database takes %s on node %d", duration(commit), n)
	}
	switch {
	case unbatched(n):
		f.cost = likely * v.queue()
		f = f.because("writes are not batched: %.0f syncs/s for %.0f writes/s", v.of(signals.Syncs, n).rate(), v.rate*v.writeShare)
	case v.serves(n) && n != v.leader:
		f.cost = likely * v.queue()
		f = f.because("the writes that node %d receives wait for its own sync, and take %s", n, duration(v.p50))
	case v.slow() && v.diskBusy(n) >= saturated && sync > trip:
		f.cost = max(f.cost, circumstantial*v.queue())
	case v.p50 > 0:
		f.cost, f.standing = min(normalSyncs*sync, max(sync, v.p50-trip-v.clientTrip())), floor
	default:
		f.standing = floor
	}
	return []finding{f}
}

// commitTime is the mean time of the state machine's own syncs.
func (v *view) commitTime(node int) float64 {
	return v.timePer(signals.StateTime, signals.StateSyncs, node)
}

// slowDatabase finds a slow disk under the state machine, beside a log that is fast.
func slowDatabase(v *view) []finding {
	const slowCommit = 0.025 // the p99 that etcd's FAQ allows
	nodes := results.Where(v.nodes, func(n int) bool {
		return v.commitTime(n) >= max(slowCommit, normalSyncs*v.sync(n)) && v.of(signals.StateTime, n).usualRate() >= 0.15 && !v.shortOfCPU(n) &&
			!slices.ContainsFunc(v.stalls, func(s interruption) bool { return s.node == n && s.mechanism == longSync && s.lasted >= stall })
	})
	cost := v.reaches(nodes, likely*v.queue())
	if cost == 0 || !v.pressed() && len(v.spells) < 3 {
		return nil
	}
	n := v.culprit(nodes)
	f := found(DiskLatency, cost, nodes, "commits of the database take %s on %s", duration(v.commitTime(n)), named(nodes)).
		because("they block applies for %s of the time, although the log's syncs take %s", percent(v.of(signals.StateTime, n).rate()), duration(v.sync(n)))
	f.topic, f.standing = adviceDatabase, source
	return []finding{f}
}

// busyDevice uses the kernel's counters where the server times no syncs.
func busyDevice(v *view) []finding {
	wait := func(n int) float64 { return v.timePer(signals.DeviceWriteTime, signals.DeviceWrites, n) }
	nodes := results.Where(v.voters, func(n int) bool {
		return !v.of(signals.Syncs, n).known() && v.of(signals.DeviceBusyTime, n).rate() >= saturated && wait(n) >= max(slowStep, 3*v.sync(n))
	})
	cost := v.reaches(nodes, likely*v.queue())
	if cost == 0 || !v.slow() {
		return nil
	}
	n := v.culprit(nodes)
	return []finding{found(DiskThroughput, cost, nodes, "the disk is saturated at %.0f writes/s and %s/s on %s", v.of(signals.DeviceWrites, n).rate(), size(v.of(signals.DeviceBytes, n).rate()), named(nodes)).
		because("node %d: a write to the device takes %s; other processes' writes are included", n, duration(wait(n)))}
}
