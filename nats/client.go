package nats

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/text/about"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
	"raftrig/record"
)

const (
	// stream that runs write to, and the subject of its messages.
	stream  = "RAFTRIG"
	subject = "raftrig"
	// advisory announces each new leader of the stream.
	advisory   = advisories + stream
	advisories = "$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED."

	// Subscriptions of a connection: the acknowledgements, the answers to who leads, and
	// the news that somebody does.
	subAcks   = '1'
	subLeader = '2'
	subNews   = '3'

	// maxPublish bounds a publish on the wire, without its payload.
	maxPublish = 128
	// uses of a slot are told apart by so many numbers.
	uses = 1000
)

// protocol sends one lane's publishes. Package follow says where they go. How one ends:
//   - acknowledged: OK, and its place in the stream is that in the order of all writes.
//   - nobody has subscribed to the subject, for the stream has no leader: sent again.
//   - refused by the leader: Failed.
//   - an error of the servers: Unknown.
//   - no answer, as where a quorum or the leadership is lost: Unknown, after 10 s or
//     when another leads.
type protocol struct {
	follow.Basic
	w       loadgen.Wiring
	access  *access
	servers []string // their names, by node
	used    []uint32 // how often each slot was; with one stream, modulo uses
	value   []byte   // with room for the end of its line
	head    []byte   // of the publish that is being encoded
	frame   frame
	highest uint64 // sequence that has been acknowledged
	refusal string // the last that Event was told of
	relief  *relief
}

// session is what belongs to one connection.
type session struct {
	prefix  int    // length of a reply's subject before the slot's number
	publish []byte // how a publish begins, up to the slot's number
	ask     []byte // who leads
	hello   []byte // the subscriptions, until they have been written behind CONNECT
	// Who leads, and since when, in ns of its own clock: the last that was heard.
	leader int
	since  uint64
	// staleAt is when answers began to name only an earlier leader; 0 if they do not.
	staleAt int64
	undated bool // the server is too old to report since when a node leads
}

// datedLevel is the JetStream API level of NATS 2.12, which added leader_since.
const datedLevel = 2

// hear takes an answer to who leads. After a partition heals, a deposed leader answers
// too, so an earlier leader is ignored. It is accepted once no other has answered for
// follow.Grace, because its clock may be behind.
func (s *session) hear(leader int, since uint64, now int64) {
	if since < s.since {
		if s.staleAt == 0 {
			s.staleAt = now
		}
		if now-s.staleAt < follow.Grace {
			return
		}
	}
	s.leader, s.since, s.staleAt = leader, since, 0
}

func newProtocol(w loadgen.Wiring, a *access, r *relief, nodes int) *protocol {
	p := &protocol{
		w: w, access: a, relief: r, servers: make([]string, nodes), used: make([]uint32, w.Slots),
		value: make([]byte, w.Size+2), head: make([]byte, 0, maxPublish),
	}
	loadgen.FillValue(p.value[:w.Size])
	return p
}

// unique returns a random word for a subject or a name.
func unique() string { return strconv.FormatUint(1<<35+rand.Uint64N(1<<35), 36) }

// Open implements follow.Protocol.
func (p *protocol) Open(l *follow.Link) error {
	in := p.access.inbox()
	l.Own = &session{
		prefix:  len(in) + 1,
		publish: fmt.Appendf(nil, "PUB %s %s.", subject, in),
		// Nobody answers when there is no leader, but the server does.
		ask:   fmt.Appendf(nil, "PUB $JS.API.STREAM.INFO.%s %s 0\r\n\r\nPING\r\n", stream, in),
		hello: subscriptions(in, in, advisory),
	}
	p.logIn(l)
	return nil
}

// subscriptions are those of a connection whose acknowledgements come to inbox.
func subscriptions(inbox, leaders, news string) []byte {
	return fmt.Appendf(nil, "SUB %s.*.* %c\r\nSUB %s %c\r\nSUB %s %c\r\n", inbox, subAcks, leaders, subLeader, news, subNews)
}

func (p *protocol) logIn(l *follow.Link) {
	if config := p.access.config(l.Addr); config != nil && p.access.tlsFirst.Load() {
		l.Secure(config)
	} else if config != nil {
		l.SecureAfterGreeting(config)
	}
	if p.access.login.key == nil { // a key must wait for the greeting's nonce
		p.connect(l, "")
	}
}

