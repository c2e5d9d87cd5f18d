package nodegrpc

import (
	"net/netip"
	"sync"
	"time"

	"google.golang.org/grpc/connectivity"
)

// idleFor is how long a connection waits for the next poll, which may come once per second.
const idleFor = 1500 * time.Millisecond

// idle keeps one connection per node between polls. A new connection leaves 50 kB of garbage.
var idle = pool{conns: map[peer]*connection{}}

type peer struct {
	addr   netip.AddrPort
	secure bool
}

type pool struct {
	mu    sync.Mutex
	conns map[peer]*connection
}

// take returns nil if there is no connection, or the node has closed it.
func (p *pool) take(to peer) *connection {
	p.mu.Lock()
	c := p.conns[to]
	delete(p.conns, to)
	p.mu.Unlock()
	if c == nil || !c.expiry.Stop() { // the timer closes it
		return nil
	}
	if c.GetState() != connectivity.Ready {
		c.close()
		return nil
	}
	return c
}

// put replaces the node's connection.
func (p *pool) put(to peer, c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if old := p.conns[to]; old != nil {
		old.expiry.Reset(0)
	}
	c.expiry = time.AfterFunc(idleFor, c.close)
	p.conns[to] = c
}
