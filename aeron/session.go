package aeron

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/loadgen"
	"raftrig/record"
)

// Times of a session, in nanoseconds.
const (
	// attemptTimeout is how long a node may take to answer a request for a
	// session, before another is asked.
	attemptTimeout = 1_000_000_000
	// joinTimeout is how long a lane's further sessions may take. The first has shown that the
	// cluster is up, and a cold JVM with many sessions takes seconds to reply.
	joinTimeout = 30_000_000_000
	// leaderAlone is how long a further session asks only the leader that the first has found.
	leaderAlone = 5_000_000_000
	// attemptGap keeps nodes that send us to and fro from being flooded.
	attemptGap = 50_000_000
	// lostAfter is how long the leader may stay out of reach before the session
	// counts as lost; it is longer where the leader's heartbeat timeout, of
	// which the cluster tells, says that an election takes longer.
	lostAfter = 5_000_000_000
	// silentAfter is how long requests may go without any reply before the
	// session counts as lost. It is the cluster's session timeout: a leader that
	// hung for longer has ended the session, and one that knows nothing of it,
	// because the cluster was started anew, says nothing.
	silentAfter = 10_000_000_000
	// keepAliveAfter is how long a session may send nothing.
	keepAliveAfter = 1_000_000_000
	// checkEvery is how often the media driver is checked for its life.
	checkEvery = 100_000_000
	// maxAttempts is how many requests for a session are remembered.
	maxAttempts = 32
	// termRolls bounds how often a claim is tried again at once.
	termRolls = 3
	// tickOpen and tickConnecting are how often the state is looked at.
	tickOpen       = 5_000_000
	tickConnecting = 1_000_000
)

// Streams of a cluster.
const (
	ingressStream = 101
	egressStream  = 102
)

// What a claim returns instead of a position; the values are Aeron's.
const (
	notConnected  = -1
	backPressured = -2
	adminAction   = -3 // the log's term is full: try again at once
	pubClosed     = -4
	maxPosition   = -5
)

// link is what a session needs of a media driver. Its methods do not wait.
type link interface {
	// onFragment sets what poll hands fragments to; whole says that one is a
	// message, not a part of it.
	onFragment(f func(b []byte, whole bool))
	// poll hands over up to limit fragments and returns how many.
	poll(limit int) int
	// responseChannel is where the cluster shall send to; "" while the driver
	// has not opened it.
	responseChannel() (string, error)
	// dial adds a publication to a node's ingress.
	dial(endpoint string) (ingress, error)
	// correlation is a number that no other client of the driver has.
	correlation() int64
	// check says whether the driver is alive.
	check() error
	close() error
}

// ingress is a publication to a node.
type ingress interface {
	// connected says whether the node receives it. An error is the driver's,
	// and final.
	connected() (bool, error)
	// claim n bytes of the log, which it returns, to be written and then
	// committed before anything else; nil and the reason when there are none.
	claim(n int) ([]byte, int64)
	commit()
	close()
}

type state uint8

const (
	stateConnecting state = iota // asking for a session
	stateOpen
	stateEnded // closed, or failed
)

// node is a member of the cluster; its number there is its index.
type node struct {
	endpoint string
	pub      ingress // nil when there is none
	up       bool    // it received what is sent to it, at the last look
	asked    bool    // for a session, since connecting began
}

func (n *node) hangUp() {
	if n.pub != nil {
		n.pub.close()
		n.pub, n.up = nil, false
	}
}

// session is a client's session with an Aeron cluster: it finds the leader,
// follows it to another node, and is made anew when it is lost. It is driven by
// tick, claim and poll, all on the lane's thread, and never waits.
//
// A request that has been committed is in the log of the driver here, no more.
// A leader drops what was sent in an older term without a word, so a new leader
// ends all outstanding requests as unknown.
type session struct {
	link   link
	client *client
	number int // among the client's
	nodes  []node
	limit  time.Duration // for opening it the first time

	state   state
	ready   bool    // open, and the leader receives
	pub     ingress // to the leader, while open
	id      int64   // of the session, while open
	term    int64
	leader  int    // index in nodes
	broken  string // why the publication cannot be used any more
	now     int64  // of the last tick that did something
	next    int64  // when the next is due
	checked int64

	// While connecting.
	channel  string  // for the replies; "" until the driver has opened it
	attempts []int64 // correlation ids of the last requests for a session
	tries    int     // of them, since connecting began
	turn     int     // the node to ask next, or one after it
	last     int     // the node asked last
	wait     int64   // when to ask again
	alone    int64   // until when only the leader is dialed, and asked once
	deadline int64   // of the first session, limit after the start; 0 afterwards

	// While open.
	active   bool  // sent something since the last keep-alive was due
	keep     int64 // when a keep-alive is due
	downFrom int64 // since when the leader is out of reach; 0 when it is not
	patience int64 // how long it may be
	waiting  int   // outstanding requests
	asked    int64 // about when the first of them was sent
	heard    int64 // when the last reply came
}