func (p *protocol) connect(l *follow.Link, nonce string) {
	s := l.Own.(*session)
	l.Write(append(p.access.login.connect(nonce), s.hello...))
	s.hello = nil
}

// Ask implements follow.Protocol.
func (p *protocol) Ask(l *follow.Link) bool {
	s := l.Own.(*session)
	if s.hello != nil {
		s.hello = append(s.hello, s.ask...)
		return true
	}
	return l.Write(s.ask)
}

// Send implements follow.Protocol.
func (p *protocol) Send(l *follow.Link, id uint32, op loadgen.Operation) bool {
	use := (p.used[id] + 1) % uses
	return p.publish(l, append(p.head[:0], l.Own.(*session).publish...), id, use, op)
}

// publish completes a head that ends before the slot's number, and writes it with its payload.
func (p *protocol) publish(l *follow.Link, head []byte, id, use uint32, op loadgen.Operation) bool {
	b := strconv.AppendUint(head, uint64(id), 10)
	b = strconv.AppendUint(append(b, '.'), uint64(use), 10)
	size := p.w.SizeOf(op.Number)
	b = append(strconv.AppendInt(append(b, ' '), int64(size), 10), "\r\n"...)
	if l.Room() < len(b)+size+2 || l.Own.(*session).hello != nil {
		return false
	}
	l.Write(b)
	l.Write(append(p.w.Value(p.value, op.Number), "\r\n"...))
	p.used[id] = use
	return true
}

// Read implements follow.Protocol.
func (p *protocol) Read(l *follow.Link, in []byte) (used int, err error) {
	defer p.endOnShortage()
	return p.read(l, in, p.take)
}

// read calls take for each whole frame.
func (p *protocol) read(l *follow.Link, in []byte, take func(*follow.Link, *frame) error) (used int, err error) {
	for used < len(in) {
		n, err := p.frame.decode(in[used:], maxLine)
		if err == nil && n > 0 {
			err = take(l, &p.frame)
		}
		if used += n; err != nil || n == 0 {
			return used, err
		}
	}
	return used, nil
}

func (p *protocol) endOnShortage() {
	if err := p.relief.shortage.Load(); err != nil {
		p.w.Fail(*err)
	}
}

// take what a server has said.
func (p *protocol) take(l *follow.Link, f *frame) error {
	s := l.Own.(*session)
	switch f.sub {
	case subAcks:
		return p.acknowledged(l, f)
	case subLeader:
		var says streamInfo
		if err := json.Unmarshal(f.payload, &says); err != nil || says.Error != nil {
			return nil // it may not know the stream yet
		}
		switch i := slices.Index(p.servers, says.Cluster.Leader); {
		case says.Cluster.Leader == "" && len(p.servers) == 1 && says.Config.Replicas == 1: // no cluster
			s.leader, s.since = 1, 1
		case i < 0 || says.Cluster.Leader == "":
			s.leader, s.since = 0, 0
		case !says.Cluster.Since.IsZero():
			s.hear(i+1, uint64(says.Cluster.Since.UnixNano()), p.w.Clock.Now())
		case says.Config.Replicas == 1 || s.undated:
			s.leader, s.since = i+1, 1
		default: // elected, but not serving yet
			s.leader, s.since = 0, 0
		}
		return l.LeadsSince(s.leader, s.since)
	case subNews:
		l.Write(s.ask)
		return nil
	}
	switch string(f.verb) {
	case "PING":
		l.Write([]byte("PONG\r\n"))
	case "PONG":
		return l.LeadsSince(s.leader, s.since)
	case "INFO":
		var says greeting
		if err := json.Unmarshal(f.args, &says); err != nil || !says.JetStream {
			return fmt.Errorf("it is not a JetStream server: INFO %.60q", f.args)
		}
		s.undated = says.Level < datedLevel
		if s.hello != nil {
			p.connect(l, says.Nonce)
		}
		if p.servers[l.Node-1] = says.Name; says.Leaves {
			l.Leaves()
		}
	case "-ERR":
		if bytes.Contains(f.args, []byte(advisory)) {
			return nil // a user who may not subscribe to it learns of a new leader by asking
		}
		err := serverError(f.args, false)
		if errors.As(err, new(*loadgen.AccessError)) {
			p.w.Fail(err)
		} else if bytes.Contains(f.args, []byte("Maximum Payload")) { // an account's limit is not in the greeting
			p.w.Fail(about.Option("SIZE", fmt.Errorf("SIZE=%d exceeds the max_payload of node %d or of the account: use a smaller one", p.w.Size, l.Node)))
		}
		return err
	case "+OK":
	default:
		return fmt.Errorf("it does not speak the protocol of NATS, but sent %.20q", f.verb)
	}
	return nil
}

