package follow

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"syscall"

	"raftrig/loadgen"
	"raftrig/loadgen/sock"
	"raftrig/record"
)

// node is a member of the cluster.
type node struct {
	id    int
	links []*Link // for requests
	// Over teller it says who leads. That is the first of links, unless those carry
	// one request at a time.
	teller *Link

	// What it has said, while knows is set: who leads, 0 for nobody, and the term,
	// 0 where the protocol has none. Of what the nodes say the highest rank counts.
	knows  bool
	leader int
	term   uint64
	rank   uint64

	up      int   // connections for requests
	held    int   // requests that it has been sent
	asked   int   // Client.found when it was
	askAt   int64 // when it may be asked again
	barred  int64 // until when it is not taken for the leader
	cutAt   int64 // when to close what it leaves unanswered; 0 for never
	backoff int64
	told    bool // that it is down
	leaving bool

	// With several Raft groups: when it last lost one, and when it last answered a request.
	deposedAt, answeredAt int64

	reads   bool  // it is among Client.readers
	shunned int64 // until when it gets no reads, because it has rejected one

	// By loadgen.Kind: the requests that it holds, and when it last answered one or
	// began to hold any.
	pending    [2]int
	progressAt [2]int64
}

// elect decides where requests go, after a node's word came or went: of what the
// nodes say that can be reached the highest rank counts, at equal ranks a node's
// own word; and that node has to agree.
func (c *Client) elect() {
	if c.pinned != nil {
		c.electPinned()
		return
	}
	if c.groups != nil {
		for group := range c.groups.leaders {
			c.electGroup(group)
		}
		return
	}
	var best, leader *node
	var floor uint64 // a barred node still supersedes older leaders
	for _, n := range c.nodes {
		if n.knows && n.leader == n.id && c.at < n.barred {
			floor = max(floor, n.rank)
		}
	}
	for _, n := range c.nodes {
		if !n.knows || n.leader == 0 || c.at < n.barred || n.rank < floor {
			continue
		}
		stays := best != nil && best == c.target && best.leader == best.id
		if best == nil || n.rank > best.rank || n.rank == best.rank && n.leader == n.id && !stays {
			best = n
		}
	}
	if best != nil {
		if n := c.nodes[best.leader-1]; n.knows && n.leader == n.id && n.rank >= best.rank && !n.leaving && c.at >= n.barred {
			leader = n
		}
	}
	for _, n := range c.nodes {
		switch deposed := n.leaving || best != nil && best.leader != n.id; {
		case !deposed || n.stranded() == 0:
			n.cutAt = 0
		case n.cutAt == 0:
			n.cutAt = c.at + Grace
			c.wake(n.cutAt)
		}
	}
	old := c.target
	switch {
	case leader == nil && old != nil:
		c.target, c.lostAt, c.giveUp = nil, c.at, c.at+Grace
		c.w.Event(record.Event{Kind: record.Lost, Node: old.id})
		for _, n := range c.nodes {
			n.askAt = 0
		}
		c.askAll()
		c.wake(c.at + AskEvery)
	case leader != nil && (leader != old || leader.term != c.term):
		c.follow(leader)
	}
}

// follow makes n the node that requests go to.
func (c *Client) follow(n *node) {
	text := ""
	switch {
	case c.target != nil && c.target != n:
		text = fmt.Sprintf("after node %d, %d requests ended unknown", c.target.id, c.unknown)
	case c.target == nil && c.found > 0:
		text = fmt.Sprintf("for %.3f s none was known, %d requests ended unknown", float64(max(0, c.at-c.lostAt))/1e9, c.unknown)
	}
	c.w.Event(record.Event{Kind: record.Leads, Node: n.id, Term: n.term, Text: text})
	c.target, c.term, c.next = n, n.term, 0
	c.found++
	c.unknown, c.silent, c.watchAt = 0, 0, 0
	c.allUp()
	for _, l := range c.links {
		c.spare(l)
	}
	for i := range c.lines {
		if c.lines[i].first != none {
			c.stir(n.links[i])
		}
	}
}

// spare closes l if another node leads and l has no use any more.
func (c *Client) spare(l *Link) {
	if l != l.node.teller && !l.node.reads && c.target != nil && c.target != l.node && l.held == 0 && l.state != down && l.err == nil {
		c.close(l)
	}
}