// join asks for one more session, over l.
func (c *client) join(l link) {
	now := c.w.Clock.Now()
	s := &session{link: l, client: c, number: len(c.sessions), id: -1, limit: c.limit, checked: now, now: now, next: now}
	if s.number > 0 {
		s.leader, s.limit = c.sessions[0].leader, max(c.limit, joinTimeout)
		s.turn, s.alone = s.leader, now+leaderAlone
	}
	s.deadline = now + int64(s.limit)
	for _, e := range c.endpoints {
		s.nodes = append(s.nodes, node{endpoint: e})
	}
	c.sessions = append(c.sessions, s)
	l.onFragment(s.fragment)
}

// claim room for a request of n bytes; nil is "not now". It has to be committed.
func (s *session) claim(n int) []byte {
	if !s.ready {
		return nil
	}
	b := s.take(messageHeaderLen + n)
	if b == nil {
		return nil
	}
	putMessageHeader(b, s.term, s.id)
	if s.waiting == 0 {
		s.asked = s.now // near enough, and the clock need not be read
	}
	s.waiting++
	s.active = true
	return b[messageHeaderLen:]
}

// take claims n bytes of the publication to the leader.
func (s *session) take(n int) []byte {
	for range termRolls {
		b, code := s.pub.claim(n)
		switch {
		case b != nil:
			return b
		case code == adminAction:
			continue
		case code == notConnected:
			s.ready, s.next = false, 0
		case code != backPressured:
			s.broken, s.ready, s.next = fmt.Sprintf("the publication to the leader ended (%d)", code), false, 0
		}
		return nil
	}
	return nil
}

// tick looks at the state, when it is time to.
func (s *session) tick(now int64) {
	if now < s.next || s.state == stateEnded {
		return
	}
	s.now = now
	if now >= s.checked+checkEvery {
		s.checked = now
		if err := s.link.check(); err != nil {
			s.fail(err)
			return
		}
	}
	switch s.state {
	case stateConnecting:
		s.next = now + tickConnecting
		s.ask(now)
	case stateOpen:
		s.next = now + tickOpen
		s.watch(now)
	}
}

// connect begins to ask for a session.
func (s *session) connect(now int64) {
	if s.broken != "" {
		s.nodes[s.leader].hangUp()
	}
	s.state, s.ready, s.broken, s.id, s.pub = stateConnecting, false, "", -1, nil
	s.tries, s.wait, s.alone, s.next = 0, 0, 0, now
	s.attempts = s.attempts[:0] // a new leader repeats the event that opened the lost session
	for i := range s.nodes {
		s.nodes[i].asked = false
	}
}

// look whether the node receives, after dialing it where that was not done. An error
// ends the session.
func (s *session) look(n *node) (err error) {
	if n.pub == nil {
		n.pub, err = s.link.dial(n.endpoint)
	}
	if err == nil {
		n.up, err = n.pub.connected()
	}
	if err != nil {
		s.fail(fmt.Errorf("ingress at %s: %w", n.endpoint, err))
	}
	return err
}

