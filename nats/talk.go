package nats

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"

	"raftrig/loadgen"
)

// maxMessage bounds a message that a talk takes: a value of 1 MiB, which JSON has in
// base64, and its headers.
const maxMessage = 2 << 20

// resendAfter exceeds the second after which a server retries a route.
const resendAfter = 2 * time.Second

// talk is a blocking connection for requests outside the load.
type talk struct {
	conn     net.Conn
	greeting greeting
	inbox    string
	requests int
	passive  bool
	in       []byte // in[read:] has come and was not used
	read     int
	frame    frame
	stop     func() bool
}

// dial connects and logs in to a server. The talk ends with ctx.
func (a *access) dial(ctx context.Context, addr netip.AddrPort) (*talk, error) {
	return a.dialAs(ctx, addr, a.login)
}

func (a *access) dialAs(ctx context.Context, addr netip.AddrPort, as login) (*talk, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr.String())
	if op := (*net.OpError)(nil); errors.As(err, &op) {
		return nil, op.Err // the caller names the address
	} else if err != nil {
		return nil, err
	}
	t := &talk{conn: conn, inbox: a.inbox(), passive: a.passive, in: make([]byte, 0, 64<<10)}
	t.endWith(ctx)
	if err := a.logIn(t, addr, as); err != nil {
		if t.close(); errors.Is(err, errServerFull) {
			return nil, fullError{t.greeting}
		}
		return nil, err
	}
	return t, nil
}

// fullError is errServerFull, with the greeting that came before it.
type fullError struct{ greeting greeting }

func (fullError) Error() string { return errServerFull.Error() }

// endWith closes the connection when ctx ends, unless t.stop is called before.
func (t *talk) endWith(ctx context.Context) {
	conn := t.conn
	t.stop = context.AfterFunc(ctx, func() { conn.Close() })
}

func (t *talk) close() {
	t.stop()
	t.conn.Close()
}

func (t *talk) startTLS(config *tls.Config) error {
	conn := tls.Client(t.conn, config)
	t.conn = conn
	return conn.Handshake()
}

// silentFor reports whether the server sends nothing for d.
func (t *talk) silentFor(d time.Duration) bool {
	_ = t.conn.SetReadDeadline(time.Now().Add(d))
	defer t.conn.SetReadDeadline(time.Time{})
	return errors.Is(t.fill(), os.ErrDeadlineExceeded)
}

func (t *talk) say(format string, args ...any) error {
	_, err := fmt.Fprintf(t.conn, format, args...)
	return err
}

// replyTo is the reply subject of the last request.
func (t *talk) replyTo() string { return fmt.Sprintf("%s.%d", t.inbox, t.requests) }

// request publishes to a subject, with a new reply subject.
func (t *talk) request(subject string, body any) error {
	var b []byte
	if body != nil { // some requests may not have one
		var err error
		if b, err = json.Marshal(body); err != nil {
			return err
		}
	}
	t.requests++
	return t.say("PUB %s %s %d\r\n%s\r\n", subject, t.replyTo(), len(b), b)
}

var errTimeout = errors.New("no answer in time")

func (t *talk) fill() error {
	if t.read > 0 {
		t.in, t.read = t.in[:copy(t.in, t.in[t.read:])], 0
	}
	if len(t.in) == cap(t.in) {
		t.in = append(t.in, 0)[:len(t.in)]
	}
	n, err := t.conn.Read(t.in[len(t.in):cap(t.in)])
	if t.in = t.in[:len(t.in)+n]; errors.Is(err, net.ErrClosed) {
		return errTimeout
	} else if n > 0 {
		return nil // the error comes again
	}
	return err
}

// decode reads the next frame into t.frame.
func (t *talk) decode() error {
	for {
		n, err := t.frame.decode(t.in[t.read:], maxMessage)
		if t.read += n; err != nil || n > 0 {
			return err
		}
		if err := t.fill(); err != nil {
			return err
		}
	}
}

// step is decode, and also handles PING and -ERR.
func (t *talk) step() error {
	if err := t.decode(); err != nil {
		return err
	}
	switch string(t.frame.verb) {
	case "PING":
		return t.say("PONG\r\n")
	case "-ERR":
		return serverError(t.frame.args, t.passive)
	}
	return nil
}

// ping waits for the server's PONG.
func (t *talk) ping() error {
	err := t.say("PING\r\n")
	for err == nil {
		if err = t.step(); string(t.frame.verb) == "PONG" {
			break
		}
	}
	return err
}

// next returns the next message, which is valid until the one after it.
func (t *talk) next() (*frame, error) {
	for {
		if err := t.step(); err != nil || t.frame.sub != 0 {
			return &t.frame, err
		}
	}
}

// errNobody answers, as before the cluster has a leader.
var errNobody = errors.New("JetStream has no leader yet")

// ask sends one request to the server at addr, and decodes the answer into v.
func (a *access) ask(ctx context.Context, addr netip.AddrPort, subject string, body, v any) error {
	t, err := a.dial(ctx, addr)
	if err != nil {
		return err
	}
	defer t.close()
	return t.ask(subject, body, v)
}

// insist repeats an idempotent request until it is answered or the talk ends. Servers drop
// requests and answers while a route between them is connecting.
func (t *talk) insist(subject string, body any) error {
	defer t.conn.SetReadDeadline(time.Time{})
	for {
		_ = t.conn.SetReadDeadline(time.Now().Add(resendAfter))
		if err := t.ask(subject, body, new(struct{})); !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		t.requests-- // with the same reply subject, a late answer still counts
	}
}

func (t *talk) ask(subject string, body, v any) error {
	if err := t.request(subject, body); err != nil {
		return err
	}
	f, err := t.next()
	for err == nil && string(f.subject) != t.replyTo() { // several servers may answer one request
		f, err = t.next()
	}
	if err != nil {
		return err
	}
	return f.answer(v)
}

// answer decodes the API's answer into v, or returns its refusal.
func (f *frame) answer(v any) error {
	if bytes.HasPrefix(f.headers, noResponders) {
		return errNobody
	}
	var says struct {
		Error *apiError `json:"error"`
	}
	if err := json.Unmarshal(f.payload, &says); err != nil {
		return err
	}
	if says.Error != nil && says.Error.ErrCode == noJetStream {
		return &loadgen.AccessError{Text: "the login's account has no JetStream, as is true of the system account: set LOGIN to a user of the application's account"}
	} else if says.Error != nil {
		return says.Error
	}
	return json.Unmarshal(f.payload, v)
}
