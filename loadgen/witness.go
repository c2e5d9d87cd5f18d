package loadgen

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"unsafe"

	"raftrig/internal/workload"
	"raftrig/record/history"
	"raftrig/record/requests"
)

// historyOps is how many operations a history may have: 8 MiB, a third of that in its
// file, and checked within a second.
const historyOps = 1 << 18

// witness is what a lane notes for the proof. The memory is there before the first
// request.
type witness struct {
	acked, unknown requests.Set
	ops            []history.Op
	read           history.Kind // of reads
	// thin grows when what is still to come would not fit.
	thin uint
	ends int64 // the last request is sent, from the run's first instant
	look int   // how many ops there are at the next look
	had  int   // and were at the last
	at   int64 // which was then

	order    uint64 // the highest place in the system's order that was acknowledged
	disorder string // the first write that came before one which it was sent after
}

func newWitness(c Config) *witness {
	if c.History == NoHistory {
		return nil
	}
	n := historyOps
	if c.History == WholeHistory {
		n *= 64
	}
	w := &witness{ops: make([]history.Op, n/c.Lanes), look: 1024, ends: (c.Warmup - c.SpareWarmup + c.Measure).Nanoseconds()}
	for i := 0; i < len(w.ops); i += os.Getpagesize() / int(unsafe.Sizeof(history.Op{})) {
		w.ops[i].Key = 1 // so that the memory is there
	}
	w.ops, w.read = w.ops[:0], history.Read
	if c.Consistency == Local && !c.StrictReads {
		w.read = history.StaleRead
	}
	return w
}

// note how a request ended. Its times count from the run's first instant.
func (w *witness) note(s *slot, c *Completion, sent, ended int64) {
	op := history.Op{Call: sent, Return: ended, Value: s.number, Key: s.key}
	switch {
	case c.Outcome == Failed:
		return
	case s.kind == Read && c.Outcome != OK:
		return
	case s.kind == Read || c.Conflict:
		op.Kind, op.Value = w.read, c.Value
	case c.Outcome == OK:
		w.acked.Add(s.number)
		if c.Order != 0 && c.Order <= s.after && w.disorder == "" {
			w.disorder = fmt.Sprintf("a write was committed at position %d, but was sent after position %d had been acknowledged", c.Order, s.after)
		}
		w.order = max(w.order, c.Order)
	default:
		w.unknown.Add(s.number)
		op.Return = history.Never
	}
	if s.verb == workload.Create || !history.Sampled(uint64(s.key), w.thin) {
		return
	}
	w.ops = append(w.ops, op)
	if len(w.ops) >= w.look {
		w.fit(ended)
	}
}

// fit leaves out half of the keys, and again half, until what is to come has room.
func (w *witness) fit(at int64) {
	n, room := len(w.ops), cap(w.ops)-len(w.ops)
	coming := float64(n-w.had) / float64(max(at-w.at, 1)) * float64(max(w.ends-at, 1))
	for ; coming > 0.9*float64(room) && w.thin < history.None; w.thin++ {
		coming /= 2
	}
	if room < 8 {
		w.thin = history.None // what is missing would look like a fault of the system
	}
	w.had, w.at, w.look = n, at, n+max(room/8, 1)
}

// historyOf what all lanes have noted; nil when they had not to.
func historyOf(c Config, lanes []*lane) *history.History {
	if c.History == NoHistory {
		return nil
	}
	h := &history.History{Header: history.Header{First: c.First, Keys: c.Keys}}
	for _, l := range lanes {
		h.Thin, h.Last = max(h.Thin, l.meter.witness.thin), max(h.Last, l.sender.ops.number)
	}
	for _, l := range lanes {
		ops := slices.DeleteFunc(l.meter.witness.ops, func(op history.Op) bool { return !h.Has(uint64(op.Key)) })
		if h.Ops == nil {
			h.Ops = ops // a copy into fresh memory would take seconds with HISTORY=all
		} else {
			h.Ops = append(h.Ops, ops...)
		}
		h.Acked.Merge(&l.meter.witness.acked)
		h.Unknown.Merge(&l.meter.witness.unknown)
		h.Disorder = cmp.Or(h.Disorder, l.meter.witness.disorder)
		l.meter.witness = nil
	}
	return h
}

// both histories of one run, of different clients; nil when one has none.
func both(a, b *history.History) *history.History {
	if a == nil || b == nil {
		return nil
	}
	a.Thin, a.Last = max(a.Thin, b.Thin), max(a.Last, b.Last)
	a.Ops = slices.DeleteFunc(append(a.Ops, b.Ops...), func(op history.Op) bool { return !a.Has(uint64(op.Key)) })
	a.Acked.Merge(&b.Acked)
	a.Unknown.Merge(&b.Unknown)
	a.Disorder = cmp.Or(a.Disorder, b.Disorder)
	return a
}
