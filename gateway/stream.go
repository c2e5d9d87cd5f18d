package gateway

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/kv"
)

// stream is one client's proposals, on either transport: the state that its receiver, its
// sender and the node's goroutines share.
type stream struct {
	server *Server
	addr   string // of the client
	wake   func() // has the sender look at the stream; it does not block

	mu          sync.Mutex
	room        sync.Cond                  // outstanding or bytes went down, or the stream is over
	next        *gatewaypb.ProposeResponse // nil when the stream is over
	outstanding int                        // proposals without a sent end
	bytes       int64                      // this stream's part of Server.bytes
}

func (s *Server) newStream(addr string, wake func()) *stream {
	st := &stream{server: s, addr: addr, wake: wake, next: new(gatewaypb.ProposeResponse)}
	st.room.L = &st.mu
	return st
}

// begin registers the stream for leadership changes.
func (st *stream) begin() {
	st.server.mu.Lock()
	defer st.server.mu.Unlock()
	st.server.streams[st] = struct{}{}
}

// end discards further answers, and wakes a receiver that waits for room.
func (st *stream) end() {
	st.server.mu.Lock()
	delete(st.server.streams, st)
	st.server.mu.Unlock()
	st.mu.Lock()
	defer st.mu.Unlock()
	st.next = nil
	st.room.Broadcast()
}

// endsIn is how many proposals a response ends.
func endsIn(r *gatewaypb.ProposeResponse) int {
	return len(r.Applied) + len(r.Rejected) + len(r.Unknown) + len(r.Read) + len(r.Timed)
}

// maxReason bounds the text of a response in bytes.
const maxReason = 512

// batch is the Sink of one message: it keeps the account of the message's
// buffer, which lives as long as any of its commands.
type batch struct {
	stream *stream
	left   atomic.Int64
	bytes  int64
	// each is the part of bytes that one end frees. It is 0 with one group; several copy their
	// commands, and one that is stalled must not hold the room of the others.
	each  int64
	timed bool // some of it are to be
}

// Done implements Sink. It takes a lock and appends an id; the sender does the
// rest.
func (b *batch) Done(id uint32, end End, err error) {
	st := b.stream
	st.mu.Lock()
	defer st.mu.Unlock()
	if !b.ended(1) {
		return
	}
	switch end {
	case Applied:
		st.next.Applied = append(st.next.Applied, id)
	case Rejected:
		st.next.Rejected = append(st.next.Rejected, id)
	default:
		st.next.Unknown = append(st.next.Unknown, id)
	}
	if err != nil {
		text := err.Error()
		st.next.Reason = strings.ToValidUTF8(text[:min(len(text), maxReason)], "")
	}
	st.wake()
}

// ended keeps account of n ends, with the stream's lock held. It is false when there
// is nobody left to tell.
func (b *batch) ended(n int) bool {
	st := b.stream
	freed := b.each * int64(n)
	if b.left.Add(-int64(n)) == 0 {
		if freed = b.bytes; b.timed {
			st.server.opts.Stamps.wanted.Add(-1)
		}
	}
	if freed > 0 {
		b.bytes -= freed
		st.bytes -= freed
		st.server.bytes.Add(-freed)
		st.room.Signal()
	}
	return st.next != nil
}

// reserve takes room for a message, and waits for it if wait is set. It returns false
// without room, and when the stream or the server has come to its end.
func (st *stream) reserve(in *request, wait bool) bool {
	server, n, bytes := st.server, len(in.proposals), int64(in.bytes)
	st.mu.Lock()
	defer st.mu.Unlock()
	for st.next != nil && server.serving.Err() == nil {
		if st.outstanding+n <= server.opts.MaxOutstanding && (st.bytes == 0 || server.bytes.Load()+bytes <= server.opts.MaxOutstandingBytes) {
			st.outstanding += n
			st.bytes += bytes
			server.bytes.Add(bytes)
			return true
		}
		if !wait {
			break
		}
		st.room.Wait()
	}
	return false
}

