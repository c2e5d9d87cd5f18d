// Package frame is the framing of the common front end (docs/frontend.md): one byte of
// kind, the message's length as four big-endian bytes, and the message.
package frame

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"
)

// Kind is the type of a frame's message.
type Kind byte

// Kinds of frames. A response has the kind of its request, or Error.
const (
	Error Kind = iota
	Propose
	Status
	TransferLeader
	Values
	Writes
	ChangeMembers
	Campaign
)

const (
	// HeaderLen is the length of what precedes a message.
	HeaderLen = 5
	// MaxMessage bounds a message in bytes.
	MaxMessage = 4 << 20
)

// Header decodes the first HeaderLen bytes of b.
func Header(b []byte) (kind Kind, length int, err error) {
	n := binary.BigEndian.Uint32(b[1:HeaderLen])
	if n > MaxMessage {
		return 0, 0, fmt.Errorf("a frame of %d bytes exceeds the limit of %d", n, MaxMessage)
	}
	return Kind(b[0]), int(n), nil
}

// Begin appends a header to b, which Seal completes after the message.
func Begin(b []byte, kind Kind) []byte { return append(b, byte(kind), 0, 0, 0, 0) }

// Seal sets the length of the one frame that b holds.
func Seal(b []byte) { binary.BigEndian.PutUint32(b[1:], uint32(len(b)-HeaderLen)) }

// Append appends a frame with m to b.
func Append(b []byte, kind Kind, m proto.Message) ([]byte, error) {
	out, err := proto.MarshalOptions{}.MarshalAppend(Begin(b, kind), m)
	if err != nil {
		return b, err
	}
	Seal(out[len(b):])
	return out, nil
}

// Splitter cuts a byte stream into frames. It copies only those that arrive in pieces,
// and its buffer grows with the bytes received, not with the length announced.
type Splitter struct{ partial []byte }

// A frame of at least largeFrame bytes gets a buffer of its exact length, once one part in
// trustedPart of it has arrived. Space and Keep then spare its copies.
const largeFrame, trustedPart = 128 << 10, 8

// Reset discards an incomplete frame.
func (s *Splitter) Reset() { s.partial = s.partial[:0] }

// Next consumes *in up to the end of the next frame. If that is not complete, it consumes
// everything and ok is false. The message is valid until the next call.
func (s *Splitter) Next(in *[]byte) (kind Kind, msg []byte, ok bool, err error) {
	if b := *in; len(s.partial) == 0 && len(b) >= HeaderLen {
		kind, n, err := Header(b)
		if err != nil {
			return 0, nil, false, err
		}
		if end := HeaderLen + n; end <= len(b) {
			*in = b[end:]
			return kind, b[HeaderLen:end], true, nil
		}
	}
	if !s.fill(in, HeaderLen) {
		return 0, nil, false, nil
	}
	kind, n, err := Header(s.partial)
	if err != nil {
		return 0, nil, false, err
	}
	end := HeaderLen + n
	if end >= largeFrame && end > cap(s.partial) && end <= trustedPart*(len(s.partial)+len(*in)) {
		s.partial = append(make([]byte, 0, end), s.partial...)
	}
	if !s.fill(in, end) {
		return 0, nil, false, nil
	}
	msg = s.partial[HeaderLen:]
	s.Reset()
	return kind, msg, true, nil
}

// Space returns the missing part of a large frame, or nil. Input that is read into its start
// and then passed to Next is not copied.
func (s *Splitter) Space() []byte {
	if len(s.partial) < HeaderLen || cap(s.partial) < largeFrame {
		return nil
	}
	if _, n, err := Header(s.partial); err != nil || HeaderLen+n != cap(s.partial) {
		return nil
	}
	return s.partial[len(s.partial):cap(s.partial)]
}

// Keep returns the message that Next has just returned, in memory that is the caller's.
func (s *Splitter) Keep(msg []byte) []byte {
	whole := s.partial[:cap(s.partial)]
	if len(whole) < largeFrame || len(whole) != HeaderLen+len(msg) || &whole[HeaderLen] != &msg[0] {
		return bytes.Clone(msg)
	}
	s.partial = nil
	return msg
}

// fill moves bytes from *in until the incomplete frame has n of them.
func (s *Splitter) fill(in *[]byte, n int) bool {
	take := min(max(n-len(s.partial), 0), len(*in))
	had := len(s.partial)
	s.partial = slices.Grow(s.partial, take)[:had+take]
	*in = (*in)[copy(s.partial[had:], *in):] // unlike append, copy skips bytes that are in place
	return len(s.partial) >= n
}
