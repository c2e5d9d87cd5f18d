// Package disk models a node's disk: what each sync writes, and when it completes.
package disk

import (
	"math"
	"math/rand/v2"

	"raftrig/record"
)

const (
	// PageSize is the unit in which files are written.
	PageSize = 4096
	// maxIO is the most that one operation writes, as on EBS.
	maxIO = 256 << 10
	// tailShare of the syncs are slow, so that their median is the p99 of all.
	tailShare = 0.02
	// stagger is the distance between two nodes' stalls, in periods. The golden ratio spreads
	// any number of nodes.
	stagger = 2 - math.Phi
)

// Write is what one sync writes.
type Write struct {
	Bytes, IOs int64
	// Guessed means that the file was changed in a way that cannot be measured.
	Guessed bool
}

// Queue serves one node's syncs in order. Without limits, none waits for another.
//
// Times are in nanoseconds. The queue runs on a clock that stands still during stalls.
type Queue struct {
	limits                 record.DiskLimits
	latency, tail          float64
	stall, period, stallAt int64
	random                 *rand.Rand

	busyUntil, work int64
}

// NewQueue returns the queue of a node.
func NewQueue(c record.Conditions, node int, seed uint64) *Queue {
	q := &Queue{latency: float64(c.Sync(node)), random: rand.New(rand.NewPCG(seed, uint64(node)))}
	if d := c.Disk; d != nil {
		q.limits, q.tail = *d, 1e3*d.P99US/float64(max(1, c.Sync(0)))
		if d.StallEveryUS > d.StallUS {
			q.stall, q.period = int64(1e3*d.StallUS), int64(1e3*d.StallEveryUS)
			q.stallAt = int64(math.Mod(float64(node)*stagger, 1) * float64(q.period))
		}
	}
	return q
}

// Submit returns when a sync that begins at a time completes.
func (q *Queue) Submit(at int64, w Write) (due int64) {
	ios := max(1, w.IOs) // a clean file still costs a flush
	start, transfer := max(q.running(at), q.busyUntil), atRate(w.Bytes, q.limits.BytesPerS)
	// A sync that is slightly late keeps its turn, so that jitter does not lower the IOPS.
	turn, spacing := max(start-int64(q.latency/2), q.busyUntil), atRate(ios, q.limits.IOPS)
	q.busyUntil, q.work = max(start+transfer, turn+spacing), q.work+max(transfer, spacing)
	// The IOPS limit spaces operations, and so does not delay the first.
	return q.elapsed(start + max(q.drawLatency(), transfer, atRate(ios-1, q.limits.IOPS)))
}

// Busy returns how long the limits have occupied the disk until a time after the last Submit.
func (q *Queue) Busy(at int64) int64 { return q.work - max(0, q.busyUntil-q.running(at)) }

func atRate(n, perSecond int64) int64 {
	if perSecond <= 0 {
		return 0
	}
	return int64(float64(n) * 1e9 / float64(perSecond))
}

func (q *Queue) drawLatency() int64 {
	if q.tail > 1 && q.random.Float64() < tailShare {
		return int64(q.latency * (1 + (q.tail-1)*q.random.ExpFloat64()/math.Ln2))
	}
	return int64(q.latency * (1 + record.SyncJitter*(2*q.random.Float64()-1)))
}

// running converts a time to the queue's clock, and elapsed converts it back.
func (q *Queue) running(t int64) int64 {
	if since := t - q.stallAt; q.stall > 0 && since > 0 {
		return t - since/q.period*q.stall - min(since%q.period, q.stall)
	}
	return t
}

func (q *Queue) elapsed(t int64) int64 {
	if since := t - q.stallAt; q.stall > 0 && since >= 0 {
		return t + (since/(q.period-q.stall)+1)*q.stall
	}
	return t
}
