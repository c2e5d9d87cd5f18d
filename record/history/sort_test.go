package history

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
)

func randomOps(n int, keys uint32) []Op {
	random, ops := rand.New(rand.NewPCG(1, 2)), make([]Op, n)
	for i := range ops {
		ops[i] = Op{Key: random.Uint32N(keys), Call: int64(i / 10), Return: random.Int64()}
	}
	return ops
}

func TestByKey(t *testing.T) {
	for _, n := range []int{0, 1, fewOps + 1, 20_000} {
		for _, keys := range []uint32{1, 3, 257, 70_000, 1<<32 - 1} {
			h := History{Ops: randomOps(n, keys)}
			want := slices.SortedFunc(slices.Values(h.Ops), func(a, b Op) int {
				return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Call, b.Call), cmp.Compare(a.Return, b.Return))
			})
			if h.ByKey(); !slices.Equal(h.Ops, want) {
				t.Errorf("%d operations on %d keys are out of order", n, keys)
			}
		}
	}
}
