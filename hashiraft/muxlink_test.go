package hashiraft

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// A reply overtakes an unanswered call, which then times out alone. The loss of the connection
// fails the open calls, and the next call dials again.
func TestLinkEndsEachCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		accepted := make(chan net.Conn, 1)
		l := newLink(8, func(context.Context) (net.Conn, error) {
			near, far := net.Pipe()
			accepted <- far
			return near, nil
		})
		go l.run(t.Context())
		var conn net.Conn
		var r *frameReader
		ask := func() (envelope, *string, chan error) {
			response, ended := new(string), make(chan error, 1)
			l.send(&call{request: "ping", response: response, done: func(err error) { ended <- err }})
			if conn == nil {
				conn = <-accepted
				r = newFrameReader(conn)
			}
			e, err := r.next()
			if err != nil {
				t.Fatal(err)
			}
			return e, response, ended
		}
		answer := func(e envelope, kind byte, text string) {
			w := newFrameWriter(conn)
			e.kind = kind
			if err := errors.Join(w.write(e, text), w.flush()); err != nil {
				t.Fatal(err)
			}
		}
		succeeds := func() {
			t.Helper()
			e, response, ended := ask()
			answer(e, kindResponse, "pong")
			if err := <-ended; err != nil || *response != "pong" {
				t.Errorf("%q, %v", *response, err)
			}
		}

		slow, late, timedOut := ask()
		succeeds()
		if err := <-timedOut; !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("an unanswered call: %v", err)
		}
		answer(slow, kindResponse, "late")
		e, _, refused := ask()
		answer(e, kindError, "no")
		if err := <-refused; err == nil || err.Error() != "no" || *late != "" {
			t.Errorf("a refusal: %v; a late response: %q", err, *late)
		}

		_, _, lost := ask()
		conn.Close()
		if err := <-lost; !errors.Is(err, io.EOF) {
			t.Errorf("a call on a lost connection: %v", err)
		}
		synctest.Wait()
		conn = nil
		succeeds()
	})
}

func TestPipelineKeepsItsWindowAndNeverBlocksTheLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const window = 2
		calls, ended := make(chan *call, 2*leastResponses), make(chan error)
		p := newGroupPipeline(0, window, func(c *call) { calls <- c })
		go func() {
			for {
				if _, err := p.AppendEntries(new(raft.AppendEntriesRequest), &raft.AppendEntriesResponse{Success: true}); err != nil {
					ended <- err
					return
				}
			}
		}()
		if synctest.Wait(); len(calls) != window {
			t.Errorf("%d appends are in flight", len(calls))
		}
		(<-calls).done(io.EOF)
		if f := <-p.Consumer(); f.Error() != io.EOF || f.Response().Success {
			t.Errorf("a failed append: %v, %+v", f.Error(), f.Response())
		}
		for range leastResponses + 1 { // which nobody takes
			(<-calls).done(nil)
		}
		if err := <-ended; err != raft.ErrPipelineShutdown {
			t.Error(err)
		}
	})
}
