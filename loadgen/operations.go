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
	ring   []uint32 // keys to take in turn, drawn ahead, where a draw is dear
	at     int
	verbs  bool // of a workload
}

const (
	// zipfExponent of KEY_DIST=zipf: key k is used in proportion to 1/(k+1)^1.01, so
	// that one in ten requests goes to the first of 10,000 keys.
	zipfExponent = 1.01
	zipfRing     = 1 << 18
)

func newOperations(c Config, lane int) *operations {
	o := &operations{
		number: c.First + uint64(lane)*requests.ChunkBits, skip: uint64(c.Lanes-1) * requests.ChunkBits, keys: uint64(c.Keys),
		rng: rand.NewPCG(c.Seed, uint64(lane)), verbs: c.Workload != "",
	}
	if c.Reads > 0 {
		o.reads = uint64(math.Min(c.Reads*(1<<32), 1<<32-1)) << 32
	}
	if c.KeyDist == Zipf && c.Keys > 1 {
		o.ring = make([]uint32, zipfRing)
		zipf := rand.NewZipf(rand.New(o.rng), zipfExponent, 1, o.keys-1)
		for i := range o.ring {
			o.ring[i] = uint32(zipf.Uint64())
		}
	}
	o.advance()
	return o
}

// advance to the next operation, when the client has taken the one before.
func (o *operations) advance() {
	draw := o.rng.Uint64()
	switch {
	case o.ring != nil:
		o.next.Key = uint64(o.ring[o.at])
		o.at = (o.at + 1) % len(o.ring)
	case o.keys > 0:
		o.next.Key, _ = bits.Mul64(draw<<32|draw>>32, o.keys)
	}
	reads := draw < o.reads
	if o.verbs {
		o.next.Verb = workload.Pick(o.rng.Uint64())
		reads = !o.next.Verb.Writes()
	}
	if reads {
		o.next.Kind, o.next.Number = Read, 0
		return
	}
	if o.number++; o.number%requests.ChunkBits == 0 {
		o.number += o.skip
	}
	o.next.Kind, o.next.Number = Write, o.number
}
