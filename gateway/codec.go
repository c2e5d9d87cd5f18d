package gateway

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"google.golang.org/grpc/encoding"
	protocodec "google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"raftrig/gateway/gatewaypb"
	"raftrig/loadgen"
)

// What the path of a request needs of the Propose stream's messages, by hand: the
// generated code allocates for each proposal and each list of ids.

// field is one of a message.
type field struct {
	num   protowire.Number
	typ   protowire.Type
	value []byte // a varint, or what stands behind a length
}

var errMalformed = errors.New("malformed message")

// cut takes the first field off b. Like the generated code, who reads them skips
// those that it does not know, by number or type, and keeps the last of a scalar.
func cut(b []byte) (f field, rest []byte, err error) {
	// Most fields have a tag of one byte, and a value or length of one byte.
	if len(b) >= 2 && b[0] >= 1<<3 && b[0]|b[1] < 0x80 {
		switch num, end := protowire.Number(b[0]>>3), 2+int(b[1]); protowire.Type(b[0] & 7) {
		case protowire.VarintType:
			return field{num, protowire.VarintType, b[1:2]}, b[2:], nil
		case protowire.BytesType:
			if end <= len(b) {
				return field{num, protowire.BytesType, b[2:end]}, b[end:], nil
			}
		}
	}
	num, typ, tag := protowire.ConsumeTag(b)
	if tag < 0 || num > protowire.MaxValidNumber {
		return f, nil, errMalformed
	}
	n := protowire.ConsumeFieldValue(num, typ, b[tag:])
	if n < 0 {
		return f, nil, errMalformed
	}
	f = field{num, typ, b[tag : tag+n]}
	if typ == protowire.BytesType {
		f.value, _ = protowire.ConsumeBytes(f.value)
	}
	return f, b[tag+n:], nil
}

// proposalMax bounds the encoded size of a proposal whose command has n bytes.
func proposalMax(n int) int {
	return 1 + protowire.SizeBytes(1+protowire.SizeVarint(1<<32-1)+1+protowire.SizeBytes(n)+2+2)
}

// appendProposal appends one element of ProposeRequest.proposals; a request
// is any number of them. The caller fills in its command, which has n bytes.
func appendProposal(b []byte, id uint32, n int, read gatewaypb.Read, timed bool) (_, command []byte) {
	size := 1 + protowire.SizeVarint(uint64(id)) + 1 + protowire.SizeBytes(n)
	if read != 0 {
		size += 2
	}
	if timed {
		size += 2
	}
	b = append(b, 1<<3|byte(protowire.BytesType))
	b = protowire.AppendVarint(b, uint64(size))
	b = append(b, 1<<3|byte(protowire.VarintType))
	b = protowire.AppendVarint(b, uint64(id))
	if read != 0 {
		b = append(b, 3<<3|byte(protowire.VarintType), byte(read))
	}
	if timed {
		b = append(b, 4<<3|byte(protowire.VarintType), 1)
	}
	b = append(b, 2<<3|byte(protowire.BytesType))
	b = slices.Grow(protowire.AppendVarint(b, uint64(n)), n)
	return b[:len(b)+n], b[len(b) : len(b)+n]
}

// serverCodec is gRPC's protobuf codec but for requests: it copies the message once
// and lets the commands point into the copy.
type serverCodec struct{ encoding.CodecV2 }

func newServerCodec() serverCodec { return serverCodec{encoding.GetCodecV2(protocodec.Name)} }

func (c serverCodec) Unmarshal(data mem.BufferSlice, v any) error {
	if in, ok := v.(*request); ok {
		return in.decode(data.Materialize())
	}
	return c.CodecV2.Unmarshal(data, v)
}

// request is gatewaypb.ProposeRequest.
type request struct {
	maxProposals int
	proposals    []Proposal   // reused by the next message
	reads        []Proposal   // those of them that read
	byGroup      [][]Proposal // the writes, while they are divided among several groups
	received     int64        // when, if some of them are to be timed; else 0
	bytes        int          // length of the message, which the commands keep alive
}

// decode reads a message; the commands are parts of buf.
func (r *request) decode(buf []byte) error {
	r.proposals, r.received, r.bytes = r.proposals[:0], 0, len(buf)
	for len(buf) > 0 {
		f, rest, err := cut(buf)
		if err != nil {
			return err
		}
		buf = rest
		if f.num != 1 || f.typ != protowire.BytesType {
			continue
		}
		if len(r.proposals) == r.maxProposals {
			return fmt.Errorf("more than %d proposals in one message", r.maxProposals)
		}
		var p Proposal
		for in := f.value; len(in) > 0; {
			if f, in, err = cut(in); err != nil {
				return err
			}
			switch {
			case f.typ == protowire.VarintType:
				v, _ := protowire.ConsumeVarint(f.value)
				switch f.num {
				case 1:
					p.ID = uint32(v)
				case 3:
					p.read = gatewaypb.Read(v)
				case 4:
					p.timed = v != 0
				}
			case f.num == 2 && f.typ == protowire.BytesType:
				// The bound on capacity keeps an append to one command off the next.
				p.Command = f.value[:len(f.value):len(f.value)]
				p.alone = len(f.value) > r.bytes-r.bytes/16
			}
		}
		r.proposals = append(r.proposals, p)
		if p.timed && r.received == 0 {
			r.received = now()
		}
	}
	return nil
}

