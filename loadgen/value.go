package loadgen

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"sync"

	"raftrig/record/history"
	"raftrig/record/requests"
)

// NumberLen is how many bytes of a value its write's number takes. Shorter values have
// none, and nobody can tell whose they are.
const NumberLen = requests.NumberLen

// Damaged is the number of a value that no write of any run can have written.
const Damaged = history.Damaged

// pattern is the random data from which all values are derived. A value is its write's
// number followed by the pattern XORed with a mask derived from that number. Values
// therefore compress neither alone nor across requests, and every byte can be checked.
var pattern = sync.OnceValue(func() []byte {
	b := make([]byte, MaxSize)
	rng := rand.NewPCG(1, 1)
	for i := 0; i < len(b); i += 8 {
		binary.LittleEndian.PutUint64(b[i:], rng.Uint64())
	}
	return b
})

// FillValue initializes the buffer of a value. It is all that a value shorter than
// NumberLen contains; SetNumber overwrites a longer one.
func FillValue(value []byte) { copy(value, pattern()) }

// SetNumber turns value into the value of the write with that number, if it has room for
// one. It does not allocate.
func SetNumber(value []byte, number uint64) {
	if len(value) < NumberLen {
		return
	}
	binary.LittleEndian.PutUint64(value, number)
	body, src, mask := value[NumberLen:], pattern()[NumberLen:len(value)], ValueMask(number)
	for le := binary.LittleEndian; len(body) > 32 && len(src) > 32; body, src = body[32:], src[32:] { // unrolled, for large values
		le.PutUint64(body, le.Uint64(src)^mask)
		le.PutUint64(body[8:], le.Uint64(src[8:])^mask)
		le.PutUint64(body[16:], le.Uint64(src[16:])^mask)
		le.PutUint64(body[24:], le.Uint64(src[24:])^mask)
	}
	for len(body) >= 8 && len(src) >= 8 {
		binary.LittleEndian.PutUint64(body, binary.LittleEndian.Uint64(src)^mask)
		body, src = body[8:], src[8:]
	}
	for i := range body {
		body[i] = src[i] ^ byte(mask>>(8*i))
	}
}

// ValueMask returns the 64 bits that distinguish the value of a write from all others,
// for clients that encode values themselves. It is the SplitMix64 finalizer.
func ValueMask(number uint64) uint64 {
	number = (number ^ number>>30) * 0xbf58476d1ce4e5b9
	number = (number ^ number>>27) * 0x94d049bb133111eb
	return number ^ number>>31
}

// ReadNumber of the write that has written value: 0 when there is none, as in an empty
// one, history.Nameless when it had no room, and Damaged when it is not as it was written.
// It also accepts the unmasked values of earlier releases, which remain in node data.
func ReadNumber(value []byte) uint64 {
	if len(value) == 0 {
		return 0
	}
	if len(value) < NumberLen && bytes.HasPrefix(pattern(), value) {
		return history.Nameless
	}
	if len(value) < NumberLen || len(value) > MaxSize {
		return Damaged
	}
	number := binary.LittleEndian.Uint64(value)
	body, src := value[NumberLen:], pattern()[NumberLen:len(value)]
	if !masked(body, src, ValueMask(number)) && !bytes.Equal(body, src) {
		return Damaged
	}
	return number
}

// masked reports whether body is src XORed with mask. Both have the same length.
func masked(body, src []byte, mask uint64) bool {
	for le := binary.LittleEndian; len(body) > 32 && len(src) > 32; body, src = body[32:], src[32:] { // as in SetNumber
		if le.Uint64(body)^le.Uint64(src) != mask || le.Uint64(body[8:])^le.Uint64(src[8:]) != mask ||
			le.Uint64(body[16:])^le.Uint64(src[16:]) != mask || le.Uint64(body[24:])^le.Uint64(src[24:]) != mask {
			return false
		}
	}
	for len(body) >= 8 && len(src) >= 8 {
		if binary.LittleEndian.Uint64(body) != binary.LittleEndian.Uint64(src)^mask {
			return false
		}
		body, src = body[8:], src[8:]
	}
	for i := range body {
		if body[i] != src[i]^byte(mask>>(8*i)) {
			return false
		}
	}
	return true
}
