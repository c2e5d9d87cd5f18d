//go:build linux

package sock

import (
	"bytes"
	"crypto/tls"
	"io"
	"iter"
	"net"
	"os"
	"syscall"
)

// secure is TLS on a connection: crypto/tls, which wants a socket that blocks, on one
// that does not. The handshake stands still in a coroutine while there is nothing to
// read; later a read that finds nothing says so by an error that crypto/tls takes for
// a deadline, after which one may go on.
type secure struct {
	net.Conn // nil: crypto/tls reads and writes, and asks for nothing else
	c        *Conn
	config   *tls.Config
	tls      *tls.Conn
	greets   bool   // the server sends a line in plain text before the handshake
	greeting []byte // that line, until fill has returned it
	sealed   []byte // what the socket has not taken
	had      bool   // something was read since fill began
	wait     func(struct{}) bool
	next     func() (struct{}, bool)
	stop     func()
	err      error
}

// Secure has c, which is being dialed, speak TLS. It is Connected when the handshake
// is over. Dial begins without.
func (c *Conn) Secure(config *tls.Config) { c.secure = &secure{c: c, config: config} }

// SecureAfterGreeting is Secure for a server that sends one line in plain text before the
// handshake. The line is the first thing that Fill reads.
func (c *Conn) SecureAfterGreeting(config *tls.Config) {
	c.secure = &secure{c: c, config: config, greets: true}
}

func (s *secure) readGreeting() error {
	for b := make([]byte, 4<<10); !bytes.HasSuffix(s.greeting, []byte("\n")); {
		n, err := s.Read(b)
		if err != nil {
			return err
		}
		if s.greeting = append(s.greeting, b[:n]...); len(s.greeting) > len(s.c.in) {
			return ErrFull
		}
	}
	return nil
}

// shake hands as far as that goes now.
func (s *secure) shake() (done bool, err error) {
	if s.next == nil { // not before: a coroutine belongs to the thread that began it
		s.next, s.stop = iter.Pull(func(yield func(struct{}) bool) {
			s.wait = yield
			s.tls = tls.Client(s, s.config)
			if s.greets {
				s.err = s.readGreeting()
			}
			if s.err == nil {
				s.err = s.tls.Handshake()
			}
			s.wait = nil
		})
	}
	_, waits := s.next()
	return !waits, s.err
}

func (s *secure) fill(b []byte) (n int, err error) {
	n, s.greeting = copy(b, s.greeting), nil
	// What crypto/tls has read of the socket is not seen by epoll: all of it is taken
	// here, and the socket read once.
	for s.had = false; n < len(b) && err == nil; {
		var more int
		more, err = s.tls.Read(b[n:])
		n += more
	}
	if n > 0 || err == os.ErrDeadlineExceeded {
		err = nil
	}
	return n, err
}

// flush what is sealed, and then seal what is written.
func (s *secure) flush() error {
	for c := s.c; ; {
		n, errno := s.send(s.sealed)
		if errno != 0 {
			return errno
		}
		if s.sealed = s.sealed[:copy(s.sealed, s.sealed[n:])]; len(s.sealed) > 0 {
			return c.arm(true)
		}
		if c.outR == c.outW || s.wait != nil {
			return c.arm(false)
		}
		if _, err := s.tls.Write(c.out[c.outR:c.outW]); err != nil {
			return err
		}
		c.outR, c.outW = 0, 0
	}
}

// send as much of b as the socket takes.
func (s *secure) send(b []byte) (sent int, errno syscall.Errno) {
	for sent < len(b) {
		n, errno := send(s.c.fd, b[sent:])
		if errno == syscall.EAGAIN {
			break
		} else if errno != 0 {
			return sent, errno
		}
		sent += n
	}
	return sent, 0
}

// Read implements net.Conn for crypto/tls.
func (s *secure) Read(b []byte) (int, error) {
	for {
		if s.wait == nil && s.had {
			return 0, os.ErrDeadlineExceeded
		}
		switch n, errno := recv(s.c.fd, b); {
		case errno == syscall.EAGAIN && s.wait == nil:
			return 0, os.ErrDeadlineExceeded
		case errno == syscall.EAGAIN:
			if !s.wait(struct{}{}) {
				return 0, net.ErrClosed
			}
		case errno != 0:
			return 0, errno
		case n == 0:
			return 0, io.EOF
		default:
			s.had = true
			return n, nil
		}
	}
}

// Write implements net.Conn for crypto/tls. It takes all, as what is sealed cannot be
// sealed again.
func (s *secure) Write(b []byte) (int, error) {
	sent := 0
	if len(s.sealed) == 0 {
		var errno syscall.Errno
		if sent, errno = s.send(b); errno != 0 {
			return sent, errno
		}
	}
	s.sealed = append(s.sealed, b[sent:]...)
	return len(b), nil
}
