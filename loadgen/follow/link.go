package follow

import (
	"fmt"
	"net/netip"

	"raftrig/loadgen"
	"raftrig/loadgen/sock"
	"raftrig/record"
)

// Protocol is what a product's clients and nodes say to each other. One value
// serves one Client; its methods are called from the lane's thread, and none of
// them waits.
type Protocol interface {
	// Open begins a connection, which is being made: what it writes to l leaves
	// when it is there. An error gives the connection up.
	Open(l *Link) error
	// Ask node l.Node who leads, over l. It is called behind Open, and again while
	// nobody is known to lead, the leader is silent or an answer was none that a
	// leader gives. False: not asked; always so for a protocol whose nodes tell by
	// themselves, over each connection when it has been made.
	Ask(l *Link) bool
	// Send writes request id, which does op, to l. False: there is no room now.
	// A request may be sent more than once, if it was certainly not applied.
	Send(l *Link, id uint32, op loadgen.Operation) bool
	// Flush is called behind the last Send of an instant, before l's bytes go to
	// the socket. False: not all was written, for want of room; it is called again.
	Flush(l *Link) bool
	// Read takes what has come over l and returns how much of it was used; the
	// rest is there again the next time. It calls Done, Again, Leads and Leaves
	// of l. An error ends the connection; io.EOF says that the node closes it in
	// due form.
	Read(l *Link, in []byte) (used int, err error)
	// Lost: request id, which had been sent, has ended without an answer.
	Lost(id uint32)
}

// Basic has the methods that a simple Protocol has no use for: embed it.
type Basic struct{}

// Open implements Protocol.
func (Basic) Open(*Link) error { return nil }

// Ask implements Protocol.
func (Basic) Ask(*Link) bool { return false }

// Flush implements Protocol.
func (Basic) Flush(*Link) bool { return true }

// Lost implements Protocol.
func (Basic) Lost(uint32) {}

// Options of a Protocol.
type Options struct {
	// In bounds what has come over a connection and was not used yet, in bytes:
	// the largest frame or more. 64 KiB by default.
	In int
	// Request bounds a request on the wire, in bytes.
	Request int
	// OneRequest: a connection carries one request at a time. Then there are as
	// many as requests may be outstanding, unless Wiring.Conns says otherwise, and
	// nodes are asked who leads over a connection of its own.
	OneRequest bool
	// Forgetful nodes lose requests without a word, as when they cease to lead. What
	// they leave unanswered for Patience is Unknown, and so is all else that was sent
	// over its connection, which ends: so no answer comes too late.
	Forgetful bool
	// FollowerReads says that a read may be sent to any node, as [loadgen.Wiring.ReadFrom] asks.
	// It does not go with OneRequest.
	FollowerReads bool
}

// bufferOut is what the connections to the leader have room for, besides one
// request each, in bytes; one that carries no more has no more.
const bufferOut = 256 << 10

// Link is a connection to a node. What a Protocol writes goes to its Conn.
type Link struct {
	*sock.Conn
	Node int // from 1
	Addr netip.AddrPort
	// Own is the Protocol's, for what it keeps of a connection. It stays when the
	// connection is made anew.
	Own any

	client   *Client
	node     *node
	tag      int
	conn     uint32 // its number among those for requests; none when it is not
	state    state
	busy     bool  // in Client.busy
	usable   bool  // in node.up
	said     bool  // who leads, since it is there
	held     int   // requests
	deadline int64 // down: when to connect, 0 for when it is needed; else see tick
	err      error // ends the connection; reap acts on it
}

type state uint8

const (
	down state = iota
	dialing
	up
)

// Holds says whether request id was sent over l and has not ended.
func (l *Link) Holds(id uint32) bool {
	c := l.client
	return int(id) < len(c.slots) && int(c.slots[id].place) == l.Node && c.conn(id) == l.conn
}