// ahead makes one connection to the leader that is not there yet, and says
// whether there are more to be made now. One a call, so that a request that falls
// due waits for one connect at most.
func (c *Client) ahead() bool {
	for c.target != nil && c.next < c.conns && c.dialing < maxDialing {
		l := c.target.links[c.next]
		if c.next++; l.state == down {
			c.dial(l)
			return true
		}
	}
	return false
}

func (c *Client) dial(l *Link) {
	if l.Conn == nil {
		out := c.options.Request
		if !c.options.OneRequest {
			out += max(bufferOut/c.conns, 4<<10)
		}
		l.Conn = sock.NewConn(c.options.In, out)
		l.Tag = l.tag
	}
	l.state, l.deadline = dialing, c.w.Clock.Now()+Timeout
	c.dialing++
	c.wake(l.deadline)
	err := c.poller.Dial(l.Conn, l.Addr)
	if err == nil {
		err = c.protocol.Open(l)
	}
	if err != nil {
		c.fail(l, err)
		return
	}
	if l == l.node.teller {
		l.node.asked = c.found
	}
	if l == l.node.teller || !c.opened {
		c.protocol.Ask(l)
	}
}

// close l; what was sent over it has ended.
func (c *Client) close(l *Link) {
	if l.state == dialing {
		c.dialing--
	}
	if l.usable {
		l.usable = false
		l.node.up--
	}
	l.Conn.Close()
	l.state, l.deadline = down, 0
}

// fail has l closed because of err, once nothing else is under way.
func (c *Client) fail(l *Link, err error) {
	if l.err == nil {
		l.err = err
		c.failed = append(c.failed, l)
	}
}

// reap closes the connections that have failed.
func (c *Client) reap() {
	c.at = c.w.Clock.Now()
	for i := 0; i < len(c.failed); i++ {
		c.end(c.failed[i])
	}
	c.failed = c.failed[:0]
}

var errForgotten = errors.New("it left a request unanswered for 10 s")

var errNoConnection = errors.New("no connection within 2 s")

// end a connection that has failed, and what was sent over it.
func (c *Client) end(l *Link) {
	n, err, held := l.node, l.err, l.held
	refused := l.state == dialing && err != errNoConnection
	// What has not left in full has not been applied, unless the protocol says otherwise.
	_, partial := c.protocol.(interface{ ActsOnPartialRequests() })
	unsent := l.state == dialing || c.options.OneRequest && l.Pending() > 0 && !partial
	// Servers close what is idle. That ends nothing, and the next attempt tells
	// whether the node is there.
	wasIdle := l.state == up && held == 0 && l.deadline == 0 && (errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET))
	if err == io.EOF {
		err = errors.New("the node closed the connection")
	}
	c.close(l)
	l.err, l.said = nil, false
	if own(err) {
		c.w.Fail(fmt.Errorf("connection to node %d at %s: %w: use fewer (CONNS) or allow more (ulimit -n, net.ipv4.ip_local_port_range)", l.Node, l.Addr, err))
	}
	var why string
	if held > 0 {
		why = "the connection ended: " + err.Error()
	}
	for id := l.conn; l.held > 0; id += uint32(c.conns) {
		s := &c.slots[id]
		if int(s.place) != l.Node {
			continue
		}
		c.unsend(l, id)
		switch {
		case unsent:
			s.tries--
			c.wait(id)
		default:
			c.protocol.Lost(id)
			c.w.Explain(why)
			c.complete(id, loadgen.Completion{Outcome: loadgen.Unknown, At: c.at})
		}
	}
	switch {
	case l == n.teller:
		l.deadline = c.at + c.retryDelay(n)
		c.wake(l.deadline)
		if wasIdle {
			return
		}
		n.backoff = min(2*n.backoff, maxBackoff)
		n.knows, n.leaving = false, false
		if !n.told {
			n.told = true
			c.w.Event(record.Event{Kind: record.Down, Node: n.id, Text: fmt.Sprintf("%s: %v; %d requests lost with it", l.Addr, err, held)})
		}
	case !c.opened && c.target == n:
		c.w.Event(record.Event{Kind: record.Refused, Node: n.id,
			Text: fmt.Sprintf("connection %d of %d: %v: use fewer (CONNS) if the node limits them", l.conn+1, c.conns, err)})
	case refused:
		n.barred = c.at + BarTime
	}
	c.elect()
	c.allUp() // it may have waited for this reader
	if c.target != nil && l.conn != none {
		c.stir(c.target.links[l.conn]) // for those in its line
	}
}

