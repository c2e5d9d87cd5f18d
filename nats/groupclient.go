package nats

import (
	"bytes"
	"fmt"
	"net/netip"
	"strconv"

	"raftrig/loadgen"
	"raftrig/loadgen/follow"
)

// tickEvery is the interval at which overdue publishes end and questions are repeated, in ns.
const tickEvery = follow.StallTime

// groupProtocol publishes to several streams, each over the connection to its leader. It differs
// from protocol in two ways, because a connection carries many streams:
//   - A publish without an answer ends by itself, and the connection stays. A late answer is ignored.
//   - An acknowledgement gives no Order, because each stream has its own sequence.
type groupProtocol struct {
	*protocol
	streams []groupStream
	peers   []groupPeer // by node
	sent    []publication
	now     int64 // about
}

type groupStream struct {
	name             string
	publish, ackHead []byte
	reign            uint32 // counts its elections
	electedAt        int64
}

// publication is the last use of a slot.
type publication struct {
	link         *follow.Link // nil once it has ended
	at           int64
	group, reign uint32
}

// groupClient adds the timers that a follow.Protocol lacks.
type groupClient struct {
	*follow.Client
	p      *groupProtocol
	tickAt int64
}

func dialGroups(single *protocol, addrs []netip.AddrPort, all streams) (loadgen.Client, error) {
	w := single.w
	p := &groupProtocol{protocol: single, peers: make([]groupPeer, len(addrs)), sent: make([]publication, w.Slots), now: w.Clock.Now()}
	for group := range int(all) {
		name := all.name(group)
		p.streams = append(p.streams, groupStream{
			name: name, publish: fmt.Appendf(nil, "PUB %s ", all.subject(group)), ackHead: fmt.Appendf(nil, `{"stream":%s,`, strconv.Quote(name)),
		})
	}
	c, err := follow.New(w, addrs, p, follow.Options{Request: maxPublish + w.Size})
	if err != nil {
		return nil, err
	}
	return follow.Declare(&groupClient{Client: c, p: p}), nil
}

// Poll implements loadgen.Client.
func (c *groupClient) Poll() int { return c.Client.Poll() + c.tick() }

// Wait implements loadgen.Client.
func (c *groupClient) Wait(until int64) int { return c.Client.Wait(min(until, c.tickAt)) + c.tick() }

// tick returns how many publishes it has ended.
func (c *groupClient) tick() int {
	p := c.p
	if p.now = p.w.Clock.Now(); p.now < c.tickAt {
		return 0
	}
	c.tickAt = p.now + tickEvery
	for i := range p.peers {
		p.askAgain(&p.peers[i])
	}
	return p.expire()
}

// expire ends the publishes that a server has dropped, as it does when it loses a stream.
func (p *groupProtocol) expire() (ended int) {
	for id := range uint32(len(p.sent)) {
		s := &p.sent[id]
		if s.link == nil {
			continue
		}
		why := "no answer for 10 s"
		if g := &p.streams[s.group]; s.reign != g.reign && p.now-g.electedAt >= follow.Grace {
			why = "no answer for 1 s after its stream elected a leader"
		} else if p.now-s.at < follow.Patience {
			continue
		}
		l := s.link
		if s.link = nil; l.Holds(id) { // or it has ended with its connection
			l.Unserved(id, loadgen.Unknown, why)
			ended++
		}
	}
	return ended
}

// Open implements follow.Protocol.
func (p *groupProtocol) Open(l *follow.Link) error {
	in := p.access.inbox()
	l.Own = &session{prefix: len(in) + 1, publish: []byte(in + "."), ask: []byte("PING\r\n"), hello: subscriptions(in, in+".*", advisories+"*")}
	p.peers[l.Node-1] = groupPeer{}
	p.logIn(l)
	return nil
}

// Send implements follow.Protocol.
func (p *groupProtocol) Send(l *follow.Link, id uint32, op loadgen.Operation) bool {
	group := loadgen.GroupOf(op.Key, len(p.streams))
	g := &p.streams[group]
	head := append(append(p.head[:0], g.publish...), l.Own.(*session).publish...)
	// The uses of a slot do not repeat, because an answer may come long after its publish has ended.
	if !p.publish(l, head, id, p.used[id]+1, op) {
		return false
	}
	p.sent[id] = publication{l, p.now, uint32(group), g.reign}
	return true
}

// Read implements follow.Protocol.
func (p *groupProtocol) Read(l *follow.Link, in []byte) (int, error) { return p.read(l, in, p.take) }

func (p *groupProtocol) take(l *follow.Link, f *frame) error {
	switch f.sub {
	case subAcks:
		return p.acknowledged(l, f)
	case subLeader:
		return p.answered(l, f)
	case subNews:
		return p.announced(l, f)
	}
	if err := p.protocol.take(l, f); err != nil || string(f.verb) != "INFO" || p.peers[l.Node-1].link != nil {
		return err
	}
	return p.greeted(l)
}

func (p *groupProtocol) acknowledged(l *follow.Link, f *frame) error {
	id, ours, held := p.slotOf(l, f)
	if !ours {
		return stray(l, f)
	} else if !held {
		return nil // it is late or repeated; the safety check finds a message that was stored twice
	}
	s := &p.sent[id]
	switch s.link = nil; {
	case bytes.HasPrefix(f.headers, noResponders):
		err := p.doubt(l, int(s.group))
		l.Again(id)
		return err
	case sequence(f.payload, p.streams[s.group].ackHead) > 0:
		l.Done(id, loadgen.Completion{})
	default:
		p.refused(l, id, f)
	}
	return nil
}
