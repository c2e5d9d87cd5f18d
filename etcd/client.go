package etcd

import (
	"fmt"
	"io"
	"slices"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc/codes"

	"raftrig/loadgen"
	"raftrig/loadgen/follow"
	"raftrig/loadgen/h2"
	"raftrig/record"
)

// protocol sends one lane's requests; see the package for how they end.
type protocol struct {
	follow.Basic
	w        loadgen.Wiring
	access   *access
	slots    []slot
	conns    []*conn // the first to each node, over which it is asked who leads
	value    []byte
	term     uint64     // the highest that any node has told
	budget   *budget    // may be nil
	revision uint64     // the highest that an answer has told
	writes   uint64     // outstanding
	doubtful uint64     // writes with an unknown outcome since the last acknowledged one
	texts    []string   // by node: the last error that Event was told of
	kube     *apiServer // nil for plain puts and reads
}

// slot is a request under way.
type slot struct {
	stream h2.Stream
	reads  bool
	token  *token
	done   loadgen.Completion
}

// conn is what a connection has, for as long as it lives.
type conn struct {
	*h2.Conn
	protocol *protocol
	link     *follow.Link
	msg      []byte // of the last request
	rest     []byte // of it, for want of room
	sending  *h2.Stream

	question h2.Stream // who leads, and before that the login
	method   string    // of the question that is under way
	member   member    // the last answer
	token    *token    // of that question

	empty [h2.PrefixLen]byte // the status request

	watches watchStream
}

// hasLeader has a server refuse what it could not have decided.
var hasLeader = hpack.HeaderField{Name: "hasleader", Value: "true"}

func newProtocol(w loadgen.Wiring, a *access, b *budget) *protocol {
	p := &protocol{
		w: w, access: a, slots: make([]slot, w.Slots), conns: make([]*conn, len(a.addrs)), value: make([]byte, w.Size),
		budget: b, texts: make([]string, len(a.addrs)),
	}
	loadgen.FillValue(p.value)
	return p
}

// requestMax bounds a request on the wire, beside its value: the first has its headers
// in full.
const requestMax = 2 << 10

// Open implements follow.Protocol.
func (p *protocol) Open(l *follow.Link) error {
	c := &conn{protocol: p, link: l}
	if last, again := l.Own.(*conn); again {
		c.msg = last.msg
	}
	l.Own = c
	if first := &p.conns[l.Node-1]; *first == nil || (*first).link == l {
		*first = c
	}
	if config := p.access.config(l.Node); config != nil {
		l.Secure(config)
	}
	var err error
	c.Conn, err = h2.New(l.Conn, l.Addr.String(), p.w.Slots/max(p.w.Conns, 1)+2, c)
	return err
}

// Ask implements follow.Protocol.
func (p *protocol) Ask(l *follow.Link) bool {
	c := l.Own.(*conn)
	if c.method != "" {
		return true // it is being asked
	}
	method, msg := statusMethod, begin(c.empty[:])
	c.Metadata = nil
	if c.token = p.access.current(); c.token != nil {
		c.Metadata = c.token.headers[1:] // it may be asked because it has no leader
	} else if c.member.learner {
		return false // it takes no login
	} else {
		method, msg = loginMethod, p.access.appendRequest(msg)
	}
	h2.Seal(msg)
	if c.Room(nil) < len(msg) || l.Room() < requestMax || c.Conn.Open(&c.question, method) != nil {
		return false
	}
	c.method = method
	c.Send(&c.question, msg, true)
	return true
}

