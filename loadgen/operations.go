package loadgen

import (
	"math"
	"math/bits"
	"math/rand/v2"

	"raftrig/internal/workload"
	"raftrig/record/requests"
)

// operations decides what the requests of a lane do, one after the other. What it
// draws follows from the seed.
type operations struct {
	next   Operation
	number uint64 // of the last write
	skip   uint64 // to the lane's next numbers, which come in chunks
	keys   uint64
	reads  uint64 // of 2^64 operations so many read
	rng    *rand.PCG
	zipf   *zipf // nil for uniform keys
	verbs  bool  // of a workload
	// With several Raft groups, keys counts those of the active ones, and blocks numbers the writes.
	groups, active uint64
	blocks         *requests.Blocks
}

func newOperations(c Config, lane int) *operations {
	o := &operations{
		number: c.First + uint64(lane)*requests.ChunkBits, skip: uint64(c.Lanes-1) * requests.ChunkBits, keys: uint64(c.Keys),
		rng: rand.NewPCG(c.Seed, uint64(lane)), verbs: c.Workload != "",
	}
	if c.Groups > 1 {
		o.groups, o.active = uint64(c.Groups), uint64(c.activeGroups())
		o.keys = max(o.keys, o.groups) // a product without keys still gets one per group
		o.keys = o.keys/o.groups*o.active + min(o.keys%o.groups, o.active)
		o.blocks = requests.NewBlocks(c.Groups, o.number, o.skip)
	}
	if c.Reads > 0 {
		o.reads = uint64(math.Min(c.Reads*(1<<32), 1<<32-1)) << 32
	}
	if c.KeyDist == Zipf && o.keys > 1 {
		// A stream of its own, because Poisson arrivals use the same numbers as lane 0's rng.
		o.zipf = newZipf(o.keys, *rand.NewPCG(c.Seed, ^uint64(lane)))
	}
	o.advance()
	return o
}

// advance to the next operation, when the client has taken the one before.
func (o *operations) advance() {
	draw := o.rng.Uint64()
	o.next.Key = o.key(draw)
	reads := draw < o.reads
	if o.verbs {
		o.next.Verb = workload.Pick(o.rng.Uint64())
		reads = !o.next.Verb.Writes()
	}
	if reads {
		o.next.Kind, o.next.Number = Read, 0
		return
	}
	if o.blocks != nil {
		o.numberInGroup()
		return
	}
	if o.number++; o.number%requests.ChunkBits == 0 {
		o.number += o.skip
	}
	o.next.Kind, o.next.Number = Write, o.number
}

func (o *operations) key(draw uint64) (key uint64) {
	if o.zipf != nil {
		key = o.zipf.key()
	} else {
		key, _ = bits.Mul64(draw<<32|draw>>32, o.keys)
	}
	if o.active < o.groups {
		key = key/o.active*o.groups + key%o.active
	}
	return key
}

// numberInGroup makes the next operation a write, with a number from its group's block.
func (o *operations) numberInGroup() {
	o.next.Kind, o.next.Number = Write, o.blocks.Take(GroupOf(o.next.Key, int(o.groups)))
	o.number = o.blocks.Last()
}

// redraw gives the next operation another key, because its group cannot take it.
func (o *operations) redraw() {
	group := GroupOf(o.next.Key, int(o.groups))
	if o.next.Key = o.key(o.rng.Uint64()); o.next.Kind == Write {
		o.blocks.Return(group)
		o.numberInGroup()
	}
}
