package loadgen

import (
	"raftrig/internal/text/about"
	"raftrig/record"
)

// SizeOf returns the payload of the write with that number, in bytes. With a mix it is a
// function of the number alone, so lanes and clients share no state, and a request that is sent
// again is the same.
func (w *Wiring) SizeOf(number uint64) int { return sizeOf(w.Size, w.Sizes, number) }

func sizeOf(size int, mix *record.SizeMix, number uint64) int {
	if mix == nil {
		return size
	}
	return pickSize(mix, number)
}

func pickSize(mix *record.SizeMix, number uint64) int { return mix.Pick(ValueMask(^number)) }

// Value returns what the write with that number writes. It is a prefix of buffer, which has Size
// bytes and was initialized by FillValue. Value does not allocate.
func (w *Wiring) Value(buffer []byte, number uint64) []byte {
	value := buffer[:w.SizeOf(number)]
	SetNumber(value, number)
	return value
}

// MeanSize is the expected payload of a write in bytes.
func (c Config) MeanSize() int {
	if c.Sizes == nil {
		return c.Size
	}
	return c.Sizes.Mean()
}

// StateBytes is the expected size of all keys' values.
func (c Config) StateBytes() int64 { return c.Keys * int64(c.MeanSize()) }

func validateSizes(mix *record.SizeMix, size int) error {
	if mix == nil {
		return nil
	}
	switch smallest, largest := mix.Range(); {
	case smallest < NumberLen:
		return about.Option("SIZE", Usagef("SIZE=%s: each size of a mix must be at least %d bytes, which identify the write", mix, NumberLen))
	case largest != size:
		return about.Option("SIZE", Usagef("SIZE=%s: Size is %d, but must be the largest size of the mix", mix, size))
	}
	return nil
}
