// Package history keeps what the requests of a run did to some of its keys, and
// says whether a correct system can have answered so.
//
// A history is linearizable if it is so for each key by itself (Herlihy and
// Wing 1990, locality). So all operations on some of the keys prove as much of
// these keys, at any rate, as all operations on all keys would.
//
// # File
//
// A history lies beside its run's record as NAME.history.gz. It begins with a line of
// JSON, [Header]. Then come Acked and Unknown, AckedBytes and UnknownBytes long
// (requests.Set has their format), and then 32 bytes an operation, little-endian:
//
//	 0  int64   call     when it was sent, in ns since the run began
//	 8  int64   return   when its answer had been read; 2^63-1 for none
//	16  uint64  value    what was written or what was read; 0: there was nothing
//	24  uint32  key
//	28  uint8   kind     0 write, 1 read, 2 read that may be stale
//	29  uint8   node     that answered, from 1; 0 is whoever led
//	30  2 bytes          0
//
// A value is the number of its write, which no other write has, nor one of another
// run; see also [Damaged] and [Nameless]. A write that was certainly refused is not in the file, nor is a read without an
// answer.
package history

import (
	"bufio"
	"compress/gzip"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"math"
	"math/bits"
	"slices"

	"raftrig/record/requests"
)

// Kind of an operation.
type Kind uint8

const (
	Write Kind = iota
	// Read promises the value that was current at some time between call and
	// return.
	Read
	// StaleRead promises a value that has been current, no more.
	StaleRead
	kinds
)

// Never is the return of a write without an answer: perhaps it was applied, and
// perhaps it will be.
const Never = math.MaxInt64

// Values that are no numbers of writes.
const (
	// Damaged is what no write of any run can have written.
	Damaged = math.MaxUint64
	// Nameless was written by a run whose values had no room for a number.
	Nameless = 1
)

// Op is what one request did. Times are in nanoseconds since the run began.
type Op struct {
	Call, Return int64
	Value        uint64
	Key          uint32
	Kind         Kind
	Node         uint8
}

// among says whether a value was written by the run, if by anybody.
func (h *Header) among(value uint64) bool {
	return value > h.First && value <= h.Last || value == Damaged
}

// Header says what a history has.
type Header struct {
	Format string `json:"format"` // "raftrig history 1"
	// First is below the numbers of the run's writes, and above those of earlier runs;
	// Last is the highest.
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
	// Keys of the run, of which the history has one in 2^Thin; see [Header.Has].
	Keys int64 `json:"keys"`
	Thin uint  `json:"thin"`
	// Disorder is what contradicts the order of writes that the system told; empty when
	// nothing does, or it told none.
	Disorder string `json:"disorder,omitempty"`
	// Preloaded means that each of Keys had a value before the run.
	Preloaded bool `json:"preloaded,omitempty"`
	// Probe is zero if the run had none.
	Probe Probe `json:"probe,omitzero"`
	// Lengths in the file.
	AckedBytes   int `json:"acked_bytes"`
	UnknownBytes int `json:"unknown_bytes"`
}

// Probe describes the operations that a fault run sent to every node.
type Probe struct {
	// Keys is how many keys it used. They follow Header.Keys and are never thinned.
	Keys        int64  `json:"keys"`
	Consistency string `json:"consistency"`
	Reads       int    `json:"reads"`
	// Writes includes those with an unknown outcome; Acked does not.
	Writes int `json:"writes"`
	Acked  int `json:"acked"`
	// Markers is how many further keys follow, each written at most once. Only Acked counts them.
	Markers int64 `json:"markers,omitempty"`
}

// Has says whether the history has everything that was done to a key.
func (h *Header) Has(key uint64) bool {
	if key >= uint64(h.Keys) {
		return key < uint64(h.Keys+h.Probe.Keys+h.Probe.Markers)
	}
	return Sampled(key, h.Thin)
}

// Sampled takes one key in 2^thin, evenly.
func Sampled(key uint64, thin uint) bool {
	return bits.LeadingZeros64((key+1)*0x9e3779b97f4a7c15) >= int(thin)
}

// None is the Thin that leaves no key.
const None = 65

// History of a run.
type History struct {
	Header
	// Acked are the writes that were acknowledged, Unknown those without an answer.
	Acked, Unknown requests.Set
	Ops            []Op
}

// End is when all of the history was over. What had no answer then may go on.
func (h *History) End() int64 {
	var end int64
	for _, op := range h.Ops {
		if end = max(end, op.Call); op.Return != Never {
			end = max(end, op.Return)
		}
	}
	return end
}

// Cut off what began after end.
func (h *History) Cut(end int64) {
	h.Ops = slices.DeleteFunc(h.Ops, func(op Op) bool { return op.Call > end })
}

// Extension of a history's file, in place of its record's .json.
const Extension = ".history.gz"

const (
	format = "raftrig history 1"
	opSize = 32
)

// Encode writes the history as a file has it.
func (h *History) Encode(w io.Writer) error {
	z, err := gzip.NewWriterLevel(w, gzip.BestSpeed)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(z, 1<<16)
	acked, _ := h.Acked.AppendBinary(nil) // has no error
	unknown, _ := h.Unknown.AppendBinary(nil)
	h.Format, h.AckedBytes, h.UnknownBytes = format, len(acked), len(unknown)
	head, err := json.Marshal(h.Header)
	if err != nil {
		return err
	}
	for _, part := range [][]byte{head, {'\n'}, acked, unknown} {
		out.Write(part)
	}
	var b []byte
	for _, op := range h.Ops {
		b = binary.LittleEndian.AppendUint64(b[:0], uint64(op.Call))
		b = binary.LittleEndian.AppendUint64(b, uint64(op.Return))
		b = binary.LittleEndian.AppendUint64(b, op.Value)
		b = binary.LittleEndian.AppendUint32(b, op.Key)
		out.Write(append(b, byte(op.Kind), op.Node, 0, 0)) // Flush has its error
	}
	return errors.Join(out.Flush(), z.Close())
}