// Stray notes that an answer has come which l does not hold the request of: the node
// has answered twice, or nobody. It returns err, by which Read ends the connection.
func (l *Link) Stray(err error) error {
	l.client.w.Event(record.Event{Kind: record.Stray, Node: l.Node, Text: err.Error()})
	return err
}

// Idle says whether l holds no request.
func (l *Link) Idle() bool { return l.held == 0 }

// Done ends request id, which l holds. The time is set here.
func (l *Link) Done(id uint32, how loadgen.Completion) {
	l.release(id)
	how.At = l.client.at
	if l.client.readers != nil {
		how.Node = uint8(l.Node)
	}
	if how.Stages != nil {
		how.Stages.Sent = l.client.slots[id].later
	}
	l.client.complete(id, how)
}

// Unserved is Done for a request that was answered with an error. The record keeps the text.
func (l *Link) Unserved(id uint32, how loadgen.Outcome, text string) {
	l.client.w.Explain(text)
	l.Done(id, loadgen.Completion{Outcome: how})
}

// Again says that request id, which l holds, was certainly not applied, because
// the node does not lead: it is sent to the leader.
func (l *Link) Again(id uint32) {
	c, n := l.client, l.node
	l.release(id)
	if n.shunned = c.at + BarTime; n.leader == n.id {
		n.barred = c.at + BarTime
		c.elect()
	}
	l.retry(id)
}

// Retry is Again for a request that the leader itself will take, such as one whose
// login has expired: the node remains the leader.
func (l *Link) Retry(id uint32) {
	l.release(id)
	l.retry(id)
}

// Continue has request id, which l holds, sent to the leader for its next step. Its steps so
// far must not have written its value.
func (l *Link) Continue(id uint32) {
	l.release(id)
	l.client.slots[id].tries = 0
	l.client.wait(id)
}

func (l *Link) retry(id uint32) {
	c := l.client
	if c.slots[id].tries >= MaxTries || c.pinned != nil {
		c.w.Explain("every attempt was redirected or refused")
		c.complete(id, loadgen.Completion{Outcome: loadgen.Failed, At: c.at})
		return
	}
	c.wait(id)
}

func (l *Link) release(id uint32) {
	l.client.unsend(l, id)
	l.node.progressAt[l.client.slots[id].op.Kind], l.node.answeredAt = l.client.at, l.client.at
	if l.client.inLine > 0 {
		l.client.stir(l) // for the next in its line
	}
}

// Leads takes who leads according to the node: 0 for nobody that it knows of.
// term is 0 where the protocol has none; then nodes may only speak of themselves,
// and the newest claim counts: repeating a claim does not renew it, or a deposed
// leader would keep the client. It returns an error for an unknown node.
func (l *Link) Leads(leader int, term uint64) error {
	rank := term
	if n := l.node; term == 0 {
		rank = uint64(n.asked) + 1
		if leader == n.id && n.leader == n.id {
			rank = n.rank
		}
	}
	return l.leads(leader, term, rank)
}

// LeadsSince is Leads for a protocol that has no terms, but tells since when a node
// leads, by any clock that nodes agree on: the latest counts. 0 is before all others.
func (l *Link) LeadsSince(leader int, since uint64) error { return l.leads(leader, 0, since) }

func (l *Link) leads(leader int, term, rank uint64) error {
	c, n := l.client, l.node
	if leader > len(c.nodes) {
		return fmt.Errorf("it reports that node %d leads, of %d nodes: list all hosts of the cluster", leader, len(c.nodes))
	}
	c.usable(l)
	if l != n.teller {
		return nil
	}
	l.said = true
	n.knows, n.leader, n.term, n.rank = true, leader, term, rank
	n.backoff = minBackoff
	if n.told {
		n.told = false
		c.w.Event(record.Event{Kind: record.Up, Node: n.id})
	}
	c.elect()
	return nil
}

// Leaves says that the node takes nothing more over its connections, and will
// answer what it holds.
func (l *Link) Leaves() {
	if !l.node.leaving {
		l.node.leaving = true
		l.client.elect()
	}
}
