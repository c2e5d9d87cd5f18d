package etcdraft

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/gateway"
	"raftrig/gateway/kv"
	"raftrig/gateway/serve"
)

const (
	// maxQueued bounds the messages that wait for a connection; what they carry
	// is the log's own memory. The library sends a few of them a heartbeat, and
	// as many append requests as may be in flight.
	maxQueued = 4096
	// queuedPerGroup is added for each further group: all send at the same tick.
	queuedPerGroup = 16
	// flushBytes is how much goes out in one write at least, if there is as much.
	flushBytes      = 256 << 10
	readBufferBytes = 256 << 10
	deliveredAtOnce = 256 // messages
	// A write that makes no progress for as long means a peer that is gone, or
	// one that cannot keep up.
	writeTimeout = 10 * time.Second
	// Pauses between attempts to connect.
	redialAfter = 100 * time.Millisecond
	refusedWait = time.Second
)

// transport carries messages between nodes: an ordered TCP connection in each
// direction between any two. What cannot be sent is dropped, and the library
// told.
//
// Every message belongs to one process of its receiver, its incarnation, which the
// greetings tell. What the loop made for one that has ended is not sent to its
// successor, and what a former process of a peer has sent is told apart by the
// loop. See node.relink.
type transport struct {
	host        *host
	peers       *serve.Peers
	incarnation uint64
	links       map[int]*link

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

func newTransport(h *host, peers *serve.Peers) *transport {
	t := &transport{
		host:        h,
		peers:       peers,
		incarnation: rand.Uint64() | 1, // not 0, which means unknown
		links:       make(map[int]*link),
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	for id, addr := range h.options.Peers {
		if id != h.options.ID {
			t.links[id] = &link{t: t, peer: id, addr: addr, wake: make(chan struct{}, 1)}
		}
	}
	return t
}

// start begins to accept and to dial.
func (t *transport) start() {
	t.peers.Start(t.receive, func(err error) { t.complain("accept on %v: %v", t.peers.Addr(), err) })
	for _, l := range t.links {
		t.running.Go(l.run)
	}
}

// close ends all connections and returns when no goroutine is left. The mailbox
// has to be closed before.
func (t *transport) close() {
	t.cancel()
	t.peers.Stop()
	t.running.Wait()
}

func (t *transport) complain(format string, args ...any) {
	if t.ctx.Err() == nil {
		t.host.log.once(fmt.Sprintf(format, args...))
	}
}

// isDisconnect says that a connection has ended as they do when a process ends.
func isDisconnect(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, net.ErrClosed) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.ETIMEDOUT)
}

// receive serves a connection that a peer has dialled.
func (t *transport) receive(conn net.Conn) {
	from, incarnation, err := t.peers.Welcome(conn, t.incarnation)
	if err != nil {
		host, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
		t.complain("connection from %v: %v", host, err)
		return
	}
	t.links[from].kick(incarnation)
	if err := t.deliver(conn, from, incarnation); !isDisconnect(err) {
		t.complain("connection from node %d: %v", from, err)
	}
}

// deliver hands the messages of a connection to the loop, as many at once as
// have arrived.
func (t *transport) deliver(conn net.Conn, from int, incarnation uint64) error {
	r := bufio.NewReaderSize(conn, readBufferBytes)
	d := decoder{r: r, from: uint64(from), to: uint64(t.host.options.ID), groups: t.host.options.Groups}
	defer d.close()
	var batch []event
	bytes := 0
	for {
		m, state, n, err := d.next()
		if err != nil {
			t.host.in.deliver(batch, bytes)
			return err
		}
		batch = append(batch, event{group: d.group, msg: m, state: state, peer: from, incarnation: incarnation})
		bytes += n
		if r.Buffered() >= frameHeader && len(batch) < deliveredAtOnce && bytes < maxMessageBytes {
			continue
		}
		if !t.host.in.deliver(batch, bytes) {
			return io.EOF
		}
		clear(batch)
		batch, bytes = batch[:0], 0
	}
}

// link is the way to one peer. Its goroutine connects and sends.
type link struct {
	t    *transport
	peer int
	addr string
	wake chan struct{} // one token: there is something to send

	mu          sync.Mutex
	queue       []outgoing
	snapshots   []outgoing // with several groups, they wait apart, so that no message waits behind them
	conn        net.Conn   // nil when there is none
	incarnation uint64     // of its other end

	// The goroutine's own.
	buf      []byte // not written yet
	group    int    // of the last message on the connection
	spare    []outgoing
	deadline time.Time
}

