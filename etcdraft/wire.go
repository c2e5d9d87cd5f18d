package etcdraft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftrig/gateway/kv"
)

// What nodes say to each other. Once they have greeted each other, the one that
// dialled sends frames, and gets nothing more. All integers are little-endian.
//
//	frame   length of the body 4, kind 1, body
//
// The body of a message frame is a raftpb.Message. A snapshot's data, which may
// be large, goes ahead of its message in chunk frames; other messages may come
// in between. With several Raft groups, a group frame has the group, in 4 bytes, of the
// messages that follow it. A connection begins in group 0.
//
// The data of a large entry goes ahead of its message in a data frame, after the entry's position
// in 4 bytes. It is sent from the log and received into its final place, which spares both copies.
const (
	frameHeader  = 4 + 1
	frameMessage = 1
	frameChunk   = 2
	frameGroup   = 3
	frameData    = 4
	groupBytes   = 4
	placeBytes   = 4

	// largeData is the size from which an entry's copies cost more than a write of its own.
	largeData = 128 << 10

	// maxFrame bounds a body. The library fills an append request up to
	// maxMessageBytes, or with a single entry, which kv.MaxCommand bounds.
	maxFrame        = 2 << 20
	maxMessageBytes = 1 << 20
	chunkBytes      = 256 << 10

	// The library adds small numbers to terms and indexes; none may wrap.
	maxCounter = 1 << 62
)

// appendMessage appends a message as a frame.
func appendMessage(b []byte, m *pb.Message) ([]byte, error) {
	start := len(b)
	b = append(b, 0, 0, 0, 0, frameMessage)
	b, err := proto.MarshalOptions{}.MarshalAppend(b, m)
	if err != nil {
		return nil, err
	}
	size := len(b) - start - frameHeader
	if size > maxFrame {
		return nil, fmt.Errorf("%v of %d bytes: a frame holds %d", m.GetType(), size, maxFrame)
	}
	binary.LittleEndian.PutUint32(b[start:], uint32(size))
	return b, nil
}

// appendDataHeader appends the start of the frame that has the data of a message's entry.
func appendDataHeader(b []byte, place int, data []byte) []byte {
	b = append(binary.LittleEndian.AppendUint32(b, uint32(placeBytes+len(data))), frameData)
	return binary.LittleEndian.AppendUint32(b, uint32(place))
}

func isLarge(e *pb.Entry) bool { return len(e.GetData()) >= largeData }

// withoutLargeData returns what remains of a message after its data frames. It does not change m,
// whose entries are the log's.
func withoutLargeData(m *pb.Message) *pb.Message {
	if !slices.ContainsFunc(m.GetEntries(), isLarge) {
		return m
	}
	rest := shallowCopy(m, new(pb.Message))
	for i, e := range rest.Entries {
		if isLarge(e) {
			rest.Entries[i] = shallowCopy(e, new(pb.Entry))
			rest.Entries[i].Data = nil
		}
	}
	return rest
}

// shallowCopy sets the fields of an empty message, and returns that. Its lists are its own.
func shallowCopy[M proto.Message](from, to M) M {
	fields := to.ProtoReflect()
	for field, value := range from.ProtoReflect().Range {
		if !field.IsList() {
			fields.Set(field, value)
			continue
		}
		for i := range value.List().Len() {
			fields.Mutable(field).List().Append(value.List().Get(i))
		}
	}
	return to
}

// appendChunk appends a piece of a snapshot's data as a frame.
func appendChunk(b, data []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(data)))
	b = append(b, frameChunk)
	return append(b, data...)
}

// appendGroup appends the frame that selects a group.
func appendGroup(b []byte, group int) []byte {
	b = append(binary.LittleEndian.AppendUint32(b, groupBytes), frameGroup)
	return binary.LittleEndian.AppendUint32(b, uint32(group))
}