// ask the next node for a session, if it is time to.
func (s *session) ask(now int64) {
	if s.channel == "" {
		var err error
		if s.channel, err = s.link.responseChannel(); err != nil {
			s.fail(fmt.Errorf("the replies' channel: %w", err))
		} else if s.channel == "" && now >= s.deadline {
			s.fail(fmt.Errorf("the media driver has not opened the replies' channel within %v", s.limit))
		}
		return
	}
	for i := range s.nodes {
		if (i == s.leader || now >= s.alone) && s.look(&s.nodes[i]) != nil {
			return
		}
	}
	if s.deadline != 0 && now >= s.deadline {
		s.fail(fmt.Errorf("no session within %v: %s", s.limit, s.why()))
		return
	}
	if now < s.wait {
		return
	}
	at := s.candidate()
	if at < 0 {
		return
	}
	n := &s.nodes[at]
	b, code := n.pub.claim(connectLen(s.channel))
	if b == nil {
		if code != adminAction {
			s.turn = at + 1
		}
		return
	}
	id := s.link.correlation()
	putConnect(b, id, egressStream, s.channel)
	n.pub.commit()
	n.asked = true
	s.attempts = append(s.attempts[max(0, len(s.attempts)+1-maxAttempts):], id)
	s.tries++
	// Longer after each round: a leader that many ask at once takes its time.
	s.last, s.turn, s.wait = at, at+1, max(s.alone, now+attemptTimeout*int64(1+(s.tries-1)/len(s.nodes)))
}

// candidate is the node whose turn it is, else the next that is there; -1 for none.
func (s *session) candidate() int {
	for i := range s.nodes {
		if at := (s.turn + i) % len(s.nodes); s.nodes[at].up {
			return at
		}
	}
	return -1
}

// why says how far each node got.
func (s *session) why() string {
	var parts []string
	for i := range s.nodes {
		n := &s.nodes[i]
		what := "does not receive"
		if n.asked {
			what = "gave no session"
		} else if n.up {
			what = "was not asked"
		}
		parts = append(parts, fmt.Sprintf("node %d at %s %s", i+1, n.endpoint, what))
	}
	return strings.Join(parts, ", ")
}

// watch an open session.
func (s *session) watch(now int64) {
	leader := &s.nodes[s.leader]
	if s.look(leader) != nil {
		return
	}
	s.ready = leader.up && s.broken == ""
	switch {
	case leader.up:
		s.downFrom = 0
	case s.downFrom == 0:
		s.downFrom = now
	}
	switch {
	case s.broken != "":
		s.lose(now, s.broken)
	case s.downFrom != 0 && now-s.downFrom >= s.patience:
		s.lose(now, fmt.Sprintf("node %d has been out of reach for %.1f s", s.leader+1, float64(now-s.downFrom)/1e9))
	case s.waiting > 0 && now-max(s.asked, s.heard) >= max(silentAfter, s.patience):
		s.lose(now, fmt.Sprintf("no reply for %.1f s", float64(now-max(s.asked, s.heard))/1e9))
	case !s.ready:
		s.next = now + tickConnecting
	case now >= s.keep:
		if s.active || s.short(templateKeepAlive, s.term, s.id) {
			s.active, s.keep = false, now+keepAliveAfter
		}
	}
}

// short sends a message without a payload to the leader.
func (s *session) short(template uint16, term, id int64) bool {
	b := s.take(shortLen)
	if b == nil {
		return false
	}
	putShort(b, template, term, id)
	s.pub.commit()
	return true
}

// lose the session, and ask for another.
func (s *session) lose(now int64, why string) {
	s.event(record.Event{Kind: record.Lost, Node: s.leader + 1, Text: fmt.Sprintf("session %d lost: %s; %d requests ended unknown", s.id, why, s.abandon())})
	s.connect(now)
}

// abandon ends all outstanding requests as unknown and returns how many.
func (s *session) abandon() (n int) {
	c, now := s.client, s.client.w.Clock.Now()
	for id := s.number; id < len(c.slots); id += len(c.sessions) {
		if c.slots[id].outstanding {
			c.w.Explain("the session ended or its leader changed")
			c.complete(uint32(id), loadgen.Unknown, now)
			n++
		}
	}
	s.waiting = 0
	return n
}

// event notes what happened. Of the leader the first session speaks for all.
func (s *session) event(e record.Event) {
	if s.number == 0 || e.Kind == record.Refused {
		s.client.w.Event(e)
	}
}

// fail ends the run. What is outstanding ends with Close.
func (s *session) fail(err error) {
	s.state, s.ready = stateEnded, false
	s.client.w.Fail(err)
}

