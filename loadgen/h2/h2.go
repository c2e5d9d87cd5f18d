// Package h2 is the client's half of gRPC over HTTP/2 (RFC 9113) for a client that
// polls its sockets: a state machine without I/O and without a goroutine. What has
// been read goes into [Conn.Receive], what is to be sent goes to an [Output]. A
// connection carries any number of streams, one that lives as long as it does or
// one for each call, and nothing is allocated for a message or a call.
package h2

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc/codes"

	"raftrig/internal/text/secret"
)

const (
	// FrameHeaderLen and PrefixLen are the lengths of what stands before a frame
	// and before a gRPC message, in bytes.
	FrameHeaderLen = 9
	PrefixLen      = 5

	// frameMax is the largest frame we accept: the protocol's initial value,
	// which we do not raise.
	frameMax = 16384
	// recvWindow is what a server may send before we acknowledge any of it.
	// Answers are small; the window never limits a run.
	recvWindow = 4 << 20
	// responseMax bounds one gRPC message from the server.
	responseMax = 2 << 20
	// headerMax bounds a header block, compressed and not.
	headerMax = 64 << 10
	// windowMax is the largest flow-control window of the protocol.
	windowMax = 1<<31 - 1
	// reserve is the room for the frame headers of a message, the headers of a
	// stream and control frames.
	reserve = 256
)

// Output takes the bytes to send; *sock.Conn is one.
type Output interface {
	Room() int
	// Write takes all of b or, returning false, nothing.
	Write(b []byte) bool
}

// Handler takes what comes over the streams of a connection. An error of either
// method ends the connection.
type Handler interface {
	// Message takes a gRPC message, and must not keep its bytes.
	Message(s *Stream, b []byte) error
	// End: the node has ended s, which may be opened again.
	End(s *Stream, how Status) error
}

// Status is how a node ended a stream.
type Status struct {
	Code codes.Code
	Text string
	// Reset is why the stream ended without a status, if it did. After
	// REFUSED_STREAM the node has certainly not looked at the request.
	Reset http2.ErrCode
}

func (s Status) Error() string {
	if s.Reset != http2.ErrCodeNo {
		return fmt.Sprintf("the node reset the stream: %v", s.Reset)
	}
	return fmt.Sprintf("the node ended the stream: %v %q", s.Code, secret.Head(s.Text, 200))
}

// Stream is one of a connection. It is the caller's, for one call after the other.
type Stream struct {
	// Call is the caller's, to find what a stream belongs to.
	Call uint32

	id       uint32
	spent    int64  // of the window for sending, which may be negative
	unacked  int64  // bytes received since the last WINDOW_UPDATE
	answered bool   // the response's HEADERS have come
	partial  []byte // the beginning of a message whose rest has not come
}

// Conn is the client's end of a connection.
type Conn struct {
	// Draining: the node takes no new streams, and ends those it has.
	Draining bool
	// Metadata goes with each call.
	Metadata []hpack.HeaderField
	// MaxMessage bounds one message from the server, in bytes. New sets it to 2 MiB.
	MaxMessage uint32

	out       Output
	handler   Handler
	authority string
	frames    *http2.Framer
	streams   []*Stream // by their ids, modulo; so many that the next place is mostly free
	next      uint32    // id

	window   int64 // for sending
	initial  int64 // the peer's SETTINGS_INITIAL_WINDOW_SIZE
	maxFrame int   // the peer's SETTINGS_MAX_FRAME_SIZE
	unacked  int64

	settled bool // the peer's SETTINGS have come
	// While a header block goes on, heads is its stream.
	heads   *Stream
	ends    bool // with it the stream
	block   []byte
	decoder *hpack.Decoder
	fields  map[string]string
	size    uint32 // of them

	request bytes.Buffer // of encoder
	encoder *hpack.Encoder
}

