package gateway

import (
	"encoding/binary"
	"errors"
	"fmt"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/kv"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
	"raftrig/loadgen/h2"
)

// protocol sends one lane's requests to a cluster behind gateways, on a Propose
// stream a connection; every node tells there who leads. A request is a command of
// the gateway/kv state machine. How it ends:
//   - applied: OK.
//   - rejected by a node that says that it leads: Failed.
//   - rejected by any other: sent to the leader.
//   - unknown: Unknown.
type protocol struct {
	follow.Basic
	w       loadgen.Wiring
	read    gatewaypb.Read // how
	most    int            // bounds its encoding
	answers answers
}

// clientStream is the one of a connection, and ends with it.
type clientStream struct {
	*h2.Conn
	h2.Stream
	responses
	msg  []byte // being built or, while there is a rest of it, on its way
	rest []byte // has not been sent for want of room
}

// responses completes the requests of one connection, whatever its transport.
type responses struct {
	protocol *protocol
	link     *follow.Link
	says     *gatewaypb.Leadership // the last
}

// messageMax is the size at which a message is closed and the next begun.
const messageMax = 64 << 10

func newProtocol(w loadgen.Wiring) *protocol {
	loadgen.FillValue(nil) // computes the values' pattern, for which no request must wait
	return &protocol{w: w, read: gatewaypb.Read(w.Consistency) + 1, most: proposalMax(kv.KeySize + w.Size)}
}

// Open implements follow.Protocol.
func (p *protocol) Open(l *follow.Link) error {
	s := &clientStream{responses: responses{protocol: p, link: l}}
	if last, again := l.Own.(*clientStream); again {
		s.msg = last.msg[:0]
	} else {
		s.msg = make([]byte, 0, h2.PrefixLen+messageMax+p.most)
	}
	l.Own = s
	var err error
	if s.Conn, err = h2.New(l.Conn, l.Addr.String(), 1, s); err != nil {
		return err
	}
	return s.Conn.Open(&s.Stream, gatewaypb.Gateway_Propose_FullMethodName)
}

// Send implements follow.Protocol. It is false while the stream's flow-control
// window or the connection's buffer is full.
func (p *protocol) Send(l *follow.Link, id uint32, op loadgen.Operation) bool {
	s := l.Own.(*clientStream)
	if n := len(s.msg); n > 0 && (len(s.rest) > 0 || n+p.bound(op) > min(s.Room(&s.Stream), messageMax)) {
		if all := s.flush(); l.Conn.Flush() != nil || !all {
			return false // the rest of it waits for the window
		}
	}
	// An empty window takes nothing. A small one takes one request all the
	// same, of which the rest follows: else a request larger than the peer's
	// window could never be sent.
	if len(s.msg) == 0 {
		if s.Room(&s.Stream) <= h2.PrefixLen {
			return false
		}
		s.msg = s.msg[:h2.PrefixLen]
	}
	s.msg = p.encode(s.msg, id, op)
	return true
}

// encode appends a request to a ProposeRequest.
func (p *protocol) encode(msg []byte, id uint32, op loadgen.Operation) []byte {
	var command []byte
	if op.Kind == loadgen.Read {
		msg, command = appendProposal(msg, id, kv.KeySize, p.read, false)
	} else {
		msg, command = appendProposal(msg, id, kv.KeySize+p.w.SizeOf(op.Number), 0, op.Timed)
		if p.w.WarmupWrites {
			op.Key |= kv.WarmupBit
		}
	}
	binary.LittleEndian.PutUint64(command, op.Key)
	if value := kv.Value(command); len(value) >= loadgen.NumberLen {
		loadgen.SetNumber(value, op.Number)
	} else {
		loadgen.FillValue(value)
	}
	return msg
}

// bound returns the most that encode appends. In a mix, small requests are batched as they
// would be without the large ones.
func (p *protocol) bound(op loadgen.Operation) int {
	switch {
	case op.Kind == loadgen.Read:
		return proposalMax(kv.KeySize)
	case p.w.Sizes == nil:
		return p.most
	}
	return proposalMax(kv.KeySize + p.w.SizeOf(op.Number))
}

// Flush implements follow.Protocol: the requests of an instant are one message.
func (p *protocol) Flush(l *follow.Link) bool { return l.Own.(*clientStream).flush() }

func (s *clientStream) flush() (all bool) {
	if len(s.rest) == 0 && len(s.msg) > 0 {
		h2.Seal(s.msg)
		s.rest = s.msg
	}
	if s.rest = s.Conn.Send(&s.Stream, s.rest, false); len(s.rest) > 0 {
		return false
	}
	s.msg = s.msg[:0]
	return true
}

// Read implements follow.Protocol.
func (p *protocol) Read(l *follow.Link, in []byte) (used int, err error) {
	s := l.Own.(*clientStream)
	if used, err = s.Receive(in); err != nil {
		_ = l.Conn.Flush() // tells the node why
		return used, err
	}
	if s.Draining {
		if l.Idle() {
			return used, errors.New("the node is stopping")
		}
		l.Leaves()
	}
	return used, nil
}

// End implements h2.Handler.
func (s *clientStream) End(_ *h2.Stream, how h2.Status) error { return how }

// Message implements h2.Handler.
func (s *clientStream) Message(_ *h2.Stream, b []byte) error { return s.take(b) }

// take handles one ProposeResponse.
func (s *responses) take(b []byte) error {
	a, l := &s.protocol.answers, s.link
	if err := a.decode(b); err != nil {
		return err
	}
	if says := a.leadership; says != nil && says.Groups > 0 && s.says == nil {
		if err := l.Hosts(int(says.Groups)); err != nil {
			return err
		}
	}
	for _, g := range a.groups {
		if err := l.LeadsGroup(int(g.Group), int(g.Leader), g.Term); err != nil {
			return err
		}
	}
	if says := a.leadership; says != nil {
		if int(says.Self) != l.Node {
			return fmt.Errorf("it reports that it is node %d: list the hosts in node order, and check the port", says.Self)
		}
		s.says = says
		if err := l.Leads(int(says.Leader), says.Term); err != nil {
			return err
		}
	}
	if s.says == nil {
		return errors.New("the first response does not report the leader")
	}
	if len(a.read) != len(a.values) {
		return fmt.Errorf("%d values for %d reads", len(a.values), len(a.read))
	}
	for i, id := range a.read {
		if !l.Holds(id) {
			return l.Stray(fmt.Errorf("an answer to read %d, which is not outstanding", id))
		}
		l.Done(id, loadgen.Completion{Outcome: loadgen.OK, Value: loadgen.ReadNumber(a.values[i])})
	}
	for i := range a.timed {
		t := &a.timed[i]
		if !l.Holds(t.id) {
			return l.Stray(fmt.Errorf("an answer to proposal %d, which is not outstanding", t.id))
		}
		l.Done(t.id, loadgen.Completion{Outcome: loadgen.OK, Stages: &t.stages})
	}
	for end, ids := range a.ids {
		for _, id := range ids {
			switch {
			case !l.Holds(id):
				return l.Stray(fmt.Errorf("an answer to proposal %d, which is not outstanding", id))
			case End(end) == Applied:
				l.Done(id, loadgen.Completion{Outcome: loadgen.OK})
			case End(end) == Uncertain:
				l.Unserved(id, loadgen.Unknown, a.why())
			case s.says.Leader == s.says.Self || l.ClaimsGroupOf(id):
				l.Unserved(id, loadgen.Failed, a.why())
			default:
				l.Again(id)
			}
		}
	}
	return nil
}