// decoder reads the frames of one connection. What it lets pass is a message
// that an honest peer could have sent at some time: the library takes it
// without a panic, whatever state it is in, once admissible has had its look.
type decoder struct {
	r        io.Reader
	from, to uint64
	groups   int // 0 or 1 for one
	group    int // of the last message
	head     [frameHeader]byte
	body     []byte
	snapshot *kv.Decoder // of the chunks so far; nil if there are none
}

// next reads frames up to the end of a message. state is set for a MsgSnap. bytes is the
// length of what it came in, for the account of what waits.
func (d *decoder) next() (m *pb.Message, state *kv.Snapshot, bytes int, err error) {
	var ahead [][]byte // the bodies of the data frames
	for {
		kind, body, err := d.frame()
		if err != nil {
			return nil, nil, 0, err
		}
		if kind == frameMessage {
			break
		}
		if kind == frameData {
			if ahead, bytes = append(ahead, body), bytes+len(body); bytes > maxFrame || len(body) < placeBytes+largeData {
				return nil, nil, 0, fmt.Errorf("data frame of %d bytes, and %d for one message", len(body), bytes)
			}
			continue
		}
		if kind == frameGroup {
			if len(d.body) != groupBytes || binary.LittleEndian.Uint32(d.body) >= uint32(d.groups) {
				return nil, nil, 0, fmt.Errorf("group frame %.8x: there are %d groups", d.body, d.groups)
			}
			d.group = int(binary.LittleEndian.Uint32(d.body))
			continue
		}
		if d.snapshot == nil {
			d.snapshot = kv.NewDecoder()
		}
		if _, err := d.snapshot.Write(d.body); err != nil {
			return nil, nil, 0, err
		}
	}
	m = new(pb.Message)
	// Fields that it does not know the library would compare with others.
	if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(d.body, m); err != nil {
		return nil, nil, 0, fmt.Errorf("not a message: %w", err)
	}
	for _, body := range ahead {
		place := binary.LittleEndian.Uint32(body)
		if place >= uint32(len(m.Entries)) || len(m.Entries[place].GetData()) > 0 {
			return nil, nil, 0, fmt.Errorf("%v: data for position %d, where no entry lacks any", m.GetType(), place)
		}
		m.Entries[place].Data = body[placeBytes:]
	}
	if err := d.check(m); err != nil {
		return nil, nil, 0, fmt.Errorf("%v: %w", m.GetType(), err)
	}
	if m.GetType() != pb.MsgSnap {
		return m, nil, bytes + len(d.body), nil
	}
	if d.snapshot == nil {
		return nil, nil, 0, errors.New("a snapshot without data")
	}
	state, err = d.snapshot.Finish()
	if d.snapshot = nil; err != nil {
		return nil, nil, 0, err
	}
	return m, state, len(d.body) + state.Size(), nil
}

// frame reads a frame. The body of a data frame is the caller's, and any other is d.body.
func (d *decoder) frame() (kind byte, body []byte, err error) {
	head := &d.head
	if _, err := io.ReadFull(d.r, head[:]); err != nil {
		return 0, nil, err
	}
	size, kind := int(binary.LittleEndian.Uint32(head[:])), head[4]
	if size > maxFrame {
		return 0, nil, fmt.Errorf("frame of %d bytes: at most %d are allowed", size, maxFrame)
	}
	if kind != frameMessage && kind != frameChunk && kind != frameData && (kind != frameGroup || d.groups <= 1) {
		return 0, nil, fmt.Errorf("frame of kind %d", kind)
	}
	if kind == frameData {
		body = make([]byte, size)
	} else {
		d.body = slices.Grow(d.body[:0], size)[:size]
		body = d.body
	}
	_, err = io.ReadFull(d.r, body)
	return kind, body, noEOF(err)
}

// close abandons a snapshot that is incomplete.
func (d *decoder) close() {
	if d.snapshot != nil {
		d.snapshot.Finish()
	}
}