// submit starts the reads of a message that has room, and hands its writes to the node.
func (st *stream) submit(in *request) {
	check := st.server.opts.Check
	b := &batch{stream: st, bytes: int64(in.bytes)}
	b.left.Store(int64(len(in.proposals)))
	if st.server.leaders != nil {
		b.each, check = b.bytes/int64(len(in.proposals)), kv.Check // the key selects the group
	}
	if in.received > 0 {
		b.time(in.proposals, in.received)
	}
	in.reads = in.reads[:0]
	writes := slices.DeleteFunc(in.proposals, func(p Proposal) bool {
		if p.read != 0 {
			in.reads = append(in.reads, p)
			return true
		}
		if check == nil {
			return false
		}
		err := check(p.Command)
		if err != nil {
			b.Done(p.ID, Rejected, err)
		}
		return err != nil
	})
	st.server.read(b, in.reads)
	if st.server.leaders != nil {
		st.server.proposeByGroup(in, writes, b)
	} else if len(writes) > 0 {
		st.server.node.Propose(writes, b)
	}
	clear(in.proposals) // do not keep the commands alive
}

// outbox is the sender's side of a stream: the response that is being sent.
type outbox struct {
	*gatewaypb.ProposeResponse
	told         Leadership
	version      uint64 // of the groups' leaders that the client has
	reads, timed int    // answers of these kinds that earlier parts had
}

func newOutbox() outbox {
	return outbox{ProposeResponse: new(gatewaypb.ProposeResponse), told: Leadership{Leader: -1}}
}

// take moves the answers that have gathered to an empty outbox, and returns the number of
// proposals without a sent answer.
func (st *stream) take(out *outbox) (outstanding int) {
	st.mu.Lock()
	defer st.mu.Unlock()
	if st.next != nil {
		out.ProposeResponse, st.next = st.next, out.ProposeResponse
	}
	return st.outstanding
}

// finish adds a change of leadership, and reports whether there is anything to send. The
// node must be asked after take: it rejects as soon as it has stepped down, and a client
// must not see such a rejection while it still believes that the node leads.
func (st *stream) finish(out *outbox, now Leadership) bool {
	first := out.told.Leader < 0
	if now != out.told {
		out.told = now
		out.Leadership = &gatewaypb.Leadership{Leader: uint32(now.Leader), Term: now.Term, Self: uint32(st.server.opts.Self)}
	}
	if l := st.server.leaders; l != nil {
		if l.tell(out); first {
			out.Leadership.Groups = uint32(len(l.groups))
		}
	}
	leaves(out.Timed)
	return out.Leadership != nil || out.Groups != nil || endsIn(out.ProposeResponse) > 0
}

// A message has values of at most partBytes, or one value, and at most partTimed stages.
const (
	partBytes = 512 << 10
	partTimed = 8192
)

// part returns the next message of the response.
func (out *outbox) part() (m *gatewaypb.ProposeResponse, last bool) {
	reads, size := out.reads, 0
	for ; reads < len(out.Values); reads++ {
		if size += len(out.Values[reads]); size > partBytes && reads > out.reads {
			break
		}
	}
	timed := min(len(out.Timed), out.timed+partTimed)
	last = reads == len(out.Values) && timed == len(out.Timed)
	if last && out.reads+out.timed == 0 {
		return out.ProposeResponse, true
	}
	m = &gatewaypb.ProposeResponse{Leadership: out.Leadership, Groups: out.Groups, Read: out.Read[out.reads:reads], Values: out.Values[out.reads:reads], Timed: out.Timed[out.timed:timed]}
	out.reads, out.timed = reads, timed
	if last {
		m.Applied, m.Rejected, m.Unknown, m.Reason = out.Applied, out.Rejected, out.Unknown, out.Reason
	}
	return m, last
}

// sent empties the outbox, frees the room of its proposals, and returns how many remain.
func (st *stream) sent(out *outbox) (outstanding int) {
	ended := endsIn(out.ProposeResponse)
	clear(out.Values) // do not keep them alive
	out.Applied, out.Rejected, out.Unknown, out.Read, out.Values = out.Applied[:0], out.Rejected[:0], out.Unknown[:0], out.Read[:0], out.Values[:0]
	out.Timed, out.Leadership, out.Groups, out.Reason = out.Timed[:0], nil, nil, ""
	out.reads, out.timed = 0, 0
	st.mu.Lock()
	defer st.mu.Unlock()
	st.outstanding -= ended
	st.room.Signal()
	return st.outstanding
}
