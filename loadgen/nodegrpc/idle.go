package nodegrpc

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/connectivity"
)

// idleFor is how long a connection waits for the next poll, which may come once per second.
const idleFor = 1500 * time.Millisecond

// idle keeps a connection for each of a node's simultaneous polls. A new one leaves 50 kB of garbage.
var idle = pool{conns: map[peer][]*connection{}}

type peer struct {
	addr   netip.AddrPort
	secure bool
}

type pool struct {
	mu    sync.Mutex
	conns map[peer][]*connection
}

// take returns the connection that has waited longest, so that all stay in use, or nil. It skips
// those that the node has closed.
func (p *pool) take(to peer) *connection {
	for c := p.next(to); c != nil; c = p.next(to) {
		if !c.expiry.Stop() { // the timer closes it
			continue
		}
		if c.GetState() == connectivity.Ready {
			return c
		}
		c.close()
	}
	return nil
}

func (p *pool) next(to peer) (c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if waiting := p.conns[to]; len(waiting) > 0 {
		c = waiting[0]
		p.conns[to] = slices.Delete(waiting, 0, 1)
	}
	return c
}

func (p *pool) put(to peer, c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.expiry = time.AfterFunc(idleFor, c.close)
	p.conns[to] = append(p.conns[to], c)
}