func noEOF(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// check says what no honest peer sends.
func (d *decoder) check(m *pb.Message) error {
	switch m.GetType() {
	case pb.MsgApp, pb.MsgAppResp, pb.MsgHeartbeat, pb.MsgHeartbeatResp, pb.MsgSnap,
		pb.MsgVote, pb.MsgVoteResp, pb.MsgPreVote, pb.MsgPreVoteResp, pb.MsgTimeoutNow,
		pb.MsgReadIndex, pb.MsgReadIndexResp:
	default:
		// Among them MsgProp: followers do not forward.
		return errors.New("not a message between nodes")
	}
	if m.GetFrom() != d.from || m.GetTo() != d.to {
		return fmt.Errorf("from node %d to node %d, on a connection from node %d to node %d", m.GetFrom(), m.GetTo(), d.from, d.to)
	}
	switch forwarded := m.GetType() == pb.MsgReadIndex; {
	case m.GetTerm() == 0 && !forwarded:
		return errors.New("without a term")
	case m.GetTerm() != 0 && forwarded:
		return errors.New("with a term")
	}
	for _, n := range []uint64{m.GetTerm(), m.GetLogTerm(), m.GetIndex(), m.GetCommit(), m.GetRejectHint()} {
		if n > maxCounter {
			return fmt.Errorf("counter of %d", n)
		}
	}
	if len(m.GetResponses()) > 0 {
		return errors.New("with messages in it")
	}
	if m.GetType() == pb.MsgApp {
		term := m.GetLogTerm()
		for i, e := range m.GetEntries() {
			if e.GetType() == pb.EntryConfChange {
				if _, err := decodeChange(e); err != nil {
					return err
				}
			}
			switch {
			case e.GetType() != pb.EntryNormal && (e.GetType() != pb.EntryConfChange || d.groups > 1):
				return fmt.Errorf("entry of type %v", e.GetType())
			case e.GetIndex() != m.GetIndex()+1+uint64(i):
				return fmt.Errorf("entry %d, expected entry %d", e.GetIndex(), m.GetIndex()+1+uint64(i))
			case e.GetTerm() < max(term, 1) || e.GetTerm() > m.GetTerm():
				return fmt.Errorf("entry of term %d between terms %d and %d", e.GetTerm(), term, m.GetTerm())
			}
			term = e.GetTerm()
		}
	} else if m.GetType() == pb.MsgReadIndex || m.GetType() == pb.MsgReadIndexResp {
		if e := m.GetEntries(); len(e) != 1 || len(e[0].GetData()) != readNumberBytes {
			return errors.New("without the number of a read")
		}
	} else if len(m.GetEntries()) > 0 {
		return errors.New("with entries")
	}
	if m.GetType() == pb.MsgSnap {
		return d.checkSnapshot(m.GetSnapshot(), m.GetTerm())
	} else if m.GetSnapshot() != nil {
		return errors.New("with a snapshot")
	}
	return nil
}

func (d *decoder) checkSnapshot(s *pb.Snapshot, term uint64) error {
	meta := s.GetMetadata()
	if i := meta.GetIndex(); i == 0 || i > maxCounter {
		return fmt.Errorf("of index %d", i)
	}
	if t := meta.GetTerm(); t == 0 || t > term {
		return fmt.Errorf("of term %d in term %d", t, term)
	}
	cs := meta.GetConfState()
	ids := slices.Sorted(slices.Values(slices.Concat(cs.GetVoters(), cs.GetLearners())))
	if len(cs.GetVoters()) == 0 || !validID(ids[0]) || !validID(ids[len(ids)-1]) || len(slices.Compact(ids)) < len(ids) ||
		len(cs.GetVotersOutgoing())+len(cs.GetLearnersNext()) > 0 || cs.GetAutoLeave() {
		return fmt.Errorf("with an invalid configuration: %v", cs)
	}
	return nil
}
