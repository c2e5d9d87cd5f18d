package loadgen

import (
	"math"
	"testing"

	"raftrig/internal/results/limit"
	"raftrig/record"
)

// The diagnosis derives a group's load from the knobs, so it must agree with the keys that are drawn.
func TestBusiestGroupShareMatchesTheLoad(t *testing.T) {
	const draws = 100_000
	for _, c := range []Config{
		{Groups: 16, ActiveGroups: 1, Keys: 10_000},
		{Groups: 16, Keys: 17},
		{Groups: 4},
		{Groups: 2, Keys: 2, KeyDist: Zipf},
		{Groups: 16, ActiveGroups: 5, Keys: 35, KeyDist: Zipf},
		{Groups: 64, Keys: 10_000_000, KeyDist: Zipf},
	} {
		c.Lanes = 1
		ops, hits := newOperations(c, 0), 0.0
		for range draws {
			if GroupOf(ops.key(ops.rng.Uint64()), c.Groups) == limit.BusiestGroup {
				hits++
			}
		}
		share := limit.BusiestGroupShare(record.Knobs{Groups: c.Groups, ActiveGroups: c.ActiveGroups, Keys: c.Keys, KeyDist: c.KeyDist.String()})
		if math.Abs(share-hits/draws) > 0.005 {
			t.Errorf("%d of %d groups, %d %s keys: derived %.4f, drawn %.4f", c.ActiveGroups, c.Groups, c.Keys, c.KeyDist, share, hits/draws)
		}
	}
}
