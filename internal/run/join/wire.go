package join

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// kind of a frame. A frame is its kind, the length of what follows in 4 bytes, big-endian,
// and that.
type kind byte

const (
	kindHello kind = iota + 1 // from one that joins: Hello
	kindTask                  // to it: Task
	kindReady                 // from it: all its lanes know a leader, or why they do not
	kindPing                  // to it
	kindPong                  // from it: its clock, and its time of day
	kindBegin                 // to it: the first instant, by its clock
	kindOpen                  // to it: when the warm-up ends, in nanoseconds from the first instant
	kindPart                  // from it, each second: a loadgen.Part
	kindStop                  // to it: send no more
	kindAbort                 // to it: wait for no replies
	kindEnd                   // from it: Ending, and then data
	kindData                  // of its history and endings; an empty one ends each
)

const (
	// maxFrameBytes bounds a frame, and maxHelloBytes one of somebody who is not known yet.
	maxFrameBytes = 4 << 20
	maxHelloBytes = 1 << 10
	// dataBytes is how much of a long text goes into a frame.
	dataBytes = 64 << 10
	// silence is how long the other side may say nothing while a run is under way, where it
	// has something to say each second.
	silence = 10 * time.Second
)

// conn carries frames. One goroutine reads, any may write.
type conn struct {
	net.Conn
	in      *bufio.Reader
	mu      sync.Mutex
	silence time.Duration
}

func newConn(c net.Conn) *conn {
	if tcp, ok := c.(*net.TCPConn); ok {
		// A host that has vanished does not answer.
		_ = tcp.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: silence / 2, Interval: time.Second, Count: 5})
		if raw, err := tcp.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) {
				_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(silence.Milliseconds()))
			})
		}
	}
	return &conn{Conn: c, in: bufio.NewReaderSize(c, dataBytes), silence: silence}
}

// write a frame; what the other side does not take in time is an error, and the end of the
// connection: without that frame it would have less than all, and not know.
func (c *conn) write(k kind, payload []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = c.SetWriteDeadline(time.Now().Add(c.silence))
	frame := make([]byte, 0, 5+len(payload))
	frame = append(frame, byte(k))
	frame = binary.BigEndian.AppendUint32(frame, uint32(len(payload)))
	_, err := c.Write(append(frame, payload...))
	if err != nil {
		c.Close()
	}
	return err
}

func (c *conn) say(k kind, what any) error {
	text, err := json.Marshal(what)
	if err != nil {
		return err
	}
	return c.write(k, text)
}

// read a frame that comes within the time, or at any time when that is 0.
func (c *conn) read(within time.Duration) (kind, []byte, error) {
	deadline := time.Time{}
	if within > 0 {
		deadline = time.Now().Add(within)
	}
	_ = c.SetReadDeadline(deadline)
	return readFrame(c.in, maxFrameBytes)
}

// hear reads a frame that has to be of this kind, into what.
func (c *conn) hear(k kind, what any, within time.Duration) error {
	got, text, err := c.read(within)
	if err == nil && got != k {
		err = errFrame
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(text, what)
}

var errFrame = errors.New("malformed message")

func readFrame(r io.Reader, most int) (kind, []byte, error) {
	var head [5]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, err
	}
	k, n := kind(head[0]), binary.BigEndian.Uint32(head[1:])
	if k < kindHello || k > kindData || int64(n) > int64(most) {
		return 0, nil, errFrame
	}
	payload := make([]byte, n)
	_, err := io.ReadFull(r, payload)
	return k, payload, err
}

// dataWriter writes a long text as frames.
type dataWriter struct{ *conn }

func (d dataWriter) Write(b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		next := min(len(b), n+dataBytes)
		err = d.write(kindData, b[n:next])
		n = next
	}
	return n, err
}

// end of the text.
func (d dataWriter) end() error { return d.write(kindData, nil) }

// dataReader reads it.
type dataReader struct {
	*conn
	rest []byte
	over bool
}

func (d *dataReader) Read(b []byte) (int, error) {
	if len(d.rest) == 0 && !d.over {
		k, text, err := d.conn.read(d.silence)
		if err == nil && k != kindData {
			err = errFrame
		}
		if err != nil {
			return 0, fmt.Errorf("truncated: %w", err)
		}
		d.rest, d.over = text, len(text) == 0
	}
	if d.over {
		return 0, io.EOF
	}
	n := copy(b, d.rest)
	d.rest = d.rest[n:]
	return n, nil
}
