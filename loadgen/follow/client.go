package follow

import (
	"fmt"
	"net/netip"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"raftrig/loadgen"
	"raftrig/loadgen/sock"
)

// Times in nanoseconds.
const (
	// Timeout is how long a connection may take, how long a node may take from
	// the connect to saying who leads, and to say so when it is asked.
	Timeout = 2_000_000_000
	// A node that is down is tried again after minBackoff, doubling to
	// maxBackoff.
	minBackoff = 10_000_000
	maxBackoff = 500_000_000
	// failoverBackoff replaces maxBackoff during a failover.
	failoverBackoff = 50_000_000
	// StallTime is how long a node may leave requests unanswered before the client
	// suspects a failover.
	StallTime = 100_000_000
	// Grace is how long a node may take to end what it has been sent once another
	// leads, and how long requests wait for a leader.
	Grace = 1_000_000_000
	// AskEvery is between two questions to a node while no leader is known or the
	// leader is stalled.
	AskEvery = 20_000_000
	// BarTime is how long a node that has not taken a request, or no connection,
	// is not taken for the leader, whatever it says: one that hands the
	// leadership over says that it leads and takes nothing.
	BarTime = 100_000_000
	// LookEvery is between two looks at the leader. A stall that lasts for
	// SilentLooks of them is recorded as an event.
	LookEvery   = 500_000_000
	SilentLooks = 3
	// Patience is how long a request waits for its answer where nodes lose some of
	// them without a word.
	Patience      = patienceLooks * LookEvery
	patienceLooks = 20
)

const (
	// MaxTries bounds how often a request is sent.
	MaxTries = 3
	// MaxNodes bounds the cluster.
	MaxNodes = 200
	// maxDialing bounds the connections that are being made ahead: a node's queue
	// of connections to accept may hold no more than 128.
	maxDialing = 64
)

// Places of a slot that are no node.
const (
	idle    = 0
	waiting = 255 // in a line
)

// none is a request that there is not.
const none = ^uint32(0)

// Client is a loadgen.Client for a Protocol.
type Client struct {
	w        loadgen.Wiring
	protocol Protocol
	options  Options
	poller   *sock.Poller
	nodes    []*node
	links    []*Link // all, by the tags of their sockets
	conns    int     // to the leader, for requests

	pinned  *node // the only node that is used, after Pin
	target  *node // who leads; nil while nobody is known to
	term    uint64
	found   int  // how often a leader was
	opened  bool // all connections to a leader have been up at once
	next    int  // of the leader's connections, to be made ahead
	dialing int

	groups *groups // nil unless the nodes host several Raft groups

	readers []*node // in order of preference; nil if reads go to the leader
	turn    int     // where the search among them begins

	slots  []slot
	lines  []line // by the connection that they are for
	inLine int
	giveUp int64 // when those in the lines fail, if nobody leads by then

	busy      []*Link            // with something to send
	failed    []*Link            // to be closed
	at        int64              // when the last read returned, or about now
	timer     int64              // the earliest deadline, or before
	lookAt    int64              // when to look at the leader
	silent    int                // consecutive looks that found it stalled
	watchAt   int64              // when to call watch
	held      int                // requests that all nodes hold
	looks     uint8              // modulo patienceLooks
	sent      [patienceLooks]int // requests under way, by the looks before they were sent
	doubt     bool               // an answer was none that a leader gives
	lostAt    int64              // when the leader was lost
	unknown   int                // requests that ended so since the last leader was found
	completed int
	retries   int64
	closed    bool
}

// slot is the state of one id.
type slot struct {
	op    loadgen.Operation
	next  uint32 // in its line
	place uint8  // the node that it was sent to, idle or waiting
	tries uint8
	looks uint8 // when it was sent
	later int64 // when it was sent, if it is timed and had to wait in a line; else 0
}

// line is of requests that wait to be sent over one connection to the leader:
// sent before and not applied, or the connection carries another.
type line struct{ first, last uint32 }

func newLines(n int) []line { return slices.Repeat([]line{{none, none}}, n) }