type outgoing struct {
	group       int
	msg         *pb.Message
	state       *kv.Snapshot // of a MsgSnap
	incarnation uint64       // the process of the peer; 0 is whichever comes first
}

// send queues a message for a peer. With several groups it waits for flush, so that the
// messages of all share a write.
func (t *transport) send(o outgoing) {
	l := t.links[int(o.msg.GetTo())]
	if l == nil {
		return
	}
	groups := len(t.host.nodes)
	queue, room := &l.queue, maxQueued+(groups-1)*queuedPerGroup
	if groups > 1 && o.state != nil {
		queue, room = &l.snapshots, groups
		l.hold(o) // the log must not pass the snapshot while that waits
	}
	l.mu.Lock()
	full := len(*queue) >= room
	if !full {
		*queue = append(*queue, o)
	}
	l.mu.Unlock()
	if full {
		l.lost([]outgoing{o})
	}
	if groups == 1 {
		gateway.Notify(l.wake)
	}
}

// flush has the links send what is queued.
func (t *transport) flush() {
	for _, l := range t.links {
		l.mu.Lock()
		if len(l.queue)+len(l.snapshots) > 0 {
			gateway.Notify(l.wake)
		}
		l.mu.Unlock()
	}
}

// takeSnapshots returns up to so many of the snapshots that wait.
func (l *link) takeSnapshots(most int) []outgoing {
	l.mu.Lock()
	defer l.mu.Unlock()
	most = min(most, len(l.snapshots))
	taken := slices.Clone(l.snapshots[:most])
	if l.snapshots = slices.Delete(l.snapshots, 0, most); len(l.snapshots) > 0 {
		gateway.Notify(l.wake)
	}
	return taken
}

// take returns what is queued. The slice that it was given is filled next.
func (l *link) take(spare []outgoing) []outgoing {
	clear(spare)
	l.mu.Lock()
	defer l.mu.Unlock()
	batch := l.queue
	l.queue = spare[:0]
	return batch
}

// lost tells the library of messages that did not go out.
func (l *link) lost(batch []outgoing) {
	told := make(map[int]bool)
	for _, o := range batch {
		if !told[o.group] {
			told[o.group] = true
			l.report(o.group, (*raft.RawNode).ReportUnreachable)
		}
		if o.msg.GetType() != pb.MsgSnap {
			continue
		}
		if nodes := l.t.host.nodes; len(nodes) > 1 {
			nodes[o.group].limit.Sent(l.peer, false)
		}
		l.report(o.group, func(r *raft.RawNode, peer uint64) { r.ReportSnapshot(peer, raft.SnapshotFailure) })
	}
}

func (l *link) report(group int, tell func(*raft.RawNode, uint64)) {
	n := l.t.host.nodes[group]
	n.call(func() error { tell(n.raft, uint64(l.peer)); return nil })
}

// kick ends the connection to the peer if its other end is another process than
// the one that has just greeted. A host that vanished leaves such a one behind.
func (l *link) kick(incarnation uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn != nil && l.incarnation != incarnation {
		l.conn.Close()
	}
}

func (l *link) use(conn net.Conn, incarnation uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.conn, l.incarnation = conn, incarnation
}

// run keeps a connection to the peer.
func (l *link) run() {
	for l.t.ctx.Err() == nil {
		conn, incarnation, err := l.t.peers.Dial(l.t.ctx, l.addr, l.t.incarnation)
		pause := redialAfter
		if err == nil {
			l.t.host.connected(l.peer, incarnation)
			l.serve(conn, incarnation)
			for group := range l.t.host.nodes {
				l.report(group, (*raft.RawNode).ReportUnreachable) // who knows what has arrived
			}
		} else if _, ok := errors.AsType[serve.Refusal](err); ok {
			pause = refusedWait
			l.t.complain("node %d at %s %v", l.peer, l.addr, err)
		} else if _, ok := errors.AsType[net.Error](err); !ok && !isDisconnect(err) {
			l.t.complain("node %d at %s: %v", l.peer, l.addr, err)
		}
		l.lost(append(l.take(nil), l.takeSnapshots(len(l.t.host.nodes))...))
		select {
		case <-time.After(pause):
		case <-l.t.ctx.Done():
		}
	}
}