// streamInfo is what the leader says of the stream.
type streamInfo struct {
	Error  *apiError `json:"error"`
	Config struct {
		Replicas int `json:"num_replicas"`
	} `json:"config"`
	Cluster struct {
		Leader string    `json:"leader"`
		Since  time.Time `json:"leader_since"`
	} `json:"cluster"`
}

// apiError is why JetStream has refused a request.
type apiError struct {
	Code        int    `json:"code"`
	ErrCode     int    `json:"err_code"`
	Description string `json:"description"`
}

func (e *apiError) Error() string {
	return fmt.Sprintf("error %d: %s", e.ErrCode, secret.Head(e.Description, 200))
}

// final says that asking again is of no use. Servers that have just started lack peers for a
// stream until they have heard of each other; a disk without room stays so.
func (e *apiError) final() bool {
	return e.ErrCode != noPeers || strings.Contains(e.Description, "storage")
}

// How the answers begin that are the rule.
var (
	ackHead      = []byte(`{"stream":"` + stream + `",`)
	ackSeq       = []byte(`"seq":`) // follows the JetStream domain, if any, or a space in 2.10
	noResponders = []byte("NATS/1.0 503")
)

// sequence returns the place in the stream that an answer acknowledges, or 0 for any other answer.
func sequence(answer, head []byte) uint64 {
	rest, isAck := bytes.CutPrefix(answer, head)
	_, place, _ := bytes.Cut(rest, ackSeq)
	seq, ok := digits(bytes.TrimSuffix(place, []byte("}")))
	if !isAck || !ok {
		return 0
	}
	return seq
}

// slotOf returns the slot that an answer is addressed to, if any, and whether l still holds that request.
func (p *protocol) slotOf(l *follow.Link, f *frame) (id uint32, ours, held bool) {
	rest := f.subject[min(l.Own.(*session).prefix, len(f.subject)):]
	dot := max(bytes.IndexByte(rest, '.'), 0)
	slot, ok := digits(rest[:dot])
	use, whole := digits(rest[min(dot+1, len(rest)):])
	id, ours = uint32(slot), ok && whole && slot < uint64(len(p.used))
	return id, ours, ours && l.Holds(id) && uint64(p.used[id]) == use
}

func stray(l *follow.Link, f *frame) error {
	return l.Stray(fmt.Errorf("an answer to %.40q, which is not outstanding on the connection", f.subject))
}

// acknowledged acts on the answer to a publish.
func (p *protocol) acknowledged(l *follow.Link, f *frame) error {
	id, ours, held := p.slotOf(l, f)
	seq := sequence(f.payload, ackHead)
	if !held {
		// Each leader acknowledges what it applies, so a successor can repeat an acknowledgement.
		// A message that was stored twice has a new sequence instead.
		if ours && seq > 0 && seq <= p.highest {
			return nil
		}
		return stray(l, f)
	}
	if bytes.HasPrefix(f.headers, noResponders) {
		s := l.Own.(*session)
		s.leader, s.since = 0, 0
		err := l.LeadsSince(0, 0)
		l.Again(id)
		return err
	}
	if seq > 0 {
		p.highest = max(p.highest, seq)
		l.Done(id, loadgen.Completion{Order: seq})
		return nil
	}
	p.refused(l, id, f)
	return nil
}

// refused ends a publish whose answer is no acknowledgement.
func (p *protocol) refused(l *follow.Link, id uint32, f *frame) {
	how, text := loadgen.Unknown, fmt.Sprintf("%q", secret.Head(string(f.payload), 200))
	var says struct {
		Error *apiError `json:"error"`
	}
	if err := json.Unmarshal(f.payload, &says); err == nil && says.Error != nil {
		if text = says.Error.Error(); says.Error.Code < 500 {
			how = loadgen.Failed
		}
		if code := says.Error.ErrCode; code == accountFull || code == serverFull {
			p.relief.outOfStorage(says.Error)
		}
	}
	if text != p.refusal {
		p.refusal = text
		p.w.Event(record.Event{Kind: record.Refused, Node: l.Node, Text: text})
	}
	l.Unserved(id, how, text)
}
