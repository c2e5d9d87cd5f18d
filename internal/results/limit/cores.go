package limit

import (
	"slices"

	"raftrig/internal/results/signals"
	"raftrig/record"
)

// realPart is the share of the latency from which waiting for a core is a limit.
const realPart = 0.25

// CoresRuledOut reports whether the record shows that waiting for a core explains no real part of the
// latency, however busy the hosts were: either the disk and the network account for the latency, or the
// servers hardly waited.
//
// A run that itself uses most of a host is near that host's limit, whatever its latency.
func CoresRuledOut(r *record.Run) bool {
	fills := func(h record.HostShare) bool {
		used := 1 - h.Idle - h.Stolen
		if !h.Blind { // otherwise Others includes the servers
			used -= h.Others
		}
		return h.Cores > 0 && used > 0.5
	}
	if r.Measured.OK == 0 || slices.ContainsFunc(r.Hosts, fills) {
		return false
	}
	latencyS := r.Latency.MeanUS / 1e6
	_, writes := r.Writes()
	explainedS := writeWaitS(r) * float64(writes) / float64(r.Measured.OK)
	waits, known := runQueueWaits(r)
	awaited := min(1, r.Throughput()*latencyS) // at most this share of the time had a request outstanding
	return explainedS > (1-realPart)*latencyS || known && waits < realPart*awaited && !threadFull(r)
}

// threadFull reports whether the run would be limited by CPU even on an idle host. A saturated
// thread need not wait for its core.
func threadFull(r *record.Run) bool {
	alone := *r
	alone.Hosts = []record.HostShare{{Cores: 1, Idle: 1}}
	limited, _ := alone.CPULimited()
	return limited
}

// writeWaitS is how long a write waits for the network and the disk: the floor without APPLY, and before its own
// sync the one that is under way.
func writeWaitS(r *record.Run) float64 {
	floorS, leader := max(0, r.Floor()-r.Cluster.Apply()).Seconds(), r.Cluster.LeaderAfter
	if r.Cluster.Durable != record.Synced {
		return floorS
	}
	syncs, _ := nodeRate(r, signals.Syncs, leader)
	busy, _ := nodeRate(r, signals.SyncTime, leader)
	if e := r.Emulation; e != nil && e.Seconds > 0 && leader > 0 && leader <= len(e.Syncs) && e.Syncs[leader-1].Count > 0 {
		syncs = float64(e.Syncs[leader-1].Count) / e.Seconds
		busy = syncs * e.Syncs[leader-1].MeanUS / 1e6
	}
	if syncs == 0 {
		return floorS
	}
	syncS := busy / syncs
	return max(floorS, syncS) + min(1, busy)*syncS
}

// runQueueWaits is the time per second that the threads of all voters waited for a core. It is an upper
// bound of what requests waited, because threads wait at the same time, and for other work too.
func runQueueWaits(r *record.Run) (sum float64, known bool) {
	for _, node := range r.Cluster.Voters() {
		waits, ok := nodeRate(r, signals.RunQueueTime, node)
		if !ok {
			return 0, false
		}
		sum, known = sum+waits, true
	}
	return sum, known
}

// nodeRate is the increase per second of a node's counter.
func nodeRate(r *record.Run, name string, node int) (rate float64, known bool) {
	if r.Observed == nil {
		return 0, false
	}
	for _, s := range r.Observed.Signals {
		if s.Name == name && s.Node == node && s.Of == "" && len(s.AtS) > 1 {
			return perSecond(s), true
		}
	}
	return 0, false
}
