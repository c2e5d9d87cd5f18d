package etcd

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	"raftrig/loadgen/nodegrpc"
)

// login is shared by all lanes and status queries. Any member accepts a token, and each
// Authenticate call costs a bcrypt hash, so one token is used until it expires.
type login struct {
	user, password string
	token          atomic.Pointer[token] // nil if there is none, or it was rejected
	renewing       sync.Mutex            // not taken by lanes
}

type token struct {
	text    string
	headers []hpack.HeaderField // of a request
	renewAt time.Time           // zero if it expires only when idle
}

// anonymous is the token of a client without a login.
var anonymous = &token{headers: []hpack.HeaderField{hasLeader}}

// current returns nil if the client must log in first.
func (l *login) current() *token {
	if l.user == "" {
		return anonymous
	}
	return l.token.Load()
}

// reject drops t, unless it has been replaced already.
func (l *login) reject(t *token) { l.token.CompareAndSwap(t, nil) }

func (l *login) appendRequest(b []byte) []byte {
	return appendBytes(appendBytes(b, 1, l.user), 2, l.password)
}

// accept takes the token from the answer to Authenticate.
func (l *login) accept(answer []byte) (*token, error) {
	t := new(token)
	if err := fields(answer, func(field protowire.Number, _ uint64, b []byte) {
		if field == 2 {
			t.text = string(b)
		}
	}); err != nil {
		return nil, err
	}
	t.headers = []hpack.HeaderField{hasLeader, {Name: "token", Value: t.text}}
	// A JWT expires even while it is in use.
	if parts := strings.Split(t.text, "."); len(parts) == 3 {
		var claims struct{ Exp int64 }
		if text, err := base64.RawURLEncoding.DecodeString(parts[1]); err == nil && json.Unmarshal(text, &claims) == nil {
			if left := time.Until(time.Unix(claims.Exp, 0)); left > 0 { // otherwise the clocks differ
				t.renewAt = time.Now().Add(left / 2)
			}
		}
	}
	l.token.Store(t)
	return t, nil
}

// expired reports whether an error asks for a new token. The request was not applied.
func expired(code codes.Code, text string) bool {
	return code == codes.Unauthenticated || text == "etcdserver: revision of auth store is old"
}

// renew returns a token that is not due for renewal. It logs in at node first, and then at
// the others, because a learner takes no login. Status is polled during a run, which
// replaces a JWT before a request meets its expiry.
func (s *system) renew(ctx context.Context, node int) (t *token, err error) {
	s.renewing.Lock()
	defer s.renewing.Unlock()
	if t = s.current(); t != nil && (t.renewAt.IsZero() || time.Now().Before(t.renewAt)) {
		return t, nil
	}
	for i := range s.addrs {
		at := (node - 1 + i) % len(s.addrs)
		var answer []byte
		// A node that hangs must not use up the time of the others.
		bounded, cancel := context.WithTimeout(ctx, loginTimeout)
		e := nodegrpc.Call(bounded, s.addrs[at], s.config(at+1), func(conn *grpc.ClientConn) error {
			return conn.Invoke(bounded, loginMethod, s.appendRequest(nil), &answer, grpc.ForceCodec(codec{}))
		})
		cancel()
		if e == nil {
			return s.accept(answer)
		}
		if err == nil || forLearner(err) {
			err = e
		}
		if slices.ContainsFunc([]string{"InvalidArgument", "FailedPrecondition"}, func(code string) bool { return strings.HasPrefix(e.Error(), code) }) && !forLearner(e) {
			return nil, e // all members would refuse it
		}
	}
	if t != nil {
		return t, nil // it may still be valid
	}
	return nil, err
}

const loginTimeout = 5 * time.Second

func forLearner(err error) bool { return strings.Contains(err.Error(), "not supported for learner") }

// call runs f on a connection to a node, with a token if there is a login.
func (s *system) call(ctx context.Context, node int, f func(context.Context, *grpc.ClientConn) error) error {
	if err := s.unresolved[node]; err != nil {
		return err
	}
	for again := true; ; again = false {
		t, err := s.renew(ctx, node)
		if err != nil {
			return s.explain(ctx, node, err)
		}
		stale := false
		err = nodegrpc.Call(ctx, s.addrs[node-1], s.config(node), func(conn *grpc.ClientConn) error {
			if t == anonymous {
				return f(ctx, conn)
			}
			err := f(metadata.AppendToOutgoingContext(ctx, "token", t.text), conn)
			stale = expired(status.Code(err), status.Convert(err).Message())
			return err
		})
		if stale {
			s.reject(t)
		}
		if !stale || !again {
			return s.explain(ctx, node, err)
		}
	}
}
