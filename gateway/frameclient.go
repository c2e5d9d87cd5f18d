package gateway

import (
	"slices"

	"raftrig/gateway/internal/frame"
	"raftrig/internal/text/about"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
)

// frameProtocol is protocol over the frames of the common front end instead of gRPC.
type frameProtocol struct{ *protocol }

// frameLink is the state of one connection.
type frameLink struct {
	responses
	in  frame.Splitter
	msg []byte // the frame being built; the connection's buffer always has room for it
}

func dialFrames(w loadgen.Wiring, c *remote) (loadgen.Client, error) {
	p := frameProtocol{newProtocol(w)}
	if levels := c.levels.Load(); c.reading && levels != nil && !slices.Contains(*levels, p.read) {
		return nil, about.Option("CONSISTENCY", loadgen.Usagef("CONSISTENCY=%v: the running servers reject this level: choose another, or start them with it enabled (see the product's README)", w.Consistency))
	}
	return follow.Dial(w, c.addrs, p, follow.Options{Request: frame.HeaderLen + p.most, FollowerReads: true})
}

// Open implements follow.Protocol: an empty request asks who leads.
func (p frameProtocol) Open(l *follow.Link) error {
	s, again := l.Own.(*frameLink)
	if !again {
		s = &frameLink{msg: make([]byte, 0, min(l.Room(), frame.HeaderLen+messageMax+min(p.most, messageMax)))}
		l.Own = s
	}
	s.responses = responses{protocol: p.protocol, link: l}
	s.in.Reset()
	s.msg = frame.Begin(s.msg[:0], frame.Propose)
	p.Flush(l)
	return nil
}

// Send implements follow.Protocol. It is false while the connection's buffer is full.
func (p frameProtocol) Send(l *follow.Link, id uint32, op loadgen.Operation) bool {
	s := l.Own.(*frameLink)
	most := p.bound(op)
	if n := max(len(s.msg), frame.HeaderLen); n+most > l.Room() || n > messageMax || most > messageMax {
		p.Flush(l)
		if l.Conn.Flush() != nil || frame.HeaderLen+most > l.Room() {
			return false
		}
	}
	if most > messageMax { // it is a frame of its own, and is built where it is sent from
		alone := p.encode(frame.Begin(l.Space(frame.HeaderLen+most), frame.Propose), id, op)
		frame.Seal(alone)
		return l.Write(alone)
	}
	if len(s.msg) == 0 {
		s.msg = frame.Begin(s.msg, frame.Propose)
	}
	s.msg = p.encode(s.msg, id, op)
	return true
}

// Flush implements follow.Protocol: the requests of an instant are one frame.
func (p frameProtocol) Flush(l *follow.Link) bool {
	if s := l.Own.(*frameLink); len(s.msg) > 0 {
		frame.Seal(s.msg)
		l.Write(s.msg)
		s.msg = s.msg[:0]
	}
	return true
}

// Read implements follow.Protocol.
func (p frameProtocol) Read(l *follow.Link, in []byte) (used int, err error) {
	s := l.Own.(*frameLink)
	for rest := in; len(rest) > 0; {
		kind, msg, ok, err := s.in.Next(&rest)
		if ok && kind != frame.Propose {
			err = frame.Unexpected(kind, frame.Propose, msg)
		} else if ok {
			err = s.take(msg)
		}
		if err != nil {
			return len(in), err
		}
	}
	return len(in), nil
}