// Send implements follow.Protocol. It is false while the connection's flow-control
// window or its buffer is full.
func (p *protocol) Send(l *follow.Link, id uint32, op loadgen.Operation) bool {
	c, s := l.Own.(*conn), &p.slots[id]
	if !c.flush() || c.Draining || c.Room(nil) <= 0 || l.Room() < requestMax {
		return false
	}
	if s.token = p.access.current(); s.token == nil {
		// Another lane may have met the expiry. An answer wakes this one.
		if p.Ask(l) {
			_ = l.Flush() // follow sees what is wrong with it
		}
		return false
	}
	if op.Kind != loadgen.Read && !p.affords() {
		return false
	}
	method, stream := "", &s.stream
	if p.kube != nil {
		c.msg, method, stream = p.kube.request(begin(c.msg), id)
	} else {
		c.msg, method = p.request(begin(c.msg), op)
	}
	h2.Seal(c.msg)
	stream.Call, s.reads, s.done = id, op.Kind == loadgen.Read, loadgen.Completion{}
	c.Metadata = s.token.headers
	if c.Conn.Open(stream, method) != nil {
		return false
	}
	c.rest, c.sending = c.Conn.Send(stream, c.msg, true), stream
	if !s.reads {
		p.writes++
	}
	return true
}

// request appends a plain put or read to b.
func (p *protocol) request(b []byte, op loadgen.Operation) (msg []byte, method string) {
	if p.w.Workload == "" {
		b = appendKey(b, op.Key)
	} else { // its preload
		b = appendField(b, 1, appendPod(nil, op.Key))
	}
	switch {
	case op.Kind != loadgen.Read:
		return appendField(b, 2, p.w.Value(p.value, op.Number)), putMethod
	case p.w.Consistency == loadgen.Local:
		b = append(b, 7<<3, 1) // serializable
	}
	return b, rangeMethod
}

// affords reports whether another write stays within the budget, and ends the run when
// that is nearly used up. All lanes are taken to have as many writes outstanding as this one.
// A write that has timed out may still be in the log, and counts until a later one is applied.
func (p *protocol) affords() bool {
	if p.budget == nil || p.budget.cost == 0 {
		return true
	}
	next := max(p.revision, p.budget.begin) + (p.writes+p.doubtful+1)*uint64(max(p.w.Lanes, 1))
	if next > p.budget.stop.Load() {
		p.w.Fail(errQuota)
	}
	return next <= p.budget.hard.Load()
}

// Lost implements follow.Protocol.
func (p *protocol) Lost(id uint32) {
	if p.ended(id) {
		p.doubtful++
	}
}

// ended counts request id as no longer outstanding, and reports whether it is a write.
func (p *protocol) ended(id uint32) (write bool) {
	if p.kube != nil {
		p.kube.ended(id)
	}
	if write = !p.slots[id].reads; write {
		p.writes--
	}
	return write
}

// Flush implements follow.Protocol.
func (p *protocol) Flush(l *follow.Link) bool { return l.Own.(*conn).flush() }

func (c *conn) flush() (all bool) {
	if len(c.rest) > 0 {
		c.rest = c.Conn.Send(c.sending, c.rest, true)
	}
	return len(c.rest) == 0
}

// Read implements follow.Protocol.
func (p *protocol) Read(l *follow.Link, in []byte) (used int, err error) {
	c := l.Own.(*conn)
	if used, err = c.Receive(in); err != nil {
		_ = l.Flush() // tells the node why
		return used, err
	}
	if c.Draining {
		if l.Idle() {
			return used, io.EOF
		}
		l.Leaves()
	}
	return used, nil
}

// Message implements h2.Handler.
func (c *conn) Message(s *h2.Stream, b []byte) error {
	if s == &c.question {
		if c.method == statusMethod {
			c.member = member{version: c.member.version}
			return c.member.decode(b)
		}
		_, err := c.protocol.access.accept(b)
		return err
	}
	if s == &c.watches.Stream {
		return c.protocol.kube.watched(c, b)
	}
	h, err := c.protocol.answer(s.Call, b)
	if err != nil {
		return err
	}
	c.protocol.revision = max(c.protocol.revision, h.revision)
	if p := c.protocol; h.term > p.term {
		p.term = h.term
		p.askAll()
	}
	return nil
}

// answer takes the response to request id.
func (p *protocol) answer(id uint32, b []byte) (header, error) {
	if p.kube != nil {
		return p.kube.answer(id, b)
	}
	h, value, err := decodeAnswer(b)
	if done := &p.slots[id].done; p.slots[id].reads {
		done.Value = value
	} else if h.revision > 0 {
		done.Order = h.revision - 1 // an empty store has revision 1
	}
	return h, err
}

