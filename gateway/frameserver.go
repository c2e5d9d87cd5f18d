package gateway

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"raftrig/gateway/internal/epoll"
	"raftrig/gateway/internal/frame"
)

// frameServer is the transport of the common front end. One goroutine reads all proposal
// connections and another writes to them, so the library receives everything that has
// arrived before it runs, and a batch of answers costs one wakeup. A connection's own
// goroutine only serves calls and waits out back-pressure.
type frameServer struct {
	*Server
	sockets *epoll.Set
	woken   chan struct{} // the writer has work
	closed  atomic.Bool

	mu    sync.Mutex
	conns []*frameConn // those with proposals, by descriptor
	dirty []*frameConn // for the writer
}

// ServeCommon is Serve for the common front end (docs/frontend.md). lis must accept TCP
// connections.
func (s *Server) ServeCommon(lis net.Listener) error {
	defer lis.Close()
	s.mu.Lock() // Stop takes it before it waits
	stopped := s.serving.Err() != nil
	if !stopped {
		s.running.Add(1)
	}
	s.mu.Unlock()
	if stopped {
		return nil
	}
	defer s.running.Done()
	sockets, err := epoll.New()
	if err != nil {
		return err
	}
	f := &frameServer{Server: s, sockets: sockets, woken: make(chan struct{}, 1)}
	var loops sync.WaitGroup
	loops.Go(f.readAll)
	loops.Go(f.writeAll)

	l := Bound(frameListener{lis}, s.opts.MaxConns, s.busy)
	l.Start(func(c net.Conn) { f.serve(c.(*boundedConn)) }, func(error) {})
	defer context.AfterFunc(s.serving, func() { l.Close() })()
	defer context.AfterFunc(s.open, l.Stop)()
	l.serving.Wait()

	f.closed.Store(true)
	Notify(f.woken)
	sockets.Close()
	loops.Wait()
	if s.serving.Err() == nil {
		return net.ErrClosed
	}
	return nil
}

// frameListener's connections can still be closed after their socket has been detached.
type frameListener struct{ net.Listener }

func (l frameListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	accepted := &acceptedConn{Conn: c}
	accepted.open, accepted.close = context.WithCancel(context.Background())
	return accepted, nil
}

type acceptedConn struct {
	net.Conn
	open  context.Context
	close context.CancelFunc
}

func (c *acceptedConn) Close() error {
	c.close()
	return c.Conn.Close()
}

// serve handles a connection, whose first frame decides what it carries.
func (f *frameServer) serve(c *boundedConn) {
	defer context.AfterFunc(f.serving, func() { _ = c.SetReadDeadline(time.Now()) })()
	first := make([]byte, 1)
	if _, err := io.ReadFull(c, first); err != nil {
		return
	}
	if frame.Kind(first[0]) == frame.Propose {
		f.serveProposals(c, first)
	} else {
		f.serveCalls(c, first)
	}
}

// readBytes is the size of one read from a connection.
const readBytes = 256 << 10

func (f *frameServer) readAll() {
	buf, in := make([]byte, readBytes), f.newRequest()
	f.sockets.Run(func(fd int, events uint32) {
		f.mu.Lock()
		c := f.conns[fd]
		f.mu.Unlock()
		if c != nil {
			c.ready(events, buf, in)
		}
	})
}

func (f *frameServer) newRequest() *request { return &request{maxProposals: f.opts.MaxOutstanding} }

// register sets the connection of a descriptor.
func (f *frameServer) register(fd int, c *frameConn) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.conns = append(f.conns, make([]*frameConn, max(0, fd+1-len(f.conns)))...)
	f.conns[fd] = c
}

// schedule has the writer look at c.
func (f *frameServer) schedule(c *frameConn) {
	f.mu.Lock()
	f.dirty = append(f.dirty, c)
	first := len(f.dirty) == 1
	f.mu.Unlock()
	if first {
		Notify(f.woken)
	}
}

func (f *frameServer) writeAll() {
	var conns []*frameConn
	for <-f.woken; !f.closed.Load(); <-f.woken {
		f.mu.Lock()
		conns, f.dirty = f.dirty, conns[:0]
		f.mu.Unlock()
		stopping := f.serving.Err() != nil
		for _, c := range conns {
			c.collect()
		}
		now := f.leadership()
		for _, c := range conns {
			c.flush(now, stopping)
		}
		clear(conns)
		f.announce(now)
		if !stopping && f.serving.Err() != nil {
			f.wakeAll() // Stop's own wakeup has missed the connections that were still scheduled
		}
	}
}