// own says whether an error of a connect is this host's, not the node's.
func own(err error) bool {
	return slices.ContainsFunc([]error{syscall.EMFILE, syscall.ENFILE, syscall.EADDRNOTAVAIL, syscall.ENOBUFS, syscall.ENOMEM},
		func(e error) bool { return errors.Is(err, e) })
}

// wake the client at t, or before.
func (c *Client) wake(t int64) { c.timer = min(c.timer, t) }

// tick acts on the deadlines that have passed, and finds the next.
func (c *Client) tick() {
	if c.at >= c.lookAt {
		c.lookAt = c.at + LookEvery
		c.look()
	}
	c.timer = c.lookAt
	for _, l := range c.links {
		switch {
		case l.deadline == 0 || l.err != nil:
			continue
		case c.at < l.deadline:
		case l.state == down:
			c.dial(l)
		case l.state == dialing:
			c.fail(l, errNoConnection)
		case !l.said:
			c.fail(l, errors.New("connected, but did not report a leader within 2 s"))
		case l.node.held == 0:
			c.fail(l, errors.New("did not report a leader within 2 s"))
		default:
			l.deadline = c.at + Timeout // it holds requests: wait on
		}
		c.wake(l.deadline)
	}
	for _, n := range c.nodes {
		if c.at < n.barred {
			c.wake(n.barred)
		}
		switch {
		case n.cutAt == 0 || n.stranded() == 0:
			n.cutAt = 0
		case c.at < n.cutAt:
			c.wake(n.cutAt)
		default:
			c.cut(n, fmt.Sprintf("it left %d requests unanswered for 1 s after another node became the leader", n.held))
		}
	}
	if c.groups != nil {
		c.reroute()
	}
	if c.target != nil || c.groups != nil {
		return
	}
	c.elect() // a node may be barred no longer
	c.askAll()
	c.wake(c.at + AskEvery)
	if c.inLine > 0 && c.at >= c.giveUp {
		c.abandon()
	}
}

// look whether the leader answers.
func (c *Client) look() {
	if !c.opened {
		c.next = 0 // some may have been refused
	}
	c.looks = (c.looks + 1) % patienceLooks
	if c.options.Forgetful && c.sent[c.looks] > 0 {
		c.overdue()
	}
	n := c.target
	if n == nil || !n.stalled(c.at) {
		return
	}
	if c.silent++; c.silent == SilentLooks {
		c.w.Event(record.Event{Kind: record.Silent, Node: n.id, Text: fmt.Sprintf("%d requests wait", n.held)})
	}
}

// askAll asks every node that can be asked who leads.
func (c *Client) askAll() {
	if c.pinned != nil {
		return
	}
	for _, n := range c.nodes {
		l := n.teller
		if l.state != up || l.err != nil || l.deadline != 0 || c.at < n.askAt {
			continue
		}
		n.asked, n.askAt = c.found, c.at+AskEvery
		if c.protocol.Ask(l) {
			l.deadline = c.at + Timeout
			c.wake(l.deadline)
			c.stir(l)
		}
	}
}

// overdue ends the connections over which requests were sent that have waited for too
// long.
func (c *Client) overdue() {
	for id := range c.slots {
		if s := &c.slots[id]; s.looks == c.looks && s.place != idle && s.place != waiting {
			c.fail(c.nodes[s.place-1].links[c.conn(uint32(id))], errForgotten)
		}
	}
}

// cut off a node that has left requests unanswered since another leads.
func (c *Client) cut(n *node, why string) {
	n.cutAt, n.told = 0, true
	c.w.Event(record.Event{Kind: record.Cut, Node: n.id, Text: why})
	for _, l := range n.links {
		if l.held > 0 || n.reads && l == n.teller && l.state != down { // a reader has to answer again first
			c.fail(l, errors.New("cut off"))
		}
	}
}

// abandon what waits for a leader.
func (c *Client) abandon() {
	for i := range c.lines {
		for id := c.lines[i].first; id != none; id = c.slots[id].next {
			c.w.Explain("no leader was known")
			c.complete(id, loadgen.Completion{Outcome: loadgen.Failed, At: c.at})
		}
		c.lines[i] = line{none, none}
	}
	c.inLine = 0
}