// answers is a decoded ProposeResponse. The next decode uses its
// slices again.
type answers struct {
	ids        [Uncertain + 1][]uint32 // by how they ended
	read       []uint32
	values     [][]byte // of those, parts of the message
	timed      []timed
	leadership *gatewaypb.Leadership // nil when it says nothing of that
	groups     []*gatewaypb.GroupLeader
	reason     []byte // of one of the failures, a part of the message
	lastReason string
}

// why returns the reason, and allocates only if it has changed.
func (a *answers) why() string {
	if a.lastReason != string(a.reason) {
		a.lastReason = string(a.reason)
	}
	return a.lastReason
}

// timed is gatewaypb.Timed.
type timed struct {
	id     uint32
	stages loadgen.Stages
}

// decodeTimed reads one. Times are cut where their sum would not fit.
func decodeTimed(b []byte) (t timed, err error) {
	var f field
	for len(b) > 0 {
		if f, b, err = cut(b); err != nil {
			return t, err
		}
		if f.typ != protowire.VarintType {
			continue
		}
		v, _ := protowire.ConsumeVarint(f.value)
		ns := int64(min(v, 1<<60))
		switch f.num {
		case 1:
			t.id = uint32(v)
		case 2:
			t.stages.Queue = ns
		case 3:
			t.stages.Disk = ns
		case 4:
			t.stages.Followers = ns
		case 5:
			t.stages.Apply = ns
		}
	}
	return t, nil
}

func (a *answers) decode(b []byte) error {
	for i := range a.ids {
		a.ids[i] = a.ids[i][:0]
	}
	a.read, a.values, a.timed, a.leadership, a.reason = a.read[:0], a.values[:0], a.timed[:0], nil, nil
	a.groups = a.groups[:0]
	for len(b) > 0 {
		f, rest, err := cut(b)
		if err != nil {
			return err
		}
		b = rest
		list := f.typ == protowire.BytesType || f.typ == protowire.VarintType // a list may come packed or not
		switch {
		case list && f.num <= 3:
			a.ids[f.num-1], err = appendIDs(a.ids[f.num-1], f.value)
		case list && f.num == 6:
			a.read, err = appendIDs(a.read, f.value)
		case f.num == 7 && f.typ == protowire.BytesType:
			a.values = append(a.values, f.value)
		case f.num == 4 && f.typ == protowire.BytesType:
			if a.leadership == nil {
				a.leadership = new(gatewaypb.Leadership)
			}
			err = proto.UnmarshalOptions{Merge: true}.Unmarshal(f.value, a.leadership)
		case f.num == 9 && f.typ == protowire.BytesType:
			g := new(gatewaypb.GroupLeader)
			a.groups, err = append(a.groups, g), proto.Unmarshal(f.value, g)
		case f.num == 8 && f.typ == protowire.BytesType:
			var t timed
			t, err = decodeTimed(f.value)
			a.timed = append(a.timed, t)
		case f.num == 5 && f.typ == protowire.BytesType:
			if a.reason = f.value; !utf8.Valid(f.value) {
				err = errMalformed
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func appendIDs(ids []uint32, list []byte) ([]uint32, error) {
	for len(list) > 0 {
		id, n := uint64(list[0]), 1
		if id >= 0x80 {
			if id, n = protowire.ConsumeVarint(list); n < 0 {
				return ids, errMalformed
			}
		}
		ids, list = append(ids, uint32(id)), list[n:]
	}
	return ids, nil
}

// appendResponse encodes a ProposeResponse, by hand if it only acknowledges writes.
func appendResponse(b []byte, m *gatewaypb.ProposeResponse) []byte {
	if len(m.Applied) > 0 && len(m.Applied) == endsIn(m) && m.Leadership == nil && m.Groups == nil && m.Reason == "" {
		size := 0
		for _, id := range m.Applied {
			size += protowire.SizeVarint(uint64(id))
		}
		b = binary.AppendUvarint(append(b, 1<<3|byte(protowire.BytesType)), uint64(size))
		for _, id := range m.Applied {
			b = binary.AppendUvarint(b, uint64(id))
		}
		return b
	}
	b, err := proto.MarshalOptions{}.MarshalAppend(b, m)
	if err != nil {
		panic(err) // only invalid UTF-8 fails, and Done removes it
	}
	return b
}
