package evidence

import (
	"cmp"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// Disks is how the nodes' syncs performed within the focus.
type Disks struct {
	// Synced means that a write is acknowledged only after its sync.
	Synced bool

	signals *Signals
	focus   Focus
	voters  []int
	// syncTimes has each node's usual time of a sync.
	syncTimes map[int]float64
	// loadBytes is what the load writes per second, which stands in for a node's own count.
	loadBytes float64
}

// measureDisks falls back on idleSyncs, which are the sync times from before the run or from an older record's totals.
func measureDisks(focus Focus, members Members, synced bool, idleSyncs map[int]float64, load Load) Disks {
	d := Disks{
		Synced: synced, signals: focus.signals, focus: focus, voters: members.Voters,
		syncTimes: map[int]float64{}, loadBytes: load.WriteRate() * load.MeanSize,
	}
	if synced {
		for _, n := range members.Nodes {
			d.syncTimes[n] = usualSyncTime(focus, n, idleSyncs[n])
		}
	}
	return d
}

// usualSyncTime is the median of each reading's mean. It leaves out stalls, which would raise the
// mean and pass for a slow disk.
func usualSyncTime(focus Focus, node int, fallback float64) float64 {
	all := focus.signals
	if focus.fewScrapes() && all.longestIn(signals.SyncLongest, node, focus.Widened(all.interval)) < Stall {
		return ratio(all.Increase(signals.SyncTime, node, focus.Period), all.Increase(signals.Syncs, node, focus.Period))
	}
	var means, steadyMeans []float64
	for p, count := range focus.Node(signals.Syncs, node).Steps() {
		time, longest := all.Increase(signals.SyncTime, node, p), all.Node(signals.SyncLongest, node).At(p.To)
		switch {
		case count <= 0:
		case longest < max(Stall, OutlierFactor*time/count):
			means = append(means, time/count)
			steadyMeans = append(steadyMeans, time/count)
		case longest < time:
			means = append(means, (time-longest)/(count-1))
		}
	}
	// Either median can be too high: a reading with a stall may hold further ones, and one that is
	// all stall looks steady.
	overall, steady := results.Quantile(means, 0.5), results.Quantile(steadyMeans, 0.5)
	return cmp.Or(min(cmp.Or(steady, overall), overall), fallback)
}

// SyncTime is the usual time of a sync of a node's log.
func (d Disks) SyncTime(node int) float64 { return d.syncTimes[node] }

// BaseSyncTime is SyncTime without the queueing at a disk's throughput limit.
func (d Disks) BaseSyncTime(node int) float64 {
	if d.Saturated(node) {
		return d.fastestSync(node)
	}
	return d.SyncTime(node)
}

func (d Disks) fastestSync(node int) float64 { return d.focus.Node(signals.SyncShortest, node).Last() }

// SyncRate is in syncs per second.
func (d Disks) SyncRate(node int) float64 { return d.focus.Node(signals.Syncs, node).Rate() }

// Utilization is the share of the time that a node spends in syncs.
func (d Disks) Utilization(node int) float64 { return d.focus.Node(signals.SyncTime, node).Rate() }

// BytesPerSync is the mean size of what a sync writes.
func (d Disks) BytesPerSync(node int) float64 {
	return ratio(cmp.Or(d.focus.Node(signals.DiskBytes, node).Rate(), d.loadBytes), d.SyncRate(node))
}

// DatabaseCommitTime is the mean time of the state machine's own syncs.
func (d Disks) DatabaseCommitTime(node int) float64 {
	return d.focus.MeanTime(signals.StateTime, signals.StateSyncs, node)
}

const (
	// BusyDisk is the utilization from which a disk may be at a limit. Empirical.
	BusyDisk = 0.6
	// SmallSync is the size below which bytes hardly add to the time of a sync. Empirical.
	SmallSync = 32 << 10
	// largestIO is the most that a cloud disk counts as one operation.
	largestIO = 256 << 10
)

// Saturated reports whether a node's syncs are slow because of their volume or their number. Being
// busy does not show that: group commit keeps any disk busy, and gives a slow one large batches.
func (d Disks) Saturated(node int) bool {
	usual := d.SyncTime(node)
	if usual < SlowStep || d.Utilization(node) < BusyDisk {
		return false
	}
	if fastest := d.fastestSync(node); fastest > 0 {
		return usual > OutlierFactor*fastest && (d.BytesPerSync(node) >= SmallSync || d.atIOPSLimit(node))
	}
	return d.BytesPerSync(node) >= largestIO
}

// atIOPSLimit reports whether a node's syncs look paced by a limit on operations: they take about
// equally long, and no voter ever did many more. Otherwise the disk has become slower.
func (d Disks) atIOPSLimit(node int) bool {
	// Many more is burstFactor times as many, plus burstSlack for low counts. Syncs take about
	// equally long if the longest of a reading is usually below evenFactor times the usual one. Empirical.
	const burstFactor, burstSlack, evenFactor = 2, 2, 5

	rate := d.focus.Node(signals.Syncs, node).MedianRate()
	for _, n := range d.voters {
		for p, count := range d.signals.Node(signals.Syncs, n).Steps() {
			if count > burstFactor*rate*p.Length()+burstSlack {
				return false
			}
		}
	}
	return d.focus.Node(signals.SyncLongest, node).Median() < evenFactor*d.SyncTime(node)
}