// New starts to connect to the nodes at addrs, node i at addrs[i-1], and does not
// wait for them.
func New(w loadgen.Wiring, addrs []netip.AddrPort, p Protocol, o Options) (*Client, error) {
	if len(addrs) == 0 || len(addrs) > MaxNodes {
		return nil, fmt.Errorf("%d nodes: expected 1 to %d", len(addrs), MaxNodes)
	}
	c := &Client{w: w, protocol: p, options: o, conns: w.Conns, slots: make([]slot, w.Slots)}
	if c.conns == 0 && o.OneRequest {
		c.conns = w.Slots
	}
	c.conns = max(c.conns, 1)
	if err := enoughFiles((c.conns*(1+len(w.Readers.Nodes())) + len(addrs)) * max(w.Lanes, 1)); err != nil {
		return nil, err
	}
	var err error
	if c.poller, err = sock.NewPoller(); err != nil {
		return nil, err
	}
	c.lines = newLines(c.conns)
	c.at = w.Clock.Now()
	c.lookAt, c.lostAt = c.at+LookEvery, c.at
	c.timer = c.lookAt
	for i, addr := range addrs {
		n := &node{id: i + 1, backoff: minBackoff}
		c.nodes = append(c.nodes, n)
		link := func(conn uint32) *Link {
			l := &Link{Node: n.id, Addr: addr, client: c, node: n, conn: conn, tag: len(c.links)}
			c.links = append(c.links, l)
			return l
		}
		for conn := range uint32(c.conns) {
			n.links = append(n.links, link(conn))
		}
		if n.teller = n.links[0]; o.OneRequest {
			n.teller = link(none)
		}
		c.dial(n.teller)
	}
	if err := c.setReaders(); err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

// Ready implements loadgen.Client: a leader is known and, before the first
// request, all connections to it are up.
func (c *Client) Ready() bool { return (c.target != nil || c.groups != nil) && c.opened }

// Leader returns the node that requests go to, from 1, and its term; 0 while
// none is known, and where the protocol has no terms.
func (c *Client) Leader() (node int, term uint64) {
	if c.target == nil {
		return 0, 0
	}
	return c.target.id, c.term
}

// Connections implements loadgen.Connector.
func (c *Client) Connections() (up, want int) {
	if c.target == nil {
		return 0, c.conns
	}
	return c.target.up, c.conns
}

// Retries is how many requests were sent again.
func (c *Client) Retries() int64 { return c.retries }

// Settled says whether all nodes have answered, nobody is being asked, and all
// connections to the leader are up. For tests.
func (c *Client) Settled() bool {
	for _, n := range c.nodes {
		if l := n.teller; l.state != up || l.deadline != 0 {
			return false
		}
	}
	return c.target != nil && c.target.up == c.conns
}

// conn is the number of the connection that carries request id.
func (c *Client) conn(id uint32) uint32 { return id % uint32(c.conns) }

// Submit implements loadgen.Client.
func (c *Client) Submit(id uint32, op loadgen.Operation) bool {
	s := &c.slots[id]
	if s.place != idle {
		panic(fmt.Sprintf("id %d submitted while outstanding", id))
	}
	if !c.Ready() && (op.Kind != loadgen.Read || !c.ReadsWithoutLeader()) {
		return false
	}
	s.op, s.tries, s.later = op, 0, 0
	if c.groups != nil {
		c.route(id)
		return true
	}
	if op.Kind == loadgen.Read && c.readers != nil {
		n, turn := c.reader()
		if !c.send(n.links[c.conn(id)], id) {
			return false
		}
		c.turn = turn
		return true
	}
	l := c.target.links[c.conn(id)]
	if l.held > 0 && c.options.OneRequest {
		c.wait(id)
		return true
	}
	return c.send(l, id)
}

// send request id over l. False: not now.
func (c *Client) send(l *Link, id uint32) bool {
	if l.state == down {
		c.dial(l)
	}
	s := &c.slots[id]
	if l.err != nil || !c.protocol.Send(l, id, s.op) {
		return false
	}
	s.place = uint8(l.Node)
	s.tries++
	s.looks = c.looks
	c.sent[c.looks]++
	l.held++
	n, kind := l.node, s.op.Kind
	if n.pending[kind] == 0 {
		n.progressAt[kind] = c.at
	}
	n.pending[kind]++
	n.held++
	c.held++
	c.stir(l)
	return true
}

// unsend reverses the accounting of send for request id.
func (c *Client) unsend(l *Link, id uint32) {
	s := &c.slots[id]
	c.sent[s.looks]--
	l.held--
	l.node.pending[s.op.Kind]--
	l.node.held--
	c.held--
}

// stir has l flushed.
func (c *Client) stir(l *Link) {
	if !l.busy {
		l.busy = true
		c.busy = append(c.busy, l)
	}
}

// wait puts request id in the line for its connection.
func (c *Client) wait(id uint32) {
	if c.groups != nil {
		c.park(id)
		c.groups.changed = true
		return
	}
	c.enqueue(&c.lines[c.conn(id)], id)
	if c.target != nil {
		c.stir(c.target.links[c.conn(id)])
	}
}

func (c *Client) enqueue(line *line, id uint32) {
	s := &c.slots[id]
	s.place, s.next = waiting, none
	if line.first == none {
		line.first = id
	} else {
		c.slots[line.last].next = id
	}
	line.last = id
	if c.inLine++; c.inLine == 1 {
		c.giveUp = c.at + Grace
	}
}

// serve sends what is in the line for l, as far as it takes it.
func (c *Client) serve(l *Link) (all bool) {
	line := &c.lines[l.conn]
	if c.groups != nil {
		line = &c.lines[l.Node-1]
	}
	for line.first != none {
		id := line.first
		if l.held > 0 && c.options.OneRequest {
			return true // its answer stirs l
		}
		again := c.slots[id].tries > 0
		next := c.slots[id].next
		if c.slots[id].op.Timed {
			c.slots[id].later = c.w.Clock.Now()
		}
		if !c.send(l, id) {
			return l.err != nil
		}
		line.first = next
		c.inLine--
		if again {
			c.retries++
		}
	}
	return true
}

// Flush implements loadgen.Client.
func (c *Client) Flush() {
	if c.groups != nil && c.groups.changed {
		c.reroute()
	}
	busy := c.busy
	c.busy = busy[:0]
	for _, l := range busy {
		all := l.node != c.target && c.groups == nil || l.conn == none || c.serve(l)
		if l.busy = false; l.state != down && l.err == nil {
			l.busy = !c.protocol.Flush(l) || !all
			if err := l.Conn.Flush(); err != nil {
				c.fail(l, err)
			}
		}
		if l.busy {
			c.busy = append(c.busy, l)
		}
	}
}

// Poll implements loadgen.Client.
func (c *Client) Poll() int { return c.drive(0) }

// Wait implements loadgen.Client. It also wakes for the client's own timers.
func (c *Client) Wait(until int64) int {
	if c.held > 0 {
		until = min(until, c.watchAt)
	}
	return c.drive(min(until, c.timer) - c.w.Clock.Now())
}

func (c *Client) drive(timeoutNS int64) int {
	if c.closed {
		return 0
	}
	before := c.completed
	c.Flush() // what the last call has left
	if c.ahead() || len(c.failed) > 0 {
		timeoutNS = 0
	}
	// To read from each connection without asking costs nearly twice as much when nothing
	// has come, and nothing has come most of the time.
	conns := c.poller.Wait(timeoutNS)
	for _, conn := range conns {
		c.ready(c.links[conn.Tag])
	}
	if len(conns) == 0 {
		c.at = c.w.Clock.Now()
	}
	if c.at >= c.watchAt {
		c.watch()
	}
	if c.at >= c.timer {
		c.tick()
	}
	if c.doubt {
		c.doubt = false
		c.askAll()
	}
	if len(c.failed) > 0 {
		c.reap()
	}
	if c.inLine > 0 {
		c.Flush()
	}
	return c.completed - before
}

// ready acts on what the poller saw of l.
func (c *Client) ready(l *Link) {
	if l.state == dialing && l.Connected() {
		c.at = c.w.Clock.Now()
		l.state = up
		c.dialing--
		if c.opened && l != l.node.teller {
			c.usable(l)
		}
	}
	if l.state == down || l.err != nil || !l.Readable() && l.Err() == nil {
		return
	}
	n, err := l.Fill()
	if err != nil {
		c.fail(l, err)
	}
	if n == 0 {
		return
	}
	c.at = c.w.Clock.Now()
	used, err := c.protocol.Read(l, l.In())
	l.Discard(used)
	if err != nil {
		c.fail(l, err)
	} else if l.Pending() > 0 {
		c.stir(l)
	}
	if l.node != c.target {
		c.spare(l)
	}
}

// usable counts l among the connections that are up. Before the first request
// that takes an answer, for a node may accept a connection only to close it.
func (c *Client) usable(l *Link) {
	l.deadline = 0
	if !l.usable && l.conn != none {
		l.usable = true
		l.node.up++
	}
	c.allUp()
}

func (c *Client) allUp() {
	c.opened = c.opened || c.target != nil && c.target.up == c.conns && c.readersHeard()
}

// complete ends request id, which nobody holds any more.
func (c *Client) complete(id uint32, how loadgen.Completion) {
	c.slots[id].place = idle
	c.completed++
	switch how.Outcome {
	case loadgen.Unknown:
		c.unknown++
		c.doubt = true
	case loadgen.Failed:
		c.doubt = true
	}
	c.w.Complete(id, how)
}

// Close implements loadgen.Client.
func (c *Client) Close() error {
	if c.closed {
		return nil
	}
	c.closed, c.target, c.groups = true, nil, nil
	err := c.poller.Close()
	now := c.w.Clock.Now()
	for id := range c.slots {
		if c.slots[id].place != idle {
			c.complete(uint32(id), loadgen.Completion{Outcome: loadgen.Unknown, At: now})
		}
	}
	return err
}

// spareFiles are open files that are no connection of a lane's.
const spareFiles = 64

// enoughFiles says whether this process may have so many connections. Go has
// raised its limit to the hard one.
func enoughFiles(connections int) error {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return os.NewSyscallError("getrlimit", err)
	}
	if uint64(connections+spareFiles) > limit.Cur {
		return fmt.Errorf("%d connections, and this process may have %d files open: use fewer (CONNS), or raise the hard limit (ulimit -Hn)", connections, limit.Cur)
	}
	return nil
}
