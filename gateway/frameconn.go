package gateway

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/epoll"
	"raftrig/gateway/internal/frame"
)

// frameConn carries a stream over a proposal connection of the common front end.
type frameConn struct {
	*stream
	front     *frameServer
	bounded   *boundedConn
	hangUp    func()      // has serveProposals return
	backlog   chan []byte // frames that found no room
	scheduled atomic.Bool // it is in frameServer.dirty

	// in is the reader's, or the connection's own goroutine's while it is paused.
	in frame.Splitter

	// These are the writer's.
	out      outbox
	left     int    // proposals without a sent answer
	sending  bool   // out is finished and not yet sent in full
	lastPart bool   // encoded is its last message
	encoded  []byte // a frame, of which unsent is the rest
	unsent   []byte

	io     sync.Mutex // held during system calls, so that fd is not closed and reused meanwhile
	fd     int        // -1 when closed
	paused bool       // it is not read, for lack of room
	full   bool       // the socket did not take all of a frame
}

// serveProposals returns when the connection ends. first has been read from it.
func (f *frameServer) serveProposals(bounded *boundedConn, first []byte) {
	accepted := bounded.Conn.(*acceptedConn)
	fd, err := epoll.Detach(accepted.Conn)
	if err != nil {
		return
	}
	c := &frameConn{front: f, bounded: bounded, hangUp: accepted.close, backlog: make(chan []byte, 1), out: newOutbox(), fd: fd, paused: true}
	c.stream = f.newStream(accepted.RemoteAddr().String(), c.schedule)
	f.register(fd, c)
	defer c.close()
	if f.sockets.Control(unix.EPOLL_CTL_ADD, fd, 0) != nil {
		return
	}
	c.begin()
	defer c.end()
	defer context.AfterFunc(accepted.open, c.end)() // reserve may be waiting
	c.schedule()                                    // the first response reports the leader

	in := f.newRequest()
	for backlog := first; ; {
		rest, err := c.receive(backlog, in, true)
		if err != nil {
			return
		}
		// There is a rest only when the node stops; the writer then hangs up.
		c.set(&c.paused, rest != nil)
		select {
		case backlog = <-c.backlog:
		case <-accepted.open.Done():
			return
		}
	}
}

func (c *frameConn) close() {
	c.io.Lock()
	defer c.io.Unlock()
	c.front.register(c.fd, nil)
	_ = c.front.sockets.Control(unix.EPOLL_CTL_DEL, c.fd, 0)
	unix.Close(c.fd)
	c.fd = -1
}

// set changes paused or full, and the events that follow from them.
func (c *frameConn) set(flag *bool, on bool) {
	c.io.Lock()
	defer c.io.Unlock()
	*flag = on
	c.arm()
}

// arm requires the lock.
func (c *frameConn) arm() {
	if c.fd < 0 {
		return
	}
	var events uint32
	if !c.paused {
		events |= unix.EPOLLIN | unix.EPOLLRDHUP
	}
	if c.full {
		events |= unix.EPOLLOUT
	}
	if c.front.sockets.Control(unix.EPOLL_CTL_MOD, c.fd, events) != nil {
		c.hangUp()
	}
}

// ready handles the socket's events.
func (c *frameConn) ready(events uint32, buf []byte, in *request) {
	if events&unix.EPOLLOUT != 0 {
		c.set(&c.full, false)
		c.schedule()
	}
	n, errno := 0, unix.EAGAIN
	c.io.Lock()
	if c.fd >= 0 && !c.paused {
		if space := c.in.Space(); space != nil {
			buf = space
		}
		n, errno = epoll.Recv(c.fd, buf)
		if n == len(buf) || n > 0 && events&unix.EPOLLRDHUP != 0 {
			c.arm() // no further edge would report the rest, or the end of input
		}
	} else if events&(unix.EPOLLHUP|unix.EPOLLERR) != 0 {
		errno = unix.ECONNRESET
	}
	c.io.Unlock()
	if errno == unix.EAGAIN {
		return
	}
	if errno != 0 || n == 0 {
		c.drop()
		return
	}
	c.bounded.hear()
	rest, err := c.receive(buf[:n], in, false)
	if err != nil {
		c.drop()
		return
	}
	if rest != nil {
		c.set(&c.paused, true)
		c.backlog <- rest
	}
}

// drop ends the connection. Nothing is read from it meanwhile.
func (c *frameConn) drop() {
	c.set(&c.paused, true)
	c.hangUp()
}

var errNotProposal = errors.New("a call on a proposal connection")

// receive submits the proposals in b. If a frame finds no room, it returns a copy of that
// frame and all that follows.
func (c *frameConn) receive(b []byte, in *request, wait bool) (rest []byte, err error) {
	for len(b) > 0 {
		kind, msg, ok, err := c.in.Next(&b)
		if !ok {
			return nil, err
		}
		if kind != frame.Propose {
			return nil, errNotProposal
		}
		// The library and the state machine keep the commands.
		if err := in.decode(c.in.Keep(msg)); err != nil {
			return nil, err
		}
		if len(in.proposals) == 0 {
			continue
		}
		if !c.reserve(in, wait) {
			rest = append(frame.Begin(nil, kind), msg...)
			frame.Seal(rest)
			return append(rest, b...), nil
		}
		c.submit(in)
	}
	return nil, nil
}

// schedule is the stream's wake.
func (c *frameConn) schedule() {
	if !c.scheduled.Load() && !c.scheduled.Swap(true) {
		c.front.schedule(c)
	}
}

// collect takes the answers that have gathered, unless earlier ones are still being sent.
func (c *frameConn) collect() {
	c.scheduled.Store(false)
	if !c.sending {
		c.left = c.take(&c.out)
	}
}

// flush sends what collect has taken, as far as the socket takes it.
func (c *frameConn) flush(now Leadership, stopping bool) {
	resumed := c.sending
	if c.sending = resumed || c.finish(&c.out, now); c.sending {
		if !c.send() {
			return
		}
		c.sending, c.lastPart, c.left = false, false, c.sent(&c.out)
	}
	if resumed {
		c.schedule() // for what has gathered meanwhile
	} else if stopping && c.left == 0 {
		c.hangUp()
	}
}

// send reports whether the socket has taken the whole response.
func (c *frameConn) send() bool {
	for len(c.unsent) > 0 || !c.lastPart {
		if len(c.unsent) == 0 {
			var m *gatewaypb.ProposeResponse
			m, c.lastPart = c.out.part()
			c.encoded = appendResponse(frame.Begin(c.encoded[:0], frame.Propose), m)
			frame.Seal(c.encoded)
			c.unsent = c.encoded
		}
		n, errno := 0, unix.EPIPE
		c.io.Lock()
		if c.fd >= 0 {
			n, errno = epoll.Send(c.fd, c.unsent)
		}
		c.io.Unlock()
		if errno == unix.EAGAIN {
			c.set(&c.full, true)
			return false
		} else if errno != 0 {
			c.drop()
			return false
		}
		c.unsent = c.unsent[n:]
	}
	return true
}
