package frame

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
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

// Kept messages stay intact while later frames arrive, whether or not those are read in place.
func TestLargeFramesAreKept(t *testing.T) {
	var stream []byte
	var want [][]byte
	for i, n := range []int{1 << 20, 1 << 20, 3, largeFrame - HeaderLen, largeFrame - HeaderLen, 0, MaxMessage, largeFrame - HeaderLen - 1} {
		whole := append(Begin(nil, Propose), make([]byte, n)...)
		rand.NewChaCha8([32]byte{byte(i)}).Read(whole[HeaderLen:])
		Seal(whole)
		stream, want = append(stream, whole...), append(want, whole[HeaderLen:])
	}
	for _, piece := range []int{1000, 100_000, 256 << 10, 3 << 20} {
		var s Splitter
		var got [][]byte
		shared, inPlace := make([]byte, piece), 0
		for rest := stream; len(rest) > 0; {
			in := shared
			if space := s.Space(); space != nil {
				in = space[:min(len(space), piece)]
				inPlace += len(in)
			}
			in = in[:copy(in, rest)]
			for rest = rest[len(in):]; len(in) > 0; {
				if _, msg, ok, err := s.Next(&in); err != nil {
					t.Fatal(err)
				} else if ok {
					got = append(got, s.Keep(msg))
				}
			}
		}
		if !slices.EqualFunc(got, want, bytes.Equal) || piece < 1<<20 && inPlace < len(stream)/2 {
			t.Errorf("pieces of %d: %d messages, equal: %v, %d bytes read in place", piece, len(got), slices.EqualFunc(got, want, bytes.Equal), inPlace)
		}
	}
}

func TestAnnouncedLengthAllocatesNothing(t *testing.T) {
	in := append(binary.BigEndian.AppendUint32([]byte{byte(Propose)}, MaxMessage), make([]byte, 4096)...)
	var s Splitter
	if s.Next(&in); cap(s.partial) > trustedPart*4096 || s.Space() != nil {
		t.Errorf("%d bytes buffered", cap(s.partial))
	}
}
