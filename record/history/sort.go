package history

import (
	"cmp"
	"math/bits"
	"slices"
)

// ByKey sorts the operations by key, and by call within a key.
func (h *History) ByKey() { sortByKey(h.Ops) }

const (
	// digitBits is how many bits of a key one pass of the radix sort distinguishes.
	digitBits = 8
	// fewOps are sorted faster by comparisons.
	fewOps = 64
)

// sortByKey is an in-place radix sort of the keys (American flag sort). Comparing millions of
// operations would take most of the time of a check.
func sortByKey(ops []Op) {
	var differing uint32
	for i := range ops {
		differing |= ops[i].Key ^ ops[0].Key
	}
	if differing == 0 || len(ops) <= fewOps {
		slices.SortFunc(ops, compareOps)
		return
	}
	shift := max(0, bits.Len32(differing)-digitBits)
	digit := func(op *Op) uint8 { return uint8(op.Key >> shift) }
	// The operations of a digit belong before its end, and are in place before its next.
	var next, end [1 << digitBits]int
	for i := range ops {
		end[digit(&ops[i])]++
	}
	for d := 1; d < len(end); d++ {
		next[d], end[d] = end[d-1], end[d-1]+end[d]
	}
	begin := 0
	for d := range end {
		for next[d] < end[d] {
			op := &ops[next[d]]
			place := &next[digit(op)]
			*op, ops[*place] = ops[*place], *op
			*place++
		}
		sortByKey(ops[begin:end[d]])
		begin = end[d]
	}
}

func compareOps(a, b Op) int {
	switch {
	case a.Key != b.Key:
		return cmp.Compare(a.Key, b.Key)
	case a.Call != b.Call:
		return cmp.Compare(a.Call, b.Call)
	}
	return cmp.Compare(a.Return, b.Return)
}
