package frame

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"syscall"

	"google.golang.org/protobuf/proto"

	"raftrig/gateway/gatewaypb"
)

// Conn is a blocking client connection, for calls and tests but not for load.
type Conn struct {
	net.Conn
	ctx     context.Context
	in      *bufio.Reader
	release func() bool
}

// Dial connects to a node. The connection fails when ctx ends.
func Dial(ctx context.Context, addr netip.AddrPort) (*Conn, error) {
	tcp, err := new(net.Dialer).DialContext(ctx, "tcp", addr.String())
	if op := (*net.OpError)(nil); errors.As(err, &op) {
		return nil, op.Err // the caller names the address
	} else if err != nil {
		return nil, err
	}
	return &Conn{tcp, ctx, bufio.NewReader(tcp), context.AfterFunc(ctx, func() { tcp.Close() })}, nil
}

// Close implements net.Conn.
func (c *Conn) Close() error {
	c.release()
	return c.Conn.Close()
}

// ErrClosed means that the server has closed the connection.
var ErrClosed = errors.New("the server closed the connection")

func (c *Conn) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case c.ctx.Err() != nil:
		return fmt.Errorf("connected, but no answer in time: %w", c.ctx.Err())
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return ErrClosed
	}
	return err
}

// SendBytes writes b as it is.
func (c *Conn) SendBytes(b []byte) error {
	_, err := c.Write(b)
	return c.explain(err)
}

// Send writes one frame.
func (c *Conn) Send(kind Kind, m proto.Message) error {
	b, err := Append(nil, kind, m)
	if err != nil {
		return err
	}
	return c.SendBytes(b)
}

// CallError is the message of an Error frame.
type CallError struct {
	Message     string
	Unsupported bool
}

func (e CallError) Error() string { return e.Message }

// Is makes an unsupported call match errors.ErrUnsupported.
func (e CallError) Is(target error) bool { return e.Unsupported && target == errors.ErrUnsupported }

// Unexpected returns the error for a frame that is not of the kind wanted: a CallError
// for an Error frame.
func Unexpected(kind, want Kind, msg []byte) error {
	var e gatewaypb.Error
	if kind == Error && proto.Unmarshal(msg, &e) == nil {
		return CallError{e.Message, e.Unsupported}
	}
	return foreign(kind, want)
}

// maxError is less than the length that the start of an HTTP/2 connection would announce.
const maxError = 256 << 10

func foreign(kind, want Kind) error {
	return fmt.Errorf("a frame of kind %d instead of %d: check that the server runs with FRONTEND=common", kind, want)
}

// Receive reads one frame, which must be of the given kind.
func (c *Conn) Receive(want Kind, m proto.Message) error {
	var header [HeaderLen]byte
	if _, err := io.ReadFull(c.in, header[:]); err != nil {
		return c.explain(err)
	}
	kind, n, err := Header(header[:])
	if err != nil {
		return err
	}
	if kind != want && (kind != Error || n > maxError) {
		return foreign(kind, want)
	}
	msg := make([]byte, n)
	if _, err := io.ReadFull(c.in, msg); err != nil {
		return c.explain(err)
	}
	if kind != want {
		return Unexpected(kind, want, msg)
	}
	return proto.Unmarshal(msg, m)
}

// Call sends a request and reads its response.
func (c *Conn) Call(kind Kind, request, response proto.Message) error {
	if err := c.Send(kind, request); err != nil {
		return err
	}
	return c.Receive(kind, response)
}
