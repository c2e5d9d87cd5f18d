package requests

import (
	"math/rand/v2"
	"testing"
)

func TestBlocksAreDisjoint(t *testing.T) {
	const lanes, groups, after = 3, 100, 5 * ChunkBits
	rng, seen, spans := rand.New(rand.NewPCG(1, 2)), new(Set), make([]Spans, groups)
	for lane := range uint64(lanes) {
		b := NewBlocks(groups, after+lane*ChunkBits, (lanes-1)*ChunkBits)
		for range 3 * ChunkBits {
			group := rng.IntN(groups)
			n := b.Take(group)
			if rng.IntN(4) == 0 {
				b.Return(group)
				continue
			}
			if !seen.Add(n) || n <= after || n > b.Last() || (n-after)/ChunkBits%lanes != lane {
				t.Fatalf("lane %d gave group %d number %d, with last %d", lane, group, n, b.Last())
			}
			spans[group].Add(n)
		}
	}
	for group, s := range spans {
		if most := lanes * (3*ChunkBits/groups/BlockLen + 1); len(s.all) > most {
			t.Errorf("group %d has %d ranges, want at most %d", group, len(s.all), most)
		}
	}
}
