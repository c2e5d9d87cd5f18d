// Package disk models a node's disk: what each sync writes, and when it completes.
package disk

import (
	"math"
	"math/rand/v2"
	"slices"

	"raftrig/record"
)

const (
	// PageSize is the unit in which files are written.
	PageSize = 4096
	maxIO    = record.MaxIOBytes
	// slowestIO is how long an operation of maxIO takes at the 125 MiB/s of gp3, in nanoseconds.
	slowestIO = 2e6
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
	// Commit means that the file system has to commit its journal too.
	Commit bool
	// Again means that the file was synced before.
	Again bool
}

// Queue serves one node's syncs round-robin, one operation at a time, so that a small sync does
// not wait for all of a large one. Without limits, none waits for another.
// Without a throughput limit, a sync takes its latency for each maxIO, but at most slowestIO.
//
// Times are in nanoseconds. The queue runs on a clock that stands still during stalls.
type Queue struct {
	limits                 record.DiskLimits
	latency, tail          float64
	stall, period, stallAt int64
	random                 *rand.Rand

	// busyUntil and work do not depend on the order of the operations.
	busyUntil, work int64
	// round has the syncs that occupy the disk until busyUntil, in the order of their next
	// operations. The first one's operation has been in progress since servedAt.
	round    []pending
	servedAt int64
	journal  journal
}

// pending is what remains of a sync.
type pending struct {
	id uint64
	// Its ios operations occupy the disk for left, in equal parts.
	ios, left int64
	// due is when it completes unless another sync arrives.
	due int64
}

// occupies returns how long its next n operations occupy the disk, or all if it has fewer.
func (p pending) occupies(n int64) int64 {
	if n >= p.ios {
		return p.left
	}
	// The last operations get the remainder, so that the sum is the same in any number of steps.
	return n*(p.left/p.ios) + max(0, n-(p.ios-p.left%p.ios))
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

// Submit returns when a sync that begins at a time completes, unless a later one delays it, and the
// operations that it was charged. It calls postpone with the id and the new completion time of each
// sync that this one delays.
func (q *Queue) Submit(id uint64, at int64, w Write, postpone func(id uint64, due int64)) (due, charged int64) {
	at = q.running(at)
	q.advance(at)
	ios := max(1, w.IOs) // a clean file still costs a flush
	charged = ios
	if w.Commit {
		charged += q.journal.operations(at)
	}
	transfer, latency := atRate(w.Bytes, q.limits.BytesPerS), q.drawLatency()
	s := pending{id: id, ios: ios, left: q.reserve(at, transfer, atRate(charged, q.limits.IOPS))}
	if q.limits.BytesPerS == 0 && w.Bytes > maxIO {
		transfer = int64(float64(w.Bytes) / maxIO * min(q.latency, slowestIO))
	}
	// The IOPS limit spaces operations, and so does not delay the first. The journal's operations delay
	// only other syncs, because a measured latency includes them.
	s.due = q.servedAt + max(latency, transfer, atRate(ios-1, q.limits.IOPS))
	commitTime := latency
	// It joins the end of the round, so each of its operations follows one of every other sync.
	for i := range q.round {
		other := &q.round[i]
		s.due += other.occupies(ios)
		commitTime += other.occupies(1)
		if delay := s.occupies(other.ios - 1); delay > 0 {
			other.due += delay
			postpone(other.id, q.elapsed(other.due))
		}
	}
	if s.left > 0 {
		q.round = append(q.round, s)
	}
	if charged > ios {
		q.journal.commit(at, min(commitTime, s.due-at))
	}
	return q.elapsed(s.due), charged
}

// reserve charges a sync to the limits, and returns how much longer the disk is now occupied.
func (q *Queue) reserve(at, transfer, spacing int64) int64 {
	start := max(at, q.busyUntil)
	// A sync that is slightly late keeps its turn, so that jitter does not lower the IOPS.
	turn := max(start-int64(q.latency/2), q.busyUntil)
	q.busyUntil, q.work = max(start+transfer, turn+spacing), q.work+max(transfer, spacing)
	return q.busyUntil - start
}

// advance serves the operations that have ended by a time.
func (q *Queue) advance(to int64) {
	if to >= q.busyUntil {
		q.round, q.servedAt = q.round[:0], to
	}
	for len(q.round) > 0 {
		s := q.round[0]
		took := s.occupies(1)
		if q.servedAt+took > to {
			return
		}
		q.servedAt, s.ios, s.left = q.servedAt+took, s.ios-1, s.left-took
		if q.round = slices.Delete(q.round, 0, 1); s.ios > 0 {
			q.round = append(q.round, s)
		}
	}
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
