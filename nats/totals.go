package nats

import (
	"cmp"
	"time"
)

// totals derives a server's counters and minima from its pages, which have neither.
type totals struct {
	process               string // the server's ID
	writes, leaderChanges float64

	cpuAt time.Time
	cpuS  float64

	first     uint64 // of the log
	snapshots float64

	byRoute map[uint64]float64
	byPeer  map[string]float64

	rtt map[int]time.Duration // by node; 0 is the client
}

// follow starts the counters anew with a new process, as their reader expects of a restart.
func (t *totals) follow(v *varz) {
	if t.process != "" && t.process != v.ID {
		*t = totals{rtt: t.rtt}
	}
	t.process = v.ID
}

// spent integrates the CPU gauge by the server's clock.
func (t *totals) spent(v *varz) (seconds float64) {
	if !t.cpuAt.IsZero() {
		t.cpuS += v.CPU / 100 * max(0, v.Now.Sub(t.cpuAt)).Seconds()
	}
	t.cpuAt = v.Now
	return t.cpuS
}

// compacted counts the readings before which the log was compacted, as it is after each snapshot.
func (t *totals) compacted(first uint64) float64 {
	if t.first > 0 && first > t.first {
		t.snapshots++
	}
	t.first = first
	return t.snapshots
}

// routed returns the bytes sent to each server. A plain sum would fall when one route of a pool
// reconnects, and all bytes of the others would then be counted again as after a restart.
func (t *totals) routed(routes []route) map[string]float64 {
	byRoute, byPeer := map[uint64]float64{}, map[string]float64{}
	for _, r := range routes {
		byRoute[r.ID] = r.Sent
		byPeer[r.Remote] = max(byPeer[r.Remote], t.byPeer[r.Remote]) + max(0, r.Sent-t.byRoute[r.ID])
	}
	t.byRoute, t.byPeer = byRoute, byPeer
	return byPeer
}

// shortest keeps the least round trip to a node.
func (t *totals) shortest(node int, took time.Duration) {
	if t.rtt == nil {
		t.rtt = map[int]time.Duration{}
	}
	t.rtt[node] = least(t.rtt[node], took)
}

// least is min for durations that are 0 if unknown.
func least(a, b time.Duration) time.Duration { return min(cmp.Or(a, b), cmp.Or(b, a)) }