// fragment takes what the cluster has sent. What is no message of a session, or
// one of a kind not known here, is left alone: the port may have been another's.
func (s *session) fragment(b []byte, whole bool) {
	h, err := decodeHeader(b)
	if err != nil || s.state == stateEnded {
		return
	}
	switch h.template {
	case templateMessage:
		switch m := h.message(); {
		case m.session != s.id || s.state != stateOpen:
		case !whole:
			s.fail(errors.New("a reply was fragmented: the leader's driver sends smaller datagrams than -mtu says"))
		default:
			at, err := s.client.reply(m.payload)
			if err != nil {
				s.fail(err)
			} else if at != 0 {
				s.waiting--
				s.heard = at
			}
		}
	case templateEvent:
		if e, err := h.event(); err == nil {
			s.told(e)
		}
	case templateNewLeader:
		s.follow(h.newLeader())
	case templateChallenge:
		if s.requested(h.challenge()) {
			s.fail(fmt.Errorf("node %d asks for credentials, which this client has none of: run the cluster without an authenticator", s.last+1))
		}
	}
}

// requested says whether id is of a request for the session that is wanted.
func (s *session) requested(id int64) bool {
	return s.state == stateConnecting && slices.Contains(s.attempts, id)
}

// told acts on a SessionEvent.
func (s *session) told(e event) {
	switch {
	case e.code == eventOK && s.requested(e.correlation):
		now := s.client.w.Clock.Now()
		s.state, s.id, s.deadline = stateOpen, e.session, 0
		s.patience = max(lostAfter, 2*e.heartbeatTimeout)
		s.active, s.keep, s.heard = true, now, now
		s.lead(now, e.leader, e.term, fmt.Sprintf("session %d", e.session))
	case e.code == eventOK && s.state == stateOpen && e.session != s.id:
		// Of a request that was given up when another node was asked. The
		// cluster has room for a few sessions only.
		s.short(templateClose, e.term, e.session)
	case e.code == eventClosed && s.state == stateOpen && e.session == s.id:
		s.turn = s.leader // it is there
		s.lose(s.client.w.Clock.Now(), fmt.Sprintf("the cluster closed it: %.200q", e.detail))
	case e.code == eventRedirect && s.requested(e.correlation):
		s.redirected(e)
	case (e.code == eventError || e.code == eventRejected) && s.requested(e.correlation):
		what := map[eventCode]string{eventError: "error", eventRejected: "authentication rejected"}
		why := fmt.Sprintf("refused a session (%s): %.200q", what[e.code], e.detail)
		if s.deadline != 0 {
			s.fail(fmt.Errorf("node %d %s; a client that was killed keeps its session for 10 s", s.last+1, why))
			return
		}
		s.event(record.Event{Kind: record.Refused, Node: s.last + 1, Text: why})
	}
}

// lead makes a member the one that requests go to.
func (s *session) lead(now int64, member int32, term int64, text string) {
	if member < 0 || int(member) >= len(s.nodes) {
		s.fail(fmt.Errorf("node %d leads, of %d that -hosts names: name all of them", member+1, len(s.nodes)))
		return
	}
	s.event(record.Event{Kind: record.Leads, Node: int(member) + 1, Term: uint64(term + 1), Text: text})
	for i := range s.nodes {
		if i != int(member) {
			s.nodes[i].hangUp()
		}
	}
	leader := &s.nodes[member]
	if s.look(leader) != nil {
		return
	}
	s.leader, s.term, s.pub, s.ready = int(member), term, leader.pub, leader.up
	s.broken, s.downFrom, s.next = "", 0, now
}

// redirected to another node. One that knows no leader names none.
func (s *session) redirected(e event) {
	now := s.client.w.Clock.Now()
	s.next, s.alone = now, 0
	s.wait = now + attemptGap
	if e.leader >= 0 && int(e.leader) < len(s.nodes) && int(e.leader) != s.last {
		s.turn = int(e.leader)
		if s.tries <= len(s.nodes) {
			s.wait = now
		}
	}
}

// follow the session to a new leader.
func (s *session) follow(l newLeader) {
	if s.state != stateOpen || l.session != s.id || l.term <= s.term {
		return
	}
	now := s.client.w.Clock.Now()
	s.lead(now, l.leader, l.term, fmt.Sprintf("%.2f s after the last reply, %d requests ended unknown", float64(now-s.heard)/1e9, s.abandon()))
}

// close ends the session and lets go of the driver.
func (s *session) close() error {
	if s.state == stateOpen {
		s.short(templateClose, s.term, s.id)
	}
	s.state, s.ready = stateEnded, false
	s.abandon()
	for i := range s.nodes {
		s.nodes[i].hangUp()
	}
	return s.link.close()
}
