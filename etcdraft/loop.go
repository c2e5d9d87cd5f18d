package etcdraft

import (
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"raftrig/gateway"
	"raftrig/gateway/kv"
	"raftrig/gateway/serve"
)

// loop is the part of a Node that its loop alone uses, one goroutine: the
// library, its log, the state machine and the proposals in the log.
type loop struct {
	raft    *raft.RawNode
	storage logStore
	conf    *pb.ConfState // at applied
	stored  term          // on disk, or on its way there
	last    uint64        // index of the last entry that is stored or on its way
	writer
	// waiters are the proposals that this node has appended as leader, in the
	// order of the log.
	waiters serve.Ring[proposal]

	// held are append requests that wait for release, by peer; see send.
	held map[int]*pb.Message

	probed map[uint64]uint64 // the tick of the last answer that may have sent entries, by peer

	reading  map[uint64]*reading
	lastRead uint64 // its number

	applied      uint64    // index of the last entry that was applied
	changing     *changing // nil if no caller waits for a membership change
	snapshotting bool
	// outbound has the states of the snapshots that the library is about to send, by index,
	// and inbound that of the one that it is being given.
	outbound map[uint64]*kv.Snapshot
	inbound  *kv.Snapshot
	limit    *serve.LogLimit
}

// newLoop is a loop without its raft and its storage.
func newLoop(o serve.Options) loop {
	return loop{
		writer:   writer{written: make(chan error, 1)},
		held:     make(map[int]*pb.Message),
		probed:   make(map[uint64]uint64),
		reading:  make(map[uint64]*reading),
		limit:    o.LogLimit(),
		outbound: make(map[uint64]*kv.Snapshot),
	}
}

// term is what a node must not forget.
type term struct{ term, vote uint64 }

// runUntilStopped is the loop of a node with one group. It takes together what has arrived,
// hands it to the library, and does what the library says.
func (n *node) runUntilStopped() error {
	tick := time.NewTicker(n.heartbeat)
	defer tick.Stop()
	defer n.release.Stop()
	for {
		var err error
		select {
		case <-n.in.wake:
		case result := <-n.written:
			err = n.endWrite(result)
		case <-tick.C:
			err = n.tick()
		case <-n.release.C:
			n.sendHeld()
		case <-n.limit.Due():
			n.makeSnapshot()
		case <-n.stop:
			return nil
		}
		if err != nil {
			return err
		}
		if err := n.turn(); err != nil {
			return err
		}
	}
}

// tick advances the library's clock, and waits for a disk that has stalled.
func (n *node) tick() error {
	n.ticks++
	n.raft.Tick()
	if n.running != nil && n.ticks-n.since >= stalledTicks {
		return n.awaitWrites()
	}
	return nil
}

// turn deals with all that has arrived.
func (n *node) turn() error {
	n.options.Stamps.Polled()
	n.events, n.proposals = n.in.take(n.events, n.proposals)
	for _, e := range n.events {
		var err error
		if e.call != nil {
			err = e.call()
		} else {
			err = n.receive(e)
		}
		if err != nil {
			return err
		}
	}
	clear(n.events)
	for left := n.proposals; len(left) > 0; {
		k := n.batch(left)
		n.propose(left[:k])
		left = left[k:]
		if n.options.IsStock() {
			continue // as with raft.Node, proposals that have arrived share a Ready and its sync
		}
		if err := n.process(); err != nil {
			return err
		}
	}
	clear(n.proposals)
	if err := n.process(); err != nil || n.changing == nil {
		return err
	}
	n.advanceChange()
	return n.process()
}

// receive gives a message to the library, unless it comes from a process of the
// peer that is not the one this node deals with.
func (n *node) receive(e event) error {
	switch n.known[e.peer] {
	case e.incarnation:
	case 0:
		n.known[e.peer] = e.incarnation
	default:
		return nil
	}
	ok, err := n.admissible(e.msg)
	if err != nil || !ok {
		return err
	}
	if m := e.msg; m.GetType() == pb.MsgHeartbeatResp && n.floods(m.GetFrom()) {
		return nil
	}
	if m := e.msg; m.GetType() == pb.MsgAppResp && !m.GetReject() {
		n.limit.Replicated(e.peer, m.GetIndex())
	}
	// What the library refuses it can do without.
	_ = n.raft.Step(e.msg)
	if e.state == nil {
		return nil
	}
	n.inbound = e.state
	defer func() { n.inbound = nil }()
	return n.process()
}

// floods says whether a peer that lacks entries has answered a heartbeat since the last
// tick already. The library does not wait for such a peer to take what it has sent: each
// answer makes it send the same entries again, up to a message full. Reads make heartbeats
// by the thousand, and a node that stood still answers all of them at once; a leader that
// does nothing but send hears of no election. What the answer says of reads the next one
// says too.
func (n *node) floods(peer uint64) bool {
	lacks := false
	n.raft.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		lacks = lacks || id == peer && p.State == tracker.StateProbe && p.Next <= n.last
	})
	if !lacks {
		return false
	}
	again := n.probed[peer] == n.ticks
	n.probed[peer] = n.ticks
	return again
}

