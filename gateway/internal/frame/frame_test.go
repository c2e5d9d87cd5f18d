package frame

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"
)

// FuzzSplitter checks that the frames do not depend on how TCP cuts the stream.
func FuzzSplitter(f *testing.F) {
	two := []byte("\x01\x00\x00\x00\x03abc\x02\x00\x00\x00\x00\x05\x00\x00\x00\x09part")
	for piece := range uint8(12) {
		f.Add(two, piece)
	}
	f.Add(append(two[:8:8], 1, 0, 0x40, 0, 1), uint8(1))
	f.Add([]byte("PRI * HTTP/2.0\r\n"), uint8(200))
	f.Fuzz(func(t *testing.T, data []byte, piece uint8) {
		var want, got [][]byte
		tooLong := false
		for b := data; len(b) >= HeaderLen; {
			n := int(binary.BigEndian.Uint32(b[1:]))
			if tooLong = n > MaxMessage; tooLong || len(b) < HeaderLen+n {
				break
			}
			want, b = append(want, b[:HeaderLen+n]), b[HeaderLen+n:]
		}
		var s Splitter
		var err error
		for in := range slices.Chunk(data, int(piece)+1) {
			for len(in) > 0 && err == nil {
				var kind Kind
				var msg []byte
				var ok bool
				if kind, msg, ok, err = s.Next(&in); ok {
					whole := append(Begin(nil, kind), msg...)
					Seal(whole)
					got = append(got, whole)
				}
			}
		}
		if !slices.EqualFunc(got, want, bytes.Equal) || (err != nil) != tooLong {
			t.Fatalf("%x in pieces of %d: %x, %v; expected %x", data, piece+1, got, err, want)
		}
		if cap(s.partial) > 2*len(data)+8 {
			t.Fatalf("%d bytes buffered for %d received", cap(s.partial), len(data))
		}
	})
}
