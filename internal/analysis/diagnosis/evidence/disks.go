package evidence

import (
	"cmp"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// Disks is how the syncs of the nodes' logs performed in the period that is diagnosed, the [Focus].
// All times are in seconds.
type Disks struct {
	// Synced means that a write is acknowledged only after its sync.
	Synced bool

	wholeRun *Signals
	focus    Focus
	voters   []int
	// syncTimes has each node's usual time of a sync. It is empty unless Synced, because no write then waits for one.
	syncTimes map[int]float64
	// loadBytes is what the load writes per second. It stands in for a node that does not report its written bytes.
	loadBytes float64
}

// measureDisks finds each node's usual sync time. A node without readings of its syncs gets its entry of
// idleSyncs, which was measured before the run, or is the run's mean in a record that has no time series.
func measureDisks(focus Focus, members Members, synced bool, idleSyncs map[int]float64, load Load) Disks {
	d := Disks{
		Synced: synced, wholeRun: focus.signals, focus: focus, voters: members.Voters,
		syncTimes: map[int]float64{}, loadBytes: load.WriteRate() * load.MeanSize,
	}
	if synced {
		for _, n := range members.Nodes {
			d.syncTimes[n] = usualSyncTime(focus, n, idleSyncs[n])
		}
	}
	return d
}

// usualSyncTime takes the mean sync time in each interval between two readings of a node's counters, and
// returns the median. It leaves out stalls, which would raise the mean and pass for a slow disk.
func usualSyncTime(focus Focus, node int, fallback float64) float64 {
	all := focus.signals
	// With too few intervals for a median, the mean over the focus serves, unless a stall has raised it. The
	// reading that shows a stall may come one interval later. Without any sync in the focus, this is 0.
	if focus.fewScrapes() && all.longestIn(signals.SyncLongest, node, focus.Widened(all.interval)) < Stall {
		return ratio(all.Increase(signals.SyncTime, node, focus.Period), all.Increase(signals.Syncs, node, focus.Period))
	}
	var means, meansWithoutStall []float64
	for interval, syncs := range focus.Node(signals.Syncs, node).Steps() {
		if syncs <= 0 {
			continue
		}
		total := all.Increase(signals.SyncTime, node, interval)
		longest := all.Node(signals.SyncLongest, node).At(interval.To)
		// A stall is long in itself, and an outlier among the interval's syncs. A single sync is no outlier.
		stalled := longest >= max(Stall, OutlierFactor*total/syncs)
		switch {
		case !stalled:
			means = append(means, total/syncs)
			meansWithoutStall = append(meansWithoutStall, total/syncs)
		case longest < total: // the stall is left out
			means = append(means, (total-longest)/(syncs-1))
		default: // the stall began in an earlier interval, so the other syncs' time is unknown
		}
	}
	// Either median can be too high: an interval with a stall may hold further ones, and one in which all
	// syncs have stalled has no outlier. The median of no values is 0.
	usual := results.Quantile(means, 0.5)
	if steady := results.Quantile(meansWithoutStall, 0.5); steady != 0 {
		usual = min(usual, steady)
	}
	return cmp.Or(usual, fallback)
}

// SyncTime is the usual time of a sync of a node's log.
func (d Disks) SyncTime(node int) float64 { return d.syncTimes[node] }

// BaseSyncTime is SyncTime without the queueing at a disk's throughput limit. It is 0, meaning unknown, for a
// saturated disk whose node does not report its fastest sync, so that no rule calls that disk slow.
func (d Disks) BaseSyncTime(node int) float64 {
	if d.Saturated(node) {
		return d.fastestSync(node)
	}
	return d.SyncTime(node)
}

// fastestSync is 0 if unknown. Nodes report the minimum since their start, so the last reading has it.
func (d Disks) fastestSync(node int) float64 { return d.focus.Node(signals.SyncShortest, node).Last() }

// SyncRate is in syncs per second.
func (d Disks) SyncRate(node int) float64 { return d.focus.Node(signals.Syncs, node).Rate() }

// Utilization is the share of the time that a node spends in syncs.
func (d Disks) Utilization(node int) float64 { return d.focus.Node(signals.SyncTime, node).Rate() }

// BytesPerSync is the mean size of what a sync writes.
func (d Disks) BytesPerSync(node int) float64 {
	return ratio(cmp.Or(d.focus.Node(signals.DiskBytes, node).Rate(), d.loadBytes), d.SyncRate(node))
}

// DatabaseCommitTime is the mean time of a sync of the database that holds the state machine, such as etcd's bbolt.
func (d Disks) DatabaseCommitTime(node int) float64 {
	return d.focus.MeanTime(signals.StateTime, signals.StateSyncs, node)
}

const (
	// BusyDisk is the utilization from which a disk may be at a limit. Empirical.
	BusyDisk = 0.6
	// SmallSync is the size below which bytes hardly add to the time of a sync. Empirical.
	SmallSync = 32 << 10
	// largestIO is the most that a cloud disk such as EBS counts as one operation.
	largestIO = 256 << 10
)

// Saturated reports whether a node's syncs are slow because of their volume or their number. Being
// busy does not show that: group commit keeps any disk busy, and gives a slow one large batches.
func (d Disks) Saturated(node int) bool {
	usual := d.SyncTime(node)
	if usual < SlowStep || d.Utilization(node) < BusyDisk { // too fast to matter, or mostly idle
		return false
	}
	if fastest := d.fastestSync(node); fastest > 0 {
		queues := usual > OutlierFactor*fastest
		return queues && (d.BytesPerSync(node) >= SmallSync || d.atIOPSLimit(node))
	}
	// Without that baseline, only syncs that need several operations count as limited by their volume.
	return d.BytesPerSync(node) >= largestIO
}

// atIOPSLimit reports whether a node's syncs look paced by a limit on operations: they take about
// equally long, and no voter did many more per second at any time of the run. The voters are assumed
// to have equal disks, so such a burst would disprove the limit, and the disk has then become slower.
func (d Disks) atIOPSLimit(node int) bool {
	// Many more is burstFactor times as many, plus burstSlack for low counts. Syncs take about
	// equally long if the longest between two readings is usually below evenFactor times the usual one. Empirical.
	const burstFactor, burstSlack, evenFactor = 2, 2, 5

	rate := d.focus.Node(signals.Syncs, node).MedianRate()
	for _, n := range d.voters {
		for p, count := range d.wholeRun.Node(signals.Syncs, n).Steps() {
			if count > burstFactor*rate*p.Length()+burstSlack {
				return false
			}
		}
	}
	return d.focus.Node(signals.SyncLongest, node).Median() < evenFactor*d.SyncTime(node)
}