// New begins a connection to authority (host:port) for so many streams at a time.
func New(out Output, authority string, streams int, h Handler) (*Conn, error) {
	c := &Conn{out: out, handler: h, authority: authority, streams: make([]*Stream, 4*streams), next: 1,
		window: 65535, initial: 65535, maxFrame: frameMax, MaxMessage: responseMax}
	c.frames = http2.NewFramer(writer{out}, nil)
	c.encoder = hpack.NewEncoder(&c.request)
	c.fields = make(map[string]string)
	c.decoder = hpack.NewDecoder(4096, func(f hpack.HeaderField) {
		c.size += f.Size()
		c.fields[f.Name] = f.Value
	})
	c.decoder.SetMaxStringLength(headerMax)
	out.Write([]byte(http2.ClientPreface))
	return c, errors.Join(c.frames.WriteSettings(
		http2.Setting{ID: http2.SettingEnablePush},
		http2.Setting{ID: http2.SettingInitialWindowSize, Val: recvWindow},
		http2.Setting{ID: http2.SettingMaxHeaderListSize, Val: headerMax},
	), c.frames.WriteWindowUpdate(0, recvWindow-65535))
}

// writer is an Output for a Framer.
type writer struct{ Output }

func (w writer) Write(b []byte) (int, error) {
	if !w.Output.Write(b) {
		// Only a peer that provokes more control frames than it reads gets here.
		return 0, violated(http2.ErrCodeEnhanceYourCalm, "the node requests acknowledgements faster than it reads them")
	}
	return len(b), nil
}

// Room is how many bytes of messages could be sent at once over s, nil for a stream
// that is yet to be opened. When it is positive one can be opened.
func (c *Conn) Room(s *Stream) int {
	window := c.initial
	if s != nil {
		window -= s.spent
	}
	return int(min(c.window, window, int64(c.out.Room()-reserve)))
}

// Open s for a call of the method at path, /package.Service/Method.
func (c *Conn) Open(s *Stream, path string) error {
	for c.streams[c.place(c.next)] != nil {
		c.next += 2
	}
	*s = Stream{Call: s.Call, id: c.next, partial: s.partial[:0]}
	c.streams[c.place(s.id)] = s
	c.next += 2
	c.Draining = c.Draining || c.next > windowMax-2*uint32(len(c.streams)) // the ids come to their end
	c.request.Reset()
	for _, fields := range [...][]hpack.HeaderField{{
		{Name: ":method", Value: "POST"},
		{Name: ":scheme", Value: "http"},
		{Name: ":path", Value: path},
		{Name: ":authority", Value: c.authority},
		{Name: "content-type", Value: "application/grpc"},
		{Name: "user-agent", Value: "raftrig"},
		{Name: "te", Value: "trailers"},
	}, c.Metadata} {
		for _, f := range fields {
			if err := c.encoder.WriteField(f); err != nil {
				return err
			}
		}
	}
	return c.frames.WriteHeaders(http2.HeadersFrameParam{StreamID: s.id, BlockFragment: c.request.Bytes(), EndHeaders: true})
}

func (c *Conn) place(id uint32) int { return int(id/2) % len(c.streams) }

// Seal completes a message, which begins with PrefixLen bytes for this.
func Seal(msg []byte) { binary.BigEndian.PutUint32(msg[1:], uint32(len(msg)-PrefixLen)) }

// Send as much of b as the windows and the output have room for, and return the
// rest. With last, nothing follows on s when all has been sent.
func (c *Conn) Send(s *Stream, b []byte, last bool) (rest []byte) {
	for len(b) > 0 {
		n := int(min(int64(len(b)), int64(c.maxFrame), c.window, c.initial-s.spent, int64(c.out.Room()-FrameHeaderLen)))
		if n <= 0 || c.frames.WriteData(s.id, last && n == len(b), b[:n]) != nil {
			break
		}
		c.window -= int64(n)
		s.spent += int64(n)
		b = b[n:]
	}
	return b
}

// violation is what a peer did against the protocol.
type violation struct {
	code http2.ErrCode
	text string
}

func (v *violation) Error() string { return v.text }

