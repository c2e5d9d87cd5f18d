package etcdraft

import (
	"errors"
	"sync"

	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/gateway"
	"raftrig/gateway/kv"
)

const (
	// maxOutstanding and maxOutstandingBytes bound the proposals that have no
	// end yet, and with them the uncommitted part of the log. A batch is taken
	// whole as long as there is room for its first.
	maxOutstanding      = 1 << 17
	maxOutstandingBytes = 128 << 20
	// maxUnreadBytes bounds the messages that wait for the loop. At the bound
	// connections are not read, and their senders drop what does not fit.
	maxUnreadBytes = 64 << 20
)

var errBusy = errors.New("too many proposals of this group are outstanding")

// mailbox is how everything reaches the loop. What arrives while the loop is
// busy is taken together: that is where batches come from.
type mailbox struct {
	wake chan struct{} // one token: there is something to take

	mu     sync.Mutex
	cond   sync.Cond // room, or the end
	closed bool      // the loop takes nothing more

	events    []event
	unread    int // bytes of messages among events
	proposals []proposal

	refusing         bool // no new proposals
	outstanding      int  // proposals without an end
	outstandingBytes int
	shares           []share // by group; nil with one
}

// share is a group's part of the outstanding proposals.
type share struct{ proposals, bytes int }

// event is a message from a peer, or something else to do on the loop.
type event struct {
	group       int
	msg         *pb.Message
	state       *kv.Snapshot // of a MsgSnap
	peer        int
	incarnation uint64 // of the peer

	call func() error // nil for a message
}

// proposal is a command without an end.
type proposal struct {
	command []byte
	sink    gateway.Sink
	id      uint32
	group   uint32
	timed   *gateway.Timed
	term    uint64 // of its entry, once it is in the log
	entry   uint64 // its index, once it is applied
}

func newMailbox(groups int) *mailbox {
	m := &mailbox{wake: make(chan struct{}, 1)}
	if groups > 1 {
		m.shares = make([]share, groups)
	}
	m.cond.L = &m.mu
	return m
}

// call has something done on the loop for a group. It is false when that has ended.
func (m *mailbox) call(group int, f func() error) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return false
	}
	m.events = append(m.events, event{group: group, call: f})
	gateway.Notify(m.wake)
	return true
}

// deliver hands messages of so many bytes to the loop, when there is room.
func (m *mailbox) deliver(batch []event, bytes int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for m.unread > maxUnreadBytes && !m.closed {
		m.cond.Wait()
	}
	if m.closed {
		return false
	}
	m.events = append(m.events, batch...)
	m.unread += bytes
	gateway.Notify(m.wake)
	return true
}

// propose hands proposals to the loop, when there is room. It is false when
// they are not taken.
func (m *mailbox) propose(batch []gateway.Proposal, sink gateway.Sink) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for (m.outstanding >= maxOutstanding || m.outstandingBytes >= maxOutstandingBytes) && !m.refusing {
		m.cond.Wait()
	}
	if m.refusing {
		return false
	}
	m.add(0, batch, sink)
	return true
}

// offer is propose for one of several groups, which must not wait. A group may have as much
// outstanding as is still free of twice the bounds. Alone it thus gets what a single group does,
// and stalled groups leave room for the others.
func (m *mailbox) offer(group int, batch []gateway.Proposal, sink gateway.Sink) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	own := &m.shares[group]
	switch {
	case m.refusing:
		return errStopped
	case own.proposals >= 2*maxOutstanding-m.outstanding, own.bytes >= 2*maxOutstandingBytes-m.outstandingBytes:
		return errBusy
	}
	own.bytes += m.add(group, batch, sink)
	own.proposals += len(batch)
	return nil
}

// add queues proposals and returns their size.
func (m *mailbox) add(group int, batch []gateway.Proposal, sink gateway.Sink) (bytes int) {
	for _, p := range batch {
		m.proposals = append(m.proposals, proposal{command: p.Command, sink: sink, id: p.ID, group: uint32(group), timed: p.Timed})
		bytes += len(p.Command)
	}
	m.outstanding += len(batch)
	m.outstandingBytes += bytes
	gateway.Notify(m.wake)
	return bytes
}

// ended gives back the room of proposals, which are of one group.
func (m *mailbox) ended(proposals []proposal) {
	m.mu.Lock()
	defer m.mu.Unlock()
	bytes := 0
	for _, p := range proposals {
		bytes += len(p.command)
	}
	m.outstanding -= len(proposals)
	m.outstandingBytes -= bytes
	if m.shares != nil {
		own := &m.shares[proposals[0].group]
		own.proposals -= len(proposals)
		own.bytes -= bytes
	}
	m.cond.Broadcast()
}

// take returns what has arrived. The slices that it was given are filled next.
func (m *mailbox) take(events []event, proposals []proposal) ([]event, []proposal) {
	m.mu.Lock()
	defer m.mu.Unlock()
	events, m.events = m.events, events[:0]
	proposals, m.proposals = m.proposals, proposals[:0]
	if m.unread > maxUnreadBytes {
		m.cond.Broadcast()
	}
	m.unread = 0
	return events, proposals
}

// refuse takes no further proposals.
func (m *mailbox) refuse() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.refusing = true
	m.cond.Broadcast()
}

// idle says that all proposals have ended, or the loop has.
func (m *mailbox) idle() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.outstanding == 0 || m.closed
}

// close refuses everything and returns the proposals that were not taken.
func (m *mailbox) close() []proposal {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed, m.refusing = true, true
	m.cond.Broadcast()
	left := m.proposals
	m.events, m.proposals = nil, nil
	return left
}