// askAll asks every node who leads, for a request has told of a new term.
func (p *protocol) askAll() {
	for _, c := range p.conns {
		if c != nil && c.link.Connected() && p.Ask(c.link) {
			_ = c.link.Flush() // follow sees what is wrong with it
		}
	}
}

// End implements h2.Handler.
func (c *conn) End(s *h2.Stream, how h2.Status) error {
	if s == c.sending {
		c.rest, c.sending = nil, nil
	}
	l, p := c.link, c.protocol
	if s == &c.question {
		return c.told(how)
	}
	if s == &c.watches.Stream {
		p.kube.watchEnded(c, how)
		return nil
	}
	id := s.Call
	if !l.Holds(id) {
		return l.Stray(fmt.Errorf("an answer to request %d, which is not outstanding", id))
	}
	write := p.ended(id)
	if p.kube != nil && p.kube.continues(id, how) {
		l.Continue(id)
		return nil
	}
	done := &p.slots[id].done
	if how.Code == codes.OK && how.Reset == http2.ErrCodeNo {
		if write {
			p.doubtful = 0
		}
		l.Done(id, *done)
		return nil
	}
	if p.access.user != "" && expired(how.Code, how.Text) {
		p.access.reject(p.slots[id].token)
		l.Retry(id) // Send logs in first
		return nil
	}
	if how.Text == noSpace && p.budget != nil {
		p.w.Fail(errNoSpace)
	}
	if how.Text != p.texts[l.Node-1] {
		p.texts[l.Node-1] = how.Text
		p.w.Event(record.Event{Kind: record.Refused, Node: l.Node, Text: how.Error()})
	}
	outcome, again := judge(how)
	if again {
		l.Again(id)
		return nil
	}
	if !write {
		outcome = loadgen.Failed // it has changed nothing
	} else if outcome == loadgen.Unknown {
		p.doubtful++
	}
	text := how.Text
	if text == "" {
		text = how.Error()
	}
	l.Unserved(id, outcome, text)
	return nil
}

// judge an error by the table of the package. again: the next leader may take it.
func judge(how h2.Status) (outcome loadgen.Outcome, again bool) {
	switch {
	case how.Reset == http2.ErrCodeRefusedStream,
		how.Code == codes.Unauthenticated,
		how.Code == codes.Unavailable && how.Text == "etcdserver: no leader",
		how.Code == codes.Unknown && how.Text == "raft proposal dropped":
		return loadgen.Failed, true
	case how.Reset != http2.ErrCodeNo:
		return loadgen.Unknown, false
	case how.Text == "etcdserver: too many requests",
		slices.Contains([]codes.Code{codes.InvalidArgument, codes.FailedPrecondition, codes.PermissionDenied, codes.Unimplemented}, how.Code):
		return loadgen.Failed, false
	}
	return loadgen.Unknown, false
}

// told acts on the answer to the question.
func (c *conn) told(how h2.Status) error {
	l, p, method := c.link, c.protocol, c.method
	c.method = ""
	switch {
	case how.Code == codes.OK && method == loginMethod:
		p.Ask(l)
		return nil
	case how.Code == codes.OK:
		leader := 0
		for _, other := range p.conns {
			if other != nil && c.member.leader != 0 && other.member.member == c.member.leader {
				leader = other.link.Node
			}
		}
		p.term = max(p.term, c.member.term)
		return l.Leads(leader, c.member.term)
	case method == statusMethod && p.access.user != "" && expired(how.Code, how.Text):
		p.access.reject(c.token)
		if p.Ask(l) {
			return nil
		}
	case method == loginMethod && (how.Code == codes.InvalidArgument || how.Code == codes.FailedPrecondition):
		p.w.Fail(fmt.Errorf("node %d refuses the login of %q: %s", l.Node, p.access.user, how.Text))
	}
	return how
}