func violated(code http2.ErrCode, format string, args ...any) error {
	return &violation{code, fmt.Sprintf(format, args...)}
}

// Receive takes the frames that are complete in b and returns how many bytes they
// had. After an error the connection is of no use: the peer is told why in a GOAWAY,
// which is to be flushed.
func (c *Conn) Receive(b []byte) (used int, err error) {
	for err == nil && len(b)-used >= FrameHeaderLen {
		f := b[used:]
		length := int(f[0])<<16 | int(binary.BigEndian.Uint16(f[1:]))
		typ, flags := http2.FrameType(f[3]), http2.Flags(f[4])
		switch {
		case !c.settled && (typ != http2.FrameSettings || flags.Has(http2.FlagSettingsAck)):
			err = violated(http2.ErrCodeProtocol, "not HTTP/2: the connection does not begin with SETTINGS")
		case length > frameMax:
			err = violated(http2.ErrCodeFrameSize, "a frame of %d bytes, more than %d", length, frameMax)
		case len(f) < FrameHeaderLen+length:
			return used, nil
		default:
			err = c.frame(typ, flags, binary.BigEndian.Uint32(f[5:])&(1<<31-1), f[FrameHeaderLen:FrameHeaderLen+length])
			used += FrameHeaderLen + length
		}
	}
	if err != nil {
		code := http2.ErrCodeProtocol
		if v := (*violation)(nil); errors.As(err, &v) {
			code = v.code
		}
		_ = c.frames.WriteGoAway(0, code, nil)
	}
	return used, err
}

// frameLen has the lengths of the frames that have one of their own.
var frameLen = [256]int{http2.FramePriority: 5, http2.FrameRSTStream: 4, http2.FramePing: 8, http2.FrameWindowUpdate: 4}

func (c *Conn) frame(typ http2.FrameType, flags http2.Flags, id uint32, p []byte) error {
	if c.heads != nil && (typ != http2.FrameContinuation || id != c.heads.id) {
		return violated(http2.ErrCodeProtocol, "%v within a header block", typ)
	}
	s := c.streams[c.place(id)]
	if s != nil && s.id != id {
		s = nil // it has ended
	}
	answer := typ == http2.FrameData || typ == http2.FrameHeaders
	ofStream := answer || typ == http2.FrameRSTStream || typ == http2.FrameWindowUpdate && id != 0
	switch {
	case id != 0 && (typ == http2.FrameSettings || typ == http2.FramePing || typ == http2.FrameGoAway):
		return violated(http2.ErrCodeProtocol, "%v on stream %d", typ, id)
	case ofStream && (id%2 == 0 || id >= c.next):
		return violated(http2.ErrCodeProtocol, "%v on stream %d, which was never opened", typ, id)
	case answer && s == nil:
		return violated(http2.ErrCodeStreamClosed, "%v on stream %d, which has ended", typ, id)
	}
	if want := frameLen[typ]; want > 0 && len(p) != want {
		return violated(http2.ErrCodeFrameSize, "%v of %d bytes", typ, len(p))
	}
	switch typ {
	case http2.FrameData:
		return c.onData(s, flags, p)
	case http2.FrameHeaders:
		body, err := unpadded(flags, p)
		if err != nil {
			return err
		}
		if flags.Has(http2.FlagHeadersPriority) {
			if len(body) < 5 {
				return violated(http2.ErrCodeFrameSize, "HEADERS too short for their priority")
			}
			body = body[5:]
		}
		c.block, c.heads, c.ends = c.block[:0], s, flags.Has(http2.FlagHeadersEndStream)
		return c.onBlock(flags, body)
	case http2.FrameContinuation:
		if c.heads == nil {
			return violated(http2.ErrCodeProtocol, "CONTINUATION without HEADERS")
		}
		return c.onBlock(flags, p)
	case http2.FrameRSTStream:
		if s != nil {
			return c.end(s, Status{Code: codes.Unknown, Reset: http2.ErrCode(binary.BigEndian.Uint32(p))})
		}
	case http2.FrameSettings:
		return c.onSettings(flags, p)
	case http2.FramePushPromise:
		return violated(http2.ErrCodeProtocol, "PUSH_PROMISE, which we disabled")
	case http2.FramePing:
		if !flags.Has(http2.FlagPingAck) {
			return c.frames.WritePing(true, [8]byte(p))
		}
	case http2.FrameGoAway:
		return c.onGoAway(p)
	case http2.FrameWindowUpdate:
		return c.onWindowUpdate(id, s, p)
	}
	return nil // types we do not know are skipped
}

