package etcdraft

import (
	"context"
	"sync"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"raftrig/gateway"
	"raftrig/gateway/serve"
)

// closeTimeout bounds how long Close waits for proposals on their way. A leader
// without a quorum gives up within its election timeout.
const closeTimeout = 5 * time.Second

// host is what a process has once, however many Raft groups it runs: the loop's goroutine,
// its mailbox and the transport.
type host struct {
	options   serve.Options
	nodes     []*node // by group
	mux       *mux    // nil with one group
	in        *mailbox
	transport *transport
	log       *logger

	stop       chan struct{}
	stopped    chan struct{}  // closed when the loop has ended
	background sync.WaitGroup // snapshots being made, and writes

	closing sync.Once
	closed  error

	// The rest is the loop's.

	// known is the process of each peer that this node deals with, by its
	// incarnation; 0, none yet.
	known     map[int]uint64
	ticks     uint64
	release   *time.Timer // of held append requests; see node.send
	releasing bool        // the timer runs

	// Used again and again.
	events    []event
	proposals []proposal
	entries   []*pb.Entry
	indexes   []uint64
	commands  [][]byte
	ended     []proposal
}

// newHost has no nodes yet, and does not run.
func newHost(o serve.Options, peers *serve.Peers) *host {
	h := &host{
		options: o,
		in:      newMailbox(o.Groups),
		log:     &logger{out: o.LogOutput, fail: o.Fail, verbose: o.Verbose},
		stop:    make(chan struct{}),
		stopped: make(chan struct{}),
		known:   make(map[int]uint64),
		release: time.NewTimer(0),
	}
	h.release.Stop()
	h.transport = newTransport(h, peers)
	return h
}

// run runs a loop, and then ends what that has left.
func (h *host) run(loop func() error) {
	defer close(h.stopped)
	if err := loop(); err != nil {
		h.options.Fail(err)
	}
	// First of all nobody shall believe that this node leads.
	for _, n := range h.nodes {
		n.view.Store(&view{Leadership: gateway.Leadership{Term: n.view.Load().Term}})
		n.Changed()
	}
	for _, p := range h.in.close() {
		p.sink.Done(p.id, gateway.Rejected, errStopped)
	}
	for _, n := range h.nodes {
		for !n.waiters.Empty() {
			p := n.waiters.Pop()
			p.sink.Done(p.id, gateway.Uncertain, errStopped)
		}
	}
	h.transport.close()
}

// connected tells the loop which process of a peer a new connection leads to.
func (h *host) connected(peer int, incarnation uint64) {
	relink := h.nodes[0].relink
	if h.mux != nil {
		relink = h.mux.relink
	}
	h.in.call(0, func() error { return relink(peer, incarnation) })
}

// close stops the loop and then closes the disk, once. Proposals get closeTimeout to end.
func (h *host) close(closeDisk func() error) error {
	h.closing.Do(func() {
		h.in.refuse()
		limit, cancel := context.WithTimeout(context.Background(), closeTimeout)
		defer cancel()
		serve.Until(limit, h.in.idle)
		close(h.stop)
		<-h.stopped
		h.background.Wait()
		h.closed = closeDisk()
	})
	return h.closed
}
