//go:build linux

package sock

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ErrFull says that Fill has no room: the in buffer is full, and the protocol could
// not use any of it.
var ErrFull = errors.New("in buffer full")

// bufferBytes is the size of a buffer that none is named for.
const bufferBytes = 64 << 10

// Timeout ends a connection whose peer's host acknowledges nothing for so long, be
// it sent data, a full receive window or the probes of an idle connection.
const Timeout = 5 * time.Second

// Conn is a TCP connection. It is made once and may be dialed again after
// Close, with the same buffers.
type Conn struct {
	// Tag is the caller's, to find what a ready connection belongs to.
	Tag int

	fd     int // -1 when it is closed
	up     bool
	armed  bool // EPOLLOUT is asked for
	read   bool // the last Wait saw something to read
	poller *Poller
	err    error
	secure *secure // nil without TLS

	in       []byte // in[inR:inW] is unread
	inR, inW int
	out      []byte // out[outR:outW] is unsent
	outR     int
	outW     int
}

// NewConn makes the buffers of a connection; Poller.Dial opens it. In bounds the
// bytes read and not yet discarded, out those written and not yet taken by the
// socket; 0 stands for 64 KiB. A protocol that needs a whole frame before it can use
// any of it has room for its largest frame or more.
func NewConn(in, out int) *Conn {
	return &Conn{fd: -1, in: make([]byte, cmp.Or(in, bufferBytes)), out: make([]byte, cmp.Or(out, bufferBytes))}
}

// Dial starts to connect c, which must be closed, to addr and returns at once.
// Wait reports the connection when the attempt ended: then Connected is true
// or Err says why not. The caller keeps the deadline and closes the connection
// when it has passed. Bytes may be written before; they leave on connecting.
// After an error c is closed and may be dialed again.
func (p *Poller) Dial(c *Conn, addr netip.AddrPort) error {
	if c.fd >= 0 {
		panic("sock: Dial of an open connection")
	}
	c.inR, c.inW, c.outR, c.outW = 0, 0, 0, 0
	c.read, c.err, c.secure = false, nil, nil
	if err := c.dial(p, addr); err != nil {
		c.Close()
		return fmt.Errorf("connect %s: %w", addr, err)
	}
	return nil
}

func (c *Conn) dial(p *Poller, addr netip.AddrPort) error {
	remote, family := sockaddr(addr)
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.IPPROTO_TCP)
	if err != nil {
		return os.NewSyscallError("socket", err)
	}
	// Others, BBR above all, let a few packets at a time out, however small they are,
	// and a request that was sent waits here until its forerunners are acknowledged.
	// Every kernel has Reno, and lets every user have it.
	_ = unix.SetsockoptString(fd, unix.IPPROTO_TCP, unix.TCP_CONGESTION, "reno")
	c.fd = fd
	const probe = int(Timeout / time.Second / 5)
	for _, o := range [...]struct{ level, name, value int }{
		{unix.IPPROTO_TCP, unix.TCP_NODELAY, 1},
		// Without probes, a lane would never learn that a host it does not
		// send to has gone and come back.
		{unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1},
		{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, 2 * probe},
		{unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, probe},
		{unix.IPPROTO_TCP, unix.TCP_KEEPCNT, 3},
		{unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(Timeout.Milliseconds())},
	} {
		if err := unix.SetsockoptInt(fd, o.level, o.name, o.value); err != nil {
			return os.NewSyscallError("setsockopt", err)
		}
	}
	// One that is there at once is reported as writable like any other.
	if err := unix.Connect(fd, remote); err != nil && err != unix.EINPROGRESS && err != unix.EINTR {
		return err
	}
	c.armed = true
	return p.add(c)
}

func sockaddr(addr netip.AddrPort) (unix.Sockaddr, int) {
	a := addr.Addr().Unmap()
	if a.Is4() {
		return &unix.SockaddrInet4{Port: int(addr.Port()), Addr: a.As4()}, unix.AF_INET
	}
	return &unix.SockaddrInet6{Port: int(addr.Port()), Addr: a.As16()}, unix.AF_INET6
}

// Connected says whether the connection is up.
func (c *Conn) Connected() bool { return c.up }

// Err is what ended the connection: a failed connect, a read or write error,
// or io.EOF when the peer closed. It is nil while the connection lives, and
// stays until the next Dial.
func (c *Conn) Err() error { return c.err }

// Readable says whether the last Wait saw something to read and it has not
// been read since.
func (c *Conn) Readable() bool { return c.read }

// onEvents takes what epoll says of c and returns whether the caller must
// look at it.
func (c *Conn) onEvents(events uint32) bool {
	if !c.up {
		if events&(unix.EPOLLOUT|unix.EPOLLERR|unix.EPOLLHUP) == 0 && c.secure == nil {
			return false
		}
		if v, err := unix.GetsockoptInt(c.fd, unix.SOL_SOCKET, unix.SO_ERROR); err != nil || v != 0 {
			c.err = fmt.Errorf("connect: %w", cmp.Or(err, error(syscall.Errno(v))))
			return true
		}
		if c.secure != nil {
			done, err := c.secure.shake()
			if err == nil {
				err = c.flush()
			}
			if c.err = err; !done || err != nil {
				return err != nil
			}
		}
		c.up = true
		c.flush()
		c.read = events&unix.EPOLLIN != 0 // with TLS, what came behind the handshake was read
		return true
	}
	// EPOLLERR and EPOLLHUP are read like data: read tells the error.
	c.read = events&(unix.EPOLLIN|unix.EPOLLERR|unix.EPOLLHUP) != 0
	if events&unix.EPOLLOUT != 0 {
		c.flush()
	}
	return c.read || c.err != nil
}