func unpadded(flags http2.Flags, p []byte) ([]byte, error) {
	if !flags.Has(http2.FlagDataPadded) {
		return p, nil
	}
	if len(p) == 0 || int(p[0]) >= len(p) {
		return nil, violated(http2.ErrCodeProtocol, "padding longer than its frame")
	}
	return p[1 : len(p)-int(p[0])], nil
}

func (c *Conn) onSettings(flags http2.Flags, p []byte) error {
	switch ack := flags.Has(http2.FlagSettingsAck); {
	case ack && len(p) > 0:
		return violated(http2.ErrCodeFrameSize, "SETTINGS acknowledged with %d bytes", len(p))
	case len(p)%6 != 0:
		return violated(http2.ErrCodeFrameSize, "SETTINGS of %d bytes", len(p))
	case ack:
		return nil
	}
	for ; len(p) > 0; p = p[6:] {
		set := http2.Setting{ID: http2.SettingID(binary.BigEndian.Uint16(p)), Val: binary.BigEndian.Uint32(p[2:])}
		code := http2.ConnectionError(http2.ErrCodeProtocol)
		if errors.As(set.Valid(), &code) || set.ID == http2.SettingEnablePush && set.Val != 0 { // from a server
			return violated(http2.ErrCode(code), "SETTINGS with %v %d", set.ID, set.Val)
		}
		switch set.ID {
		case http2.SettingHeaderTableSize:
			c.encoder.SetMaxDynamicTableSizeLimit(set.Val)
		case http2.SettingInitialWindowSize:
			c.initial = int64(set.Val)
		case http2.SettingMaxFrameSize:
			c.maxFrame = int(set.Val)
		}
	}
	c.settled = true
	return c.frames.WriteSettingsAck()
}

