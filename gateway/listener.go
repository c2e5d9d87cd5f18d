package gateway

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Listener keeps the connections that it accepts to a number. When there is one
// more, the oldest of those that never said a word is closed, and without any, the
// one that has been silent for the longest: those that say nothing shut nobody out.
type Listener struct {
	net.Listener
	most    int
	busy    func() map[string]bool
	clock   atomic.Uint64 // counts accepts and reads
	serving sync.WaitGroup

	mu      sync.Mutex
	conns   map[*boundedConn]struct{}
	stopped bool
}

type boundedConn struct {
	net.Conn
	listener *Listener
	heard    atomic.Uint64 // clock at its accept, or with spoke at its last read
}

const spoke = 1 << 63

// Bound takes at most so many connections from l. Busy, if any, names the remote
// addresses of connections that are not to be closed for others; where there are
// none but those, the new one is.
func Bound(l net.Listener, most int, busy func() map[string]bool) *Listener {
	return &Listener{Listener: l, most: most, busy: busy, conns: make(map[*boundedConn]struct{})}
}

// openConns leaves half of the files that this process may have open to the log and
// the other nodes.
func openConns() int {
	var files unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &files); err != nil {
		return 512
	}
	return int(min(16384, files.Cur/2))
}

// Start has each connection served in a goroutine of its own, and closed after
// that, until Stop. What keeps it from accepting any, as when no file is left, it
// reports and tries again.
func (l *Listener) Start(serve func(net.Conn), report func(error)) {
	l.serving.Go(func() {
		for {
			conn, err := l.Accept()
			switch {
			case errors.Is(err, net.ErrClosed):
				return
			case err != nil:
				report(err)
				time.Sleep(100 * time.Millisecond)
			default:
				l.serving.Go(func() {
					defer conn.Close()
					serve(conn)
				})
			}
		}
	})
}

// Stop closes the listener and its connections, and waits for what Start has begun.
func (l *Listener) Stop() {
	l.Close()
	l.mu.Lock()
	l.stopped = true
	for c := range l.conns {
		c.Conn.Close()
	}
	l.mu.Unlock()
	l.serving.Wait()
}

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		c := &boundedConn{Conn: conn, listener: l}
		c.heard.Store(l.clock.Add(1))
		if l.take(c) {
			return c, nil
		}
		conn.Close()
	}
}

// take c, in the place of another if need be and possible.
func (l *Listener) take(c *boundedConn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.conns) >= l.most {
		var busy map[string]bool
		if l.busy != nil {
			busy = l.busy()
		}
		var silent *boundedConn
		for c := range l.conns {
			if (silent == nil || c.heard.Load() < silent.heard.Load()) && !busy[c.RemoteAddr().String()] {
				silent = c
			}
		}
		if silent == nil {
			return false
		}
		delete(l.conns, silent)
		silent.Conn.Close()
	}
	l.conns[c] = struct{}{}
	return !l.stopped
}

// Read implements net.Conn.
func (c *boundedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.hear()
	}
	return n, err
}

// hear notes that the peer has sent something.
func (c *boundedConn) hear() { c.heard.Store(c.listener.clock.Add(1) | spoke) }

// Close implements net.Conn.
func (c *boundedConn) Close() error {
	c.listener.mu.Lock()
	delete(c.listener.conns, c)
	c.listener.mu.Unlock()
	return c.Conn.Close()
}
