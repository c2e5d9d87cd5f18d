package loadgen

import (
	"math"
	"math/bits"
	"math/rand/v2"
)

// zipfExponent of KEY_DIST=zipf: key k is used in proportion to 1/(k+1)^1.01, so
// that one in ten requests goes to the first of 10,000 keys.
const zipfExponent = 1.01

// zipf draws keys exactly, by rejection: a block of nearly equally likely keys, then a key in it.
// rand.Zipf needs a logarithm and an exponential for each, which would add half to a lane's cost.
type zipf struct {
	rng    rand.PCG
	keys   uint64
	blocks []zipfBlock
	// guide has, for the top bits of a draw, the first block that the draw can select.
	guide [1 << guideBits]uint16
}

const guideBits = 12

// zipfBlock holds the ranks from first to first+width-1. Key k has the rank k+1.
type zipfBlock struct {
	first, width uint64
	upTo         uint64 // the largest draw that selects it
}

func newZipf(keys uint64, rng rand.PCG) *zipf {
	const perOctave = 32
	z := &zipf{rng: rng, keys: keys}
	weight := func(b zipfBlock) float64 { return float64(b.width) * math.Pow(float64(b.first), -zipfExponent) }
	var total, sum float64
	for first := uint64(1); first <= keys; {
		b := zipfBlock{first: first, width: max(1, uint64(1)<<(bits.Len64(first)-1)/perOctave)}
		z.blocks, total, first = append(z.blocks, b), total+weight(b), first+b.width
	}
	guided := uint64(0)
	for i := range z.blocks {
		b := &z.blocks[i]
		sum += weight(*b)
		if b.upTo = math.MaxUint64; sum < total {
			b.upTo = uint64(math.Ldexp(sum/total, 64))
		}
		for ; guided <= b.upTo>>(64-guideBits); guided++ {
			z.guide[guided] = uint16(i)
		}
	}
	return z
}

// key returns the next one. It does not allocate.
func (z *zipf) key() uint64 {
	for {
		draw := z.rng.Uint64()
		i := z.guide[draw>>(64-guideBits)]
		for draw > z.blocks[i].upTo {
			i++
		}
		b, draw := &z.blocks[i], z.rng.Uint64()
		rank, chance := b.first+draw&(b.width-1), float64(draw>>32)/(1<<32)
		// A rank's weight is ratio^-zipfExponent of its block's first. The tangent below that curve
		// decides 99% of the draws.
		ratio := float64(rank) / float64(b.first)
		if rank <= z.keys && (chance < 1-zipfExponent*(ratio-1) || chance < math.Pow(ratio, -zipfExponent)) {
			return rank - 1
		}
	}
}