func (c *Conn) onGoAway(p []byte) error {
	if len(p) < 8 {
		return violated(http2.ErrCodeFrameSize, "GOAWAY of %d bytes", len(p))
	}
	last, code := binary.BigEndian.Uint32(p)&(1<<31-1), http2.ErrCode(binary.BigEndian.Uint32(p[4:]))
	if code != http2.ErrCodeNo {
		text := p[8:]
		return fmt.Errorf("the node is closing the connection: %v %q", code, text[:min(len(text), 200)])
	}
	c.Draining = true
	for _, s := range c.streams {
		if s != nil && s.id > last {
			if err := c.end(s, Status{Code: codes.Unavailable, Reset: http2.ErrCodeRefusedStream}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *Conn) onWindowUpdate(id uint32, s *Stream, p []byte) error {
	n := int64(binary.BigEndian.Uint32(p) & (1<<31 - 1))
	if n == 0 {
		return violated(http2.ErrCodeProtocol, "WINDOW_UPDATE by 0")
	}
	window := c.window
	if id == 0 {
		c.window += n
		window = c.window
	} else if s != nil {
		s.spent -= n
		window = c.initial - s.spent
	}
	if window > windowMax {
		return violated(http2.ErrCodeFlowControl, "WINDOW_UPDATE makes the window %d", window)
	}
	return nil
}

func (c *Conn) onBlock(flags http2.Flags, fragment []byte) error {
	if len(c.block)+len(fragment) > headerMax {
		return violated(http2.ErrCodeEnhanceYourCalm, "a header block of more than %d bytes", headerMax)
	}
	c.block = append(c.block, fragment...)
	if !flags.Has(http2.FlagHeadersEndHeaders) {
		return nil
	}
	s := c.heads
	c.heads, c.size = nil, 0
	clear(c.fields)
	_, err := c.decoder.Write(c.block)
	if err := errors.Join(err, c.decoder.Close()); err != nil {
		return violated(http2.ErrCodeCompression, "header block: %v", err)
	}
	if c.size > headerMax {
		return violated(http2.ErrCodeEnhanceYourCalm, "headers of more than %d bytes", headerMax)
	}
	return c.onHeaders(s)
}

func (c *Conn) onHeaders(s *Stream) error {
	if !s.answered {
		http, content := c.fields[":status"], c.fields["content-type"]
		if len(http) == 3 && http[0] == '1' && !c.ends {
			return nil // informational
		}
		if http != "200" || !strings.HasPrefix(content, "application/grpc") {
			return fmt.Errorf("not a gRPC server: HTTP status %.20q, content type %.40q", http, content)
		}
		s.answered = true
		if !c.ends {
			return nil
		}
	}
	if !c.ends {
		return violated(http2.ErrCodeProtocol, "HEADERS within the stream")
	}
	code, err := strconv.ParseUint(c.fields["grpc-status"], 10, 32)
	if err != nil {
		return violated(http2.ErrCodeProtocol, "the stream ended with grpc-status %.20q", c.fields["grpc-status"])
	}
	text, err := url.PathUnescape(c.fields["grpc-message"])
	if err != nil {
		text = c.fields["grpc-message"]
	}
	return c.end(s, Status{Code: codes.Code(code), Text: text})
}

func (c *Conn) end(s *Stream, how Status) error {
	c.streams[c.place(s.id)] = nil
	return c.handler.End(s, how)
}

func (c *Conn) onData(s *Stream, flags http2.Flags, p []byte) error {
	if !s.answered {
		return violated(http2.ErrCodeProtocol, "DATA before HEADERS")
	}
	c.unacked += int64(len(p))
	s.unacked += int64(len(p))
	if c.unacked > recvWindow || s.unacked > recvWindow {
		return violated(http2.ErrCodeFlowControl, "more DATA than the window of %d bytes", recvWindow)
	}
	body, err := unpadded(flags, p)
	if err != nil {
		return err
	}
	if err := c.messages(s, body); err != nil {
		return err
	}
	if flags.Has(http2.FlagDataEndStream) {
		return violated(http2.ErrCodeProtocol, "the stream ended without grpc-status")
	}
	return errors.Join(c.grant(0, &c.unacked), c.grant(s.id, &s.unacked))
}

// grant gives back the window for what has been received, once it is half of it.
func (c *Conn) grant(id uint32, unacked *int64) error {
	n := *unacked
	if n < recvWindow/2 {
		return nil
	}
	*unacked = 0
	return c.frames.WriteWindowUpdate(id, uint32(n))
}

// messages cuts messages out of the stream's bytes. A message within one frame
// is passed on where it lies; only one that spans frames is copied.
func (c *Conn) messages(s *Stream, b []byte) error {
	if len(s.partial) > 0 {
		s.partial = append(s.partial, b...)
		b = s.partial
	}
	for len(b) >= PrefixLen {
		n := binary.BigEndian.Uint32(b[1:])
		if b[0] != 0 {
			return violated(http2.ErrCodeProtocol, "a message with compression flag %d, which we did not offer", b[0])
		} else if n > c.MaxMessage {
			return violated(http2.ErrCodeEnhanceYourCalm, "a message of %d bytes, more than %d", n, c.MaxMessage)
		}
		end := PrefixLen + int(n)
		if end > len(b) {
			break
		}
		if err := c.handler.Message(s, b[PrefixLen:end]); err != nil {
			return err
		}
		b = b[end:]
	}
	if len(b) != len(s.partial) {
		s.partial = append(s.partial[:0], b...)
	}
	return nil
}
