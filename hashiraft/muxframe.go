package hashiraft

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"sync"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"raftrig/gateway"
)

// The kinds of reply.
const (
	kindResponse = 0x80 + iota
	kindError    // the body is its text
)

// envelope precedes a message on a connection of the mux. On the wire, it is the length of the
// body and then these fields, in little-endian order. The body is msgpack.
type envelope struct {
	group uint32
	call  uint64 // numbers a connection's requests, and is repeated in the reply
	kind  byte
}

const envelopeLen = 4 + 4 + 8 + 1

// bodyFormat omits the names of fields, which would be most of a heartbeat.
var bodyFormat = func() *codec.MsgpackHandle {
	h := new(codec.MsgpackHandle)
	h.StructToArray = true
	return h
}()

// frameWriter writes messages to a connection.
type frameWriter struct {
	conn net.Conn
	enc  *codec.Encoder
	body []byte
	out  []byte
}

func newFrameWriter(conn net.Conn) *frameWriter {
	w := &frameWriter{conn: conn}
	w.enc = codec.NewEncoderBytes(&w.body, bodyFormat)
	return w
}

// write may keep the message until flush.
func (w *frameWriter) write(e envelope, body any) error {
	w.enc.ResetBytes(&w.body)
	if err := w.enc.Encode(body); err != nil {
		return err
	}
	w.out = binary.LittleEndian.AppendUint32(w.out, uint32(len(w.body)))
	w.out = binary.LittleEndian.AppendUint32(w.out, e.group)
	w.out = append(binary.LittleEndian.AppendUint64(w.out, e.call), e.kind)
	w.out = append(w.out, w.body...)
	if len(w.out) < receiveBytes {
		return nil
	}
	return w.flush()
}

func (w *frameWriter) flush() error {
	if len(w.out) == 0 {
		return nil
	}
	w.conn.SetWriteDeadline(time.Now().Add(rpcTimeout))
	_, err := w.conn.Write(w.out)
	w.out = w.out[:0]
	if cap(w.out) > keptBufferBytes {
		w.out, w.body = nil, nil
	}
	return err
}

// keptBufferBytes is the largest buffer that a connection keeps for the next message.
const keptBufferBytes = 16 << 20

// frameReader reads messages from a connection.
type frameReader struct {
	*bufio.Reader
	dec  *codec.Decoder // of the last message's body
	body bytes.Buffer
}

func newFrameReader(conn io.Reader) *frameReader {
	return &frameReader{Reader: bufio.NewReaderSize(conn, receiveBytes/4), dec: codec.NewDecoderBytes(nil, bodyFormat)}
}

// next reads a message. Its buffer grows with the bytes that arrive, not with those announced.
func (r *frameReader) next() (e envelope, err error) {
	b, err := r.Peek(envelopeLen)
	if err != nil {
		return e, io.EOF // the peer is gone
	}
	length := binary.LittleEndian.Uint32(b)
	e = envelope{binary.LittleEndian.Uint32(b[4:]), binary.LittleEndian.Uint64(b[8:]), b[16]}
	if length > maxRequestBytes {
		return e, fmt.Errorf("a message of %d bytes: at most %d are allowed", length, maxRequestBytes)
	}
	r.Discard(envelopeLen)
	if r.body.Reset(); r.body.Cap() > keptBufferBytes {
		r.body = bytes.Buffer{}
	}
	if _, err := io.CopyN(&r.body, r.Reader, int64(length)); err != nil {
		return e, err
	}
	r.dec.ResetBytes(r.body.Bytes())
	return e, nil
}

// reply decodes the last message as a reply, and returns the peer's error if it is one.
func (r *frameReader) reply(e envelope, response any) error {
	switch e.kind {
	case kindResponse:
		return r.dec.Decode(response)
	case kindError:
		var text string
		if err := r.dec.Decode(&text); err != nil {
			return err
		}
		return errors.New(text)
	}
	return fmt.Errorf("a reply of kind %d: not a node", e.kind)
}

// outbox holds what the groups have for a connection's writer, which sends all of it at once.
type outbox[T any] struct {
	filled chan struct{} // a token: put was called
	limit  int

	mu    sync.Mutex
	items []T
}

func newOutbox[T any](limit int) *outbox[T] {
	return &outbox[T]{filled: make(chan struct{}, 1), limit: limit}
}

// put reports whether there was room.
func (o *outbox[T]) put(item T) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.items) >= o.limit {
		return false
	}
	o.items = append(o.items, item)
	gateway.Notify(o.filled)
	return true
}

// take returns all items, and reuses the slice that it has returned before.
func (o *outbox[T]) take(done []T) []T {
	clear(done)
	// The writer runs right after the first group that wakes it. Yielding lets the other groups
	// that are ready share its system call.
	runtime.Gosched()
	o.mu.Lock()
	defer o.mu.Unlock()
	items := o.items
	o.items = done[:0]
	return items
}