// admissible holds against the log what the library takes on trust: claims that
// this node has entries which it does not have. It panics on them. No honest
// peer makes any, as long as it knows which process it talks to.
func (n *node) admissible(m *pb.Message) (bool, error) {
	var claim uint64
	switch {
	case m.GetType() == pb.MsgHeartbeat:
		claim = m.GetCommit()
	case m.GetType() == pb.MsgAppResp && !m.GetReject():
		claim = m.GetIndex()
	case m.GetType() == pb.MsgReadIndex:
		// A follower would forward it in its sender's name.
		return n.raft.BasicStatus().RaftState == raft.StateLeader, nil
	}
	if claim == 0 || claim <= n.raft.BasicStatus().GetCommit() {
		return true, nil
	}
	if m.GetType() == pb.MsgHeartbeat {
		// The end of the log is known when nothing waits to be stored.
		if err := n.process(); err != nil {
			return false, err
		}
	}
	if claim > n.last {
		n.transport.complain("%v from node %d refers to entry %d, the log ends at %d: dropped", m.GetType(), m.GetFrom(), claim, n.last)
	}
	return claim <= n.last, nil
}

// relink has messages to a peer go to another process of it from now on.
//
// Nodes in memory come back empty. The leader knows how far the log of a peer
// reaches by what it acknowledged, takes that back for no message, and sends
// nothing but claims to a log that has become shorter. So a leader forgets what it
// knows about a peer when that has become another process, and begins to probe its
// log. There is no call for that, but there is one to change the members, which is
// local to a node: it removes the peer and adds it in the same role. No entry goes into the
// log, because the members are the same as before.
//
// Removing a member lowers the quorum where the number of members is even. A
// stand-in who acknowledges nothing keeps it from counting for a moment what
// has not reached a majority: with him in it, no step commits what the members
// as they are would not.
func (n *node) relink(peer int, incarnation uint64) error {
	if n.known[peer] == incarnation {
		return nil
	}
	// What was made for the former process goes out under its number.
	if err := n.process(); err != nil {
		return err
	}
	if err := n.awaitWrites(); err != nil {
		return err
	}
	n.forget(peer)
	n.known[peer] = incarnation
	return nil
}

// forget drops what this node knows of a peer's former process; see relink.
func (n *node) forget(peer int) {
	delete(n.held, peer)
	if n.known[peer] == 0 || n.raft.BasicStatus().RaftState != raft.StateLeader {
		return // nothing is known yet, or all is forgotten by a new leader
	}
	change := func(kind pb.ConfChangeType, id uint64) {
		n.raft.ApplyConfChange(&pb.ConfChange{Type: kind.Enum(), NodeId: new(id)})
	}
	switch id := uint64(peer); {
	case slices.Contains(n.conf.GetVoters(), id):
		change(pb.ConfChangeAddNode, standIn)
		change(pb.ConfChangeRemoveNode, id)
		change(pb.ConfChangeAddNode, id)
		change(pb.ConfChangeRemoveNode, standIn)
	case slices.Contains(n.conf.GetLearners(), id):
		change(pb.ConfChangeRemoveNode, id)
		change(pb.ConfChangeAddLearnerNode, id)
	}
}

// standIn is no node's number. The transport drops what is sent to it.
const standIn = 1 << 32

// batch is how many of the proposals go into the log at once.
func (n *node) batch(proposals []proposal) int {
	bytes := 0
	for i, p := range proposals {
		bytes += len(p.command)
		if i == n.maxBatch || bytes > maxMessageBytes && i > 0 {
			return i
		}
	}
	return len(proposals)
}

// propose appends proposals to the log of the library, in one message. The
// library drops all or none: then nothing was appended.
func (n *node) propose(proposals []proposal) {
	st := n.raft.BasicStatus()
	err := raft.ErrProposalDropped
	if st.RaftState == raft.StateLeader {
		for len(n.entries) < len(proposals) {
			n.entries = append(n.entries, new(pb.Entry))
		}
		entries := n.entries[:len(proposals)]
		for i, p := range proposals {
			entries[i].Data = p.command
		}
		// The library copies the entries and their data, so commands need no serve.Detach.
		err = n.raft.Step(&pb.Message{Type: pb.MsgProp.Enum(), From: new(uint64(n.options.ID)), Entries: entries})
		for _, e := range entries {
			e.Data = nil
		}
	}
	if err != nil {
		n.publish() // before the ends: see gateway.Replica
		n.ended = append(n.ended, proposals...)
		n.end(gateway.Rejected, err)
		return
	}
	for _, p := range proposals {
		p.term = st.GetTerm()
		n.waiters.Push(p)
	}
}

// end ends the proposals in n.ended.
func (n *node) end(end gateway.End, err error) {
	if len(n.ended) == 0 {
		return
	}
	for _, p := range n.ended {
		if p.timed != nil && end == gateway.Applied {
			p.timed.Applied(p.entry)
		} else {
			p.sink.Done(p.id, end, err)
		}
	}
	n.in.ended(n.ended)
	clear(n.ended)
	n.ended = n.ended[:0]
}