// serve sends until the connection breaks.
func (l *link) serve(conn net.Conn, incarnation uint64) {
	broken := make(chan struct{})
	go func() {
		defer close(broken)
		conn.Read(make([]byte, 1)) // the peer sends nothing: it is gone
	}()
	defer context.AfterFunc(l.t.ctx, func() { conn.Close() })()
	l.buf, l.group, l.deadline = l.buf[:0], 0, time.Time{}
	l.use(conn, incarnation)
	defer func() {
		l.use(nil, 0)
		conn.Close()
		<-broken
	}()
	for {
		if err := l.sendQueued(); err != nil {
			return
		}
		select {
		case <-l.wake:
		case <-broken:
			return
		}
	}
}

// sendQueued sends what is queued, in few writes. Whatever it fails to send is
// reported.
func (l *link) sendQueued() (err error) {
	batch := append(l.take(l.spare), l.takeSnapshots(1)...)
	l.spare = batch
	defer func() {
		if err != nil {
			l.lost(batch)
		}
		clear(batch) // a snapshot's state must not stay alive
	}()
	for _, o := range batch {
		switch {
		case l.stale(o):
		case o.msg.GetType() == pb.MsgSnap:
			err = l.writeSnapshot(o)
		default:
			err = l.write(o)
		}
		if err != nil {
			return err
		}
	}
	return l.flush()
}

// stale says that a message was made for a process that has ended.
func (l *link) stale(o outgoing) bool {
	return o.incarnation != 0 && o.incarnation != l.incarnation
}

func (l *link) write(o outgoing) error {
	if o.group != l.group {
		l.buf, l.group = appendGroup(l.buf, o.group), o.group
	}
	for place, e := range o.msg.GetEntries() {
		if !isLarge(e) {
			continue
		}
		l.buf = appendDataHeader(l.buf, place, e.Data)
		if err := l.flushWith(e.Data); err != nil {
			return err
		}
	}
	buf, err := appendMessage(l.buf, withoutLargeData(o.msg))
	if err != nil {
		l.t.complain("to node %d: %v", l.peer, err)
		return err
	}
	if l.buf = buf; len(l.buf) < flushBytes {
		return nil
	}
	return l.flush()
}

// hold keeps the entries after a snapshot in the log.
func (l *link) hold(o outgoing) {
	l.t.host.nodes[o.group].limit.Sending(l.peer, o.msg.GetSnapshot().GetMetadata().GetIndex())
}

// writeSnapshot sends a snapshot's state in chunks, and then its message. The log is held
// for the peer from here until it has caught up.
func (l *link) writeSnapshot(o outgoing) (err error) {
	l.hold(o)
	defer func() { l.t.host.nodes[o.group].limit.Sent(l.peer, err == nil) }()
	if _, err := o.state.WriteTo(chunkWriter{l}); err != nil {
		return err
	}
	if err := l.write(o); err != nil {
		return err
	}
	if err := l.flush(); err != nil {
		return err
	}
	l.report(o.group, func(r *raft.RawNode, peer uint64) { r.ReportSnapshot(peer, raft.SnapshotFinish) })
	return nil
}

// chunkWriter sends a snapshot's data, and the messages that are queued meanwhile: a peer
// that hears nothing for long would start an election.
type chunkWriter struct{ l *link }

// Write implements io.Writer.
func (w chunkWriter) Write(p []byte) (int, error) {
	l := w.l
	for data := range slices.Chunk(p, chunkBytes) {
		l.buf = appendChunk(l.buf, data)
		if err := l.flush(); err != nil {
			return 0, err
		}
		for _, o := range l.take(nil) {
			switch {
			case l.stale(o):
			case o.state != nil: // one at a time
				l.lost([]outgoing{o})
			default:
				if err := l.write(o); err != nil {
					return 0, err
				}
			}
		}
	}
	return len(p), nil
}

func (l *link) flush() error { return l.flushWith(nil) }

// flushWith writes what is buffered, and in the same system call the data that follows it.
func (l *link) flushWith(data []byte) (err error) {
	if len(l.buf) == 0 {
		return nil
	}
	if now := time.Now(); l.deadline.Sub(now) < writeTimeout/2 {
		l.deadline = now.Add(writeTimeout)
		l.conn.SetWriteDeadline(l.deadline)
	}
	if data == nil {
		_, err = l.conn.Write(l.buf)
	} else {
		_, err = (&net.Buffers{l.buf, data}).WriteTo(l.conn)
	}
	if l.buf = l.buf[:0]; cap(l.buf) > 2*maxFrame {
		l.buf = nil
	}
	return err
}