// In is what has been read and not discarded; valid until the next Fill.
func (c *Conn) In() []byte { return c.in[c.inR:c.inW] }

// Discard drops the first n bytes of In.
func (c *Conn) Discard(n int) {
	if n < 0 || n > c.inW-c.inR {
		panic("sock: Discard beyond what was read")
	}
	c.inR += n
	if c.inR == c.inW {
		c.inR, c.inW = 0, 0
	}
}

// Fill reads once and returns how many bytes came; 0 and no error when there
// are none now. io.EOF says that the peer has closed; what was read before is
// still in In. A read error ends the connection as Err tells; ErrFull does not.
func (c *Conn) Fill() (int, error) {
	if c.err != nil {
		return 0, c.err
	}
	if !c.up {
		return 0, nil
	}
	if c.inR > 0 && len(c.in)-c.inW < len(c.in)/2 {
		c.inW = copy(c.in, c.in[c.inR:c.inW])
		c.inR = 0
	}
	if c.inW == len(c.in) {
		return 0, ErrFull
	}
	c.read = false
	if c.secure != nil {
		n, err := c.secure.fill(c.in[c.inW:])
		c.inW += n
		c.err = err
		return n, err
	}
	n, errno := recv(c.fd, c.in[c.inW:])
	switch {
	case errno == syscall.EAGAIN:
		return 0, nil
	case errno != 0:
		c.err = fmt.Errorf("read: %w", errno)
		return 0, c.err
	case n == 0:
		c.err = io.EOF
		return 0, c.err
	}
	c.inW += n
	return n, nil
}

// Room is how many bytes Write takes now.
func (c *Conn) Room() int { return len(c.out) - (c.outW - c.outR) }

// Pending is how many bytes were written and not yet taken by the socket.
func (c *Conn) Pending() int {
	n := c.outW - c.outR
	if c.secure != nil {
		n += len(c.secure.sealed)
	}
	return n
}

// Write copies b to the out buffer, whole or not at all: false says that there
// is no room for it now. Flush sends it.
func (c *Conn) Write(b []byte) bool {
	if len(b) > c.Room() {
		return false
	}
	c.outW += copy(c.Space(len(b))[:len(b)], b)
	return true
}

// Space returns an empty slice of the out buffer with room for n bytes, which
// must not exceed Room. What is appended to it and passed to Write, with no
// other call in between, is not copied.
func (c *Conn) Space(n int) []byte {
	if n > len(c.out)-c.outW {
		c.outW = copy(c.out, c.out[c.outR:c.outW])
		c.outR = 0
	}
	return c.out[c.outW : c.outW : c.outW+n]
}

// Flush hands the out buffer to the socket. What it does not take now leaves
// when Wait finds the socket writable. A write error ends the connection, as
// Err tells; what was read before stays in In.
func (c *Conn) Flush() error {
	if c.err != nil {
		return c.err
	}
	if !c.up || c.armed {
		return nil // Wait flushes when the socket can take it
	}
	return c.flush()
}

func (c *Conn) flush() error {
	if c.secure != nil {
		c.err = c.secure.flush()
		return c.err
	}
	for c.outR < c.outW {
		n, errno := send(c.fd, c.out[c.outR:c.outW])
		if errno == syscall.EAGAIN {
			return c.arm(true)
		} else if errno != 0 {
			c.err = fmt.Errorf("write: %w", errno)
			return c.err
		}
		c.outR += n
	}
	c.outR, c.outW = 0, 0
	return c.arm(false)
}

// arm asks for EPOLLOUT while the socket is full, and only then: level-
// triggered, it would otherwise be reported by every Wait.
func (c *Conn) arm(on bool) error {
	if c.armed == on {
		return nil
	}
	events := uint32(unix.EPOLLIN)
	if on {
		events |= unix.EPOLLOUT
	}
	if err := c.poller.control(unix.EPOLL_CTL_MOD, c, events); err != nil {
		c.err = err
		return err
	}
	c.armed = on
	return nil
}

// Close closes the connection at once; unsent bytes are lost. What was read
// stays in In, and Err keeps what it says, until the next Dial.
func (c *Conn) Close() {
	if c.secure != nil && c.secure.stop != nil {
		c.secure.stop()
	}
	if c.poller != nil {
		c.poller.remove(c)
	}
	if c.fd >= 0 {
		unix.Close(c.fd)
	}
	c.fd, c.up, c.read = -1, false, false
}

// recv and send are raw: on a non-blocking socket the calls cannot wait, so
// the scheduler need not be told, and no signal interrupts them. It saves a fifth to a third of an empty read
// (BenchmarkRead, medians of six: 0.67 us against 0.83 us and more through
// syscall.Read; read and recvfrom are alike).
func recv(fd int, b []byte) (int, syscall.Errno) {
	n, _, errno := syscall.RawSyscall6(unix.SYS_RECVFROM, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), 0, 0, 0)
	return int(n), errno
}

func send(fd int, b []byte) (int, syscall.Errno) {
	// MSG_NOSIGNAL: a broken connection is an error here, not a SIGPIPE.
	n, _, errno := syscall.RawSyscall6(unix.SYS_SENDTO, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), unix.MSG_NOSIGNAL, 0, 0)
	return int(n), errno
}
