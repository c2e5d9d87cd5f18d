// Package nodehttp asks servers what they are, where they say it as JSON over
// HTTP: those that are not written in Go. It is for questions beside a run,
// never for its requests.
//
// A node answers GET on its status path with
//
//	{"node": 1, "leads": true, "leader": 1, "term": 2, "applied": 123,
//	 "count": 120, "digest": "9f86d081884c7d65", "snapshot": 100, "first": 51,
//	 "version": "library 1.2.3", "log": "in memory",
//	 "settings": {"batch": "32"}, "build": {"program": "5a1e0c77d3b2f964", "library": "1.2.3"}}
//
// whose members mean what those of loadgen.NodeStatus do.
package nodehttp

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"raftrig/loadgen"
)

// maxBody bounds an answer, which may have a value of 1 MiB in it.
const maxBody = 2 << 20

// A StatusError is an answer that is not 200.
type StatusError struct {
	Code int
	Text string // the first line of the answer
}

func (e *StatusError) Error() string {
	return strings.TrimSpace(fmt.Sprintf("HTTP status %d %s", e.Code, e.Text))
}

// client has a connection a question: they are rare, and a kept one would
// answer for a server that has been started anew.
var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true, Proxy: nil, ReadBufferSize: 512, WriteBufferSize: 512}}

// pollClient keeps its connections for the next poll, because each new one leaves garbage. A
// request that times out closes its connection, and one that finds it closed dials again.
var pollClient = &http.Client{Transport: &http.Transport{IdleConnTimeout: 1500 * time.Millisecond, ReadBufferSize: 512, WriteBufferSize: 512}}

// bodies are reused, and the clients' buffers are small, because a fault run polls up to 200
// times a second.
var bodies = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// Get asks for http://addr/path and decodes the answer into v; a *string takes it
// as it is, and a func([]byte) borrows it for the call.
func Get(ctx context.Context, addr netip.AddrPort, path string, v any) error {
	return GetUpTo(ctx, addr, path, maxBody, v)
}

// GetUpTo is Get for an answer of at most limit bytes, such as one that describes every Raft group.
func GetUpTo(ctx context.Context, addr netip.AddrPort, path string, limit int, v any) error {
	return do(ctx, http.MethodGet, addr, path, nil, limit, v)
}

// Post sends body as JSON to http://addr/path and decodes the answer into v;
// with a nil v, whatever it is will do.
func Post(ctx context.Context, addr netip.AddrPort, path string, body, v any) error {
	b, err := json.Marshal(body)
	if err != nil {
		return err
	}
	return do(ctx, http.MethodPost, addr, path, b, maxBody, v)
}

func do(ctx context.Context, method string, addr netip.AddrPort, path string, body []byte, limit int, v any) error {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+addr.String()+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	via := client
	if method == http.MethodGet && loadgen.IsPolling(ctx) {
		via = pollClient
	}
	resp, err := via.Do(req)
	if err != nil {
		return plain(err)
	}
	defer resp.Body.Close()
	buffer := bodies.Get().(*bytes.Buffer)
	defer bodies.Put(buffer)
	buffer.Reset()
	if _, err := buffer.ReadFrom(io.LimitReader(resp.Body, int64(limit)+1)); err != nil {
		return plain(err)
	}
	b := buffer.Bytes()
	if len(b) > limit {
		return fmt.Errorf("a response of more than %d bytes", limit)
	}
	if resp.StatusCode != http.StatusOK {
		line, _, _ := strings.Cut(string(b), "\n")
		return &StatusError{resp.StatusCode, line[:min(len(line), 200)]}
	}
	switch v := v.(type) {
	case nil:
		return nil
	case *string:
		*v = string(b)
		return nil
	case func([]byte):
		v(b)
		return nil
	}
	if err := json.Unmarshal(b, v); err != nil {
		return fmt.Errorf("its response is not that of a node of this product: %w", err)
	}
	return nil
}

// plain takes the URL out of an error: the caller names the address.
func plain(err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no answer in time: %w", context.DeadlineExceeded)
	}
	var op *net.OpError
	if errors.As(err, &op) {
		return op.Err
	}
	return err
}

// Status asks every node, as loadgen.AskNodes does. One that has no such path is
// somebody else's server: foreign finds out what it tells, and may be nil.
func Status(ctx context.Context, addrs []netip.AddrPort, path string, foreign func(addr netip.AddrPort) (loadgen.NodeStatus, error)) []loadgen.NodeStatus {
	return loadgen.AskNodes(addrs, func(addr netip.AddrPort) (n loadgen.NodeStatus, err error) {
		if began := time.Now(); loadgen.IsPolling(ctx) {
			defer func() { n.Elapsed = time.Since(began) }()
		}
		err = Get(ctx, addr, path, &n)
		if status := (*StatusError)(nil); foreign != nil && errors.As(err, &status) && status.Code == http.StatusNotFound {
			n, err = foreign(addr)
			n.Foreign = true
		}
		return n, err
	})
}
