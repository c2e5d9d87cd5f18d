package history

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"
)

// Violation is what no correct system can have answered.
type Violation struct {
	Key uint32
	// Why in one sentence.
	Why string
	// Ops that contradict each other, in the order of their calls.
	Ops []Op
}

func (v *Violation) Error() string { return fmt.Sprintf("key %d: %s", v.Key, v.Why) }

// Verdict in one line, of what Check has said.
func (h *History) Verdict(keys int, v *Violation) string {
	if h.Disorder != "" {
		return "not linearizable: " + h.Disorder
	}
	if v != nil {
		return "not linearizable: " + v.Error()
	}
	if keys == 0 {
		return "every key had too many operations to record: raise KEYS or set HISTORY=all"
	}
	text := fmt.Sprintf("%d operations on %d of %d keys, linearizable", len(h.Ops), keys, h.Keys+h.Probe.Keys+h.Probe.Markers)
	if all, ages := h.StaleAges(); all > 0 {
		text += fmt.Sprintf(" except for %d local reads, which may be stale (%d were)", all, len(ages))
	}
	return text
}

// Check says how many keys there were, and what is wrong with the first that is not
// linearizable; nil when all are. It sorts the operations by key. A stale read has to
// return what was written before the read ended.
func (h *History) Check() (keys int, v *Violation) {
	h.ByKey()
	for ops := h.Ops; len(ops) > 0; keys++ {
		key := ops[0].Key
		n := sort.Search(len(ops), func(i int) bool { return ops[i].Key > key })
		if v == nil {
			if v = h.checkKey(ops[:n]); v != nil {
				v.Key = key
			}
		}
		ops = ops[n:]
	}
	return keys, v
}

// A span is all that happened to one value of a key: its write, and the reads that
// returned it. As each value is written once, the operations of a value stand side
// by side in any order that explains the history.
type span struct {
	value uint64
	write *Op // nil: of another run, or there was nothing
	ended *Op // the first that did
	began *Op // the last that did
	end   int64
	begin int64
}

// checkKey finds two values each of which has to come before the other: an
// operation of the one had ended before an operation of the other began, both ways
// round. Where there are none, and no value is read before it is written, the
// history is linearizable (Gibbons and Korach 1997, Testing Shared Memories, section
// 4.3). It takes n log n steps, where a search for an order can take 2^n.
//
// What another run has written may come at any time, once: a request that it had no
// answer to can be applied late, and it may be under way on another host.
func (h *Header) checkKey(ops []Op) *Violation {
	spans := make(map[uint64]*span)
	for i := range ops {
		if op := &ops[i]; op.Kind == Write {
			spans[op.Value] = &span{value: op.Value, write: op, ended: op, began: op, end: op.Return, begin: op.Call}
		}
	}
	for i := range ops {
		op := &ops[i]
		if op.Kind == Write || op.Value == Nameless {
			continue
		}
		s := spans[op.Value]
		switch {
		case op.Value == 0 && op.Kind == Read && h.Preloaded && int64(op.Key) < h.Keys:
			return &Violation{Why: fmt.Sprintf("%s, although the key was preloaded", op.describe(h.First)), Ops: []Op{*op}}
		case s == nil && h.among(op.Value):
			return &Violation{Why: fmt.Sprintf("%s, which was never written to that key", op.describe(h.First)), Ops: []Op{*op}}
		case s == nil:
			s = &span{value: op.Value, end: Never, begin: math.MinInt64}
			if op.Value == 0 { // it was so before the run
				s.end = math.MinInt64
			}
			spans[op.Value] = s
		case s.write != nil && op.Return < s.write.Call:
			return &Violation{Why: fmt.Sprintf("%s before it was written", op.describe(h.First)), Ops: []Op{*op, *s.write}}
		}
		if op.Kind == StaleRead {
			continue
		}
		if op.Return < s.end {
			s.ended, s.end = op, op.Return
		}
		if op.Call > s.begin {
			s.began, s.begin = op, op.Call
		}
	}

	byEnd := make([]*span, 0, len(spans))
	for _, s := range spans {
		if s.end != Never { // a write that nobody saw can always come last
			byEnd = append(byEnd, s)
		}
	}
	slices.SortFunc(byEnd, func(a, b *span) int { return cmp.Or(cmp.Compare(a.end, b.end), cmp.Compare(a.value, b.value)) })
	latest := make([]*span, 0, len(byEnd)) // latest[i] began last of byEnd[:i+1]
	for i, s := range byEnd {
		// Of those that ended before s did: had one ended when s began, and begun
		// again when s had ended?
		n := sort.Search(i, func(j int) bool { return byEnd[j].end >= s.begin })
		if n > 0 && latest[n-1].begin > s.end {
			return contradiction(latest[n-1], s, h.First)
		}
		if i > 0 && latest[i-1].begin >= s.begin {
			latest = append(latest, latest[i-1])
		} else {
			latest = append(latest, s)
		}
	}
	return nil
}

// contradiction tells of a, which was there before and after b.
func contradiction(a, b *span, first uint64) *Violation {
	v := &Violation{Why: fmt.Sprintf("%s reappeared after %s had replaced it", name(a.value, first), name(b.value, first))}
	if read := a.began; read != nil && read.Kind == Read && read.Node > 0 {
		v.Why += fmt.Sprintf(", in a read on node %d", read.Node)
	}
	for _, op := range []*Op{a.write, a.ended, a.began, b.write, b.ended, b.began} {
		if op != nil && !slices.Contains(v.Ops, *op) {
			v.Ops = append(v.Ops, *op)
		}
	}
	slices.SortFunc(v.Ops, func(x, y Op) int { return cmp.Compare(x.Call, y.Call) })
	return v
}

// name of a value, for people: they know the requests of a run by their numbers.
func name(value, first uint64) string {
	switch {
	case value == 0:
		return "nothing"
	case value == Damaged:
		return "a damaged value"
	case value < first:
		return fmt.Sprintf("value %#x of an earlier run", value)
	}
	return fmt.Sprintf("the value of write %d", value-first)
}
