package braft

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"raftrig/loadgen"
	"raftrig/loadgen/follow"
	"raftrig/record"
)

// A correlation id is the slot in the low bits and the number of the send above
// them, which stays below the one of questions.
const (
	slotBits = 20
	slotMask = 1<<slotBits - 1
	question = 1 << 62

	_ = uint(slotMask + 1 - loadgen.MaxSlots) // there is room for every slot
)

// Error codes of replies, of brpc (errno.proto) and of Linux.
const (
	codeNoGroup     = 2  // ENOENT
	codeNoLeader    = 11 // EAGAIN
	codeNoService   = 1001
	codeNoMethod    = 1002
	codeBadRequest  = 1003
	codeOvercrowded = 1011
	codeLogOff      = 2003
	codeLimit       = 2004
)

// protocol sends one lane's requests to a braft group. Package follow says where
// they go. How a request ends:
//   - carried out: OK.
//   - redirected, or rejected by a server that is stopping: sent to the leader.
//   - refused by brpc before it reached the service: Failed.
//   - any other error: Unknown, and Failed for a read, which changes nothing.
//   - a reply that does not fit the request, or no such kind of read: Wiring.Fail.
type protocol struct {
	follow.Basic
	w       loadgen.Wiring
	addrs   []netip.AddrPort
	group   string
	slots   []slot
	sends   uint64
	codes   []int32  // by node: the last error that Event was told of
	texts   []string // of those
	frame   []byte   // being encoded
	reply   reply
	counter counter
	chains  []chain // by id; nil unless the workload is compare-exchange
}

// slot is what was sent last for an id.
type slot struct {
	correlation uint64
	op          loadgen.Operation
}

// firstCounter is that of key 0; the others follow. Whatever else a cluster counts is
// far from there.
const firstCounter = 7238744_000000_000000 // r-a-f-t-r-i-g on a telephone

func counterOf(key uint64) int64 { return firstCounter + int64(key) }

var options = follow.Options{In: 2 * maxFrame, Request: maxRequest}

func newProtocol(w loadgen.Wiring, addrs []netip.AddrPort, group string) *protocol {
	return &protocol{
		w: w, addrs: addrs, group: group, slots: make([]slot, w.Slots), codes: make([]int32, len(addrs)), texts: make([]string, len(addrs)),
		frame: make([]byte, 0, maxRequest+maxGroup),
	}
}

// Ask implements follow.Protocol. Link.Own says that the question is under way.
func (p *protocol) Ask(l *follow.Link) bool {
	l.Own = true
	p.frame = appendLeader(p.frame[:0], question, p.group)
	return l.Write(p.frame)
}

// Send implements follow.Protocol.
func (p *protocol) Send(l *follow.Link, id uint32, op loadgen.Operation) bool {
	correlation := (p.sends+1)<<slotBits&(question-1) | uint64(id)
	switch {
	case p.chains != nil:
		p.frame = appendCall(p.frame[:0], callCompareExchange, correlation, p.chainCounter(id), p.chains[id].value, int64(op.Number))
	case op.Kind == loadgen.Read:
		p.frame = appendCall(p.frame[:0], callsGet[p.w.Consistency], correlation, counterOf(op.Key))
	default:
		p.frame = appendCall(p.frame[:0], callExchange, correlation, counterOf(op.Key), int64(op.Number))
	}
	if !l.Write(p.frame) {
		return false
	}
	if p.chains != nil {
		p.chains[id].sent(int64(op.Number))
	}
	p.sends++
	p.slots[id] = slot{correlation, op}
	return true
}

// Read implements follow.Protocol.
func (p *protocol) Read(l *follow.Link, in []byte) (used int, err error) {
	for used < len(in) {
		n, err := p.reply.decode(in[used:])
		if err == nil && n > 0 {
			err = p.answer(l)
		}
		if used += n; err != nil || n == 0 {
			return used, err
		}
	}
	return used, nil
}

// answer acts on the reply just decoded.
func (p *protocol) answer(l *follow.Link) error {
	r := &p.reply
	if r.correlation == question && l.Own == true {
		l.Own = false
		return p.told(l)
	}
	id := uint32(r.correlation & slotMask)
	if !l.Holds(id) || p.slots[id].correlation != r.correlation {
		return l.Stray(fmt.Errorf("a reply with correlation id %#x, which is not outstanding on the connection", r.correlation))
	}
	if r.code != 0 {
		p.refused(l, id)
		return nil
	}
	c, op := &p.counter, p.slots[id].op
	if err := c.decode(r.body); err != nil {
		return err
	}
	redirected, reads := c.has&hasValues == 0, op.Kind == loadgen.Read
	switch {
	case redirected && p.w.Foreign && !reads:
		// braft's example redirects also what its log has taken.
		l.Done(id, loadgen.Completion{Outcome: loadgen.Unknown})
		return l.Leads(0, 0)
	case redirected:
		l.Again(id)
	case p.chains != nil:
		p.linked(l, id)
	case !c.success || c.key != counterOf(op.Key) || !reads && c.new != int64(op.Number):
		p.w.Fail(fmt.Errorf("wrong reply of node %d to %+v: counter %d holds %d, success %t", l.Node, op, c.key, c.new, c.success))
		l.Done(id, loadgen.Completion{Outcome: loadgen.Unknown})
	case reads:
		l.Done(id, loadgen.Completion{Value: uint64(c.new)})
	default:
		l.Done(id, loadgen.Completion{})
	}
	return nil
}

// refused ends a request that was answered with an error.
func (p *protocol) refused(l *follow.Link, id uint32) {
	code, reads := p.reply.code, p.slots[id].op.Kind == loadgen.Read
	if code != p.codes[l.Node-1] {
		p.codes[l.Node-1], p.texts[l.Node-1] = code, p.errorText()
		p.w.Event(record.Event{Kind: record.Refused, Node: l.Node, Text: p.texts[l.Node-1]})
	}
	how := loadgen.Unknown
	switch code {
	case codeLogOff:
		l.Again(id)
		return
	case codeNoService, codeNoMethod, codeBadRequest, codeOvercrowded, codeLimit:
		how = loadgen.Failed
	}
	if reads {
		how = loadgen.Failed
		if code == codeNoMethod {
			p.w.Fail(fmt.Errorf("node %d has no %s reads: %s", l.Node, p.w.Consistency, p.errorText()))
		}
	}
	l.Unserved(id, how, p.texts[l.Node-1])
}

func noGroup(group string) error {
	return fmt.Errorf("it has no group %q: name the servers' group (-group)", group)
}

// errorText is the error of the reply just decoded, in one line.
func (p *protocol) errorText() string {
	return fmt.Sprintf("error %d: %.200q", p.reply.code, p.reply.text)
}

// told acts on the answer to who leads.
func (p *protocol) told(l *follow.Link) error {
	switch p.reply.code {
	case 0:
	case codeNoLeader:
		return l.Leads(0, 0)
	case codeNoGroup:
		return noGroup(p.group)
	case codeNoService, codeNoMethod:
		return fmt.Errorf("it is not a braft node: %s", p.errorText())
	default:
		return errors.New(p.errorText())
	}
	id, err := decodeLeader(p.reply.body)
	if err != nil {
		return err
	}
	addr, err := parsePeerID(id)
	switch {
	case err == nil && addr == l.Addr:
		return l.Leads(l.Node, 0)
	case err == nil && slices.Contains(p.addrs, addr):
		return l.Leads(0, 0) // there are no terms, so only a leader's own word counts
	}
	return fmt.Errorf("it reports %.60q as the leader, which is not among the hosts: list all hosts by the servers' own addresses", id)
}