// process does what the library wants done: it stores, sends and applies. See storage.go.
func (n *node) process() error {
	handle := n.handleBlocking
	if n.async {
		handle = n.handleAsync
	}
	for n.raft.HasReady() {
		rd := n.raft.Ready()
		if commit := rd.GetCommit(); commit > 0 {
			n.committed.Store(commit)
		}
		if err := handle(rd); err != nil {
			return err
		}
		n.publish()
		n.endIfSteppedDown()
		n.endReads(nil)
	}
	return nil
}

// send sends a message, or holds it back: an append request without entries,
// which the library makes for every peer as soon as it has committed something.
// The next entries tell the commit index as well, and this message is not sent
// if they follow within commitDelay. It would be half of all messages when few
// requests are outstanding. To lose one is what Raft is made for; the next to
// the same peer says no less.
func (n *node) send(m *pb.Message) {
	peer := int(m.GetTo())
	if m.GetType() == pb.MsgApp && n.commitDelay > 0 {
		if len(m.GetEntries()) == 0 {
			if !n.releasing {
				n.releasing = true
				n.release.Reset(n.commitDelay)
			}
			n.held[peer] = m
			return
		}
		delete(n.held, peer)
	}
	if m.GetType() == pb.MsgReadIndexResp {
		n.sendHeld() // the follower's read waits for that commit index
	}
	out := outgoing{msg: m, group: n.options.Group, incarnation: n.known[peer]}
	if m.GetType() == pb.MsgSnap {
		out.state = n.outbound[m.GetSnapshot().GetMetadata().GetIndex()]
	}
	n.transport.send(out)
}

// sendHeld sends what no entries have followed.
func (n *node) sendHeld() {
	n.releasing = false
	for peer, m := range n.held {
		n.transport.send(outgoing{msg: m, group: n.options.Group, incarnation: n.known[peer]})
	}
	clear(n.held)
}

// apply applies committed entries: commands in batches, membership changes between them.
func (n *node) apply(entries []*pb.Entry) error {
	if len(entries) == 0 {
		return nil
	}
	n.options.Stamps.Reached(gateway.Committed, entries[len(entries)-1].GetIndex())
	start := 0
	for i, e := range entries {
		if e.GetType() == pb.EntryNormal {
			continue
		}
		n.applyCommands(entries[start:i])
		if err := n.applyChange(e); err != nil {
			return err
		}
		start = i + 1
	}
	n.applyCommands(entries[start:])
	return nil
}

// applyCommands feeds the state machine and ends the proposals of what it has applied.
func (n *node) applyCommands(entries []*pb.Entry) {
	if len(entries) == 0 {
		return
	}
	n.indexes, n.commands = n.indexes[:0], n.commands[:0]
	for _, e := range entries {
		if len(e.GetData()) == 0 {
			continue // a leader's first entry
		}
		n.indexes = append(n.indexes, e.GetIndex())
		n.commands = append(n.commands, e.GetData())
		if w, ok := n.waiter(e.GetTerm()); ok {
			w.entry = e.GetIndex()
			n.ended = append(n.ended, w)
		}
	}
	n.options.Stamps.Apply(n.options.State, n.indexes, n.commands)
	n.limit.Applied(n.indexes, n.commands)
	clear(n.commands)
	n.end(gateway.Applied, nil)
	n.applied = entries[len(entries)-1].GetIndex()
}

// waiter returns the proposal of a command that was applied in an entry of term.
//
// A term has one leader, and none forwards proposals: the entries of a term that
// carry a command are, in the order of the log, the proposals that its leader
// appended. So the first of them to be applied is the head of the queue, if the
// head's term is the entry's, and no index needs to be looked up.
func (l *loop) waiter(term uint64) (p proposal, ok bool) {
	if l.waiters.Empty() || l.waiters.At(l.waiters.Head).term != term {
		return p, false
	}
	return l.waiters.Pop(), true
}

// endIfSteppedDown ends the proposals of a term that this node does not lead
// any more: whoever leads next commits them or replaces them.
func (n *node) endIfSteppedDown() {
	if n.waiters.Empty() {
		return
	}
	if v := n.view.Load(); v.leads && v.Term == n.waiters.At(n.waiters.Head).term {
		return
	}
	for !n.waiters.Empty() {
		n.ended = append(n.ended, n.waiters.Pop())
	}
	n.end(gateway.Uncertain, errSteppedDown)
}

// publish lets others see the state of the node, if it has changed.
func (n *node) publish() {
	st := n.raft.BasicStatus()
	now := view{Leadership: gateway.Leadership{Leader: int(st.Lead), Term: st.GetTerm()}, leads: st.RaftState == raft.StateLeader}
	if now.leads && st.LeadTransferee != 0 {
		now.Leader = 0
	}
	if old := n.view.Load(); old == nil || *old != now {
		n.view.Store(new(now))
		n.Changed()
	}
}
