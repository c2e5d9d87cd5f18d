package hashiraft

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"time"
)

// expiryInterval is how late a call times out. One timer per connection is cheaper than one per call.
const expiryInterval = time.Second

var errLinkFull = errors.New("too many requests wait for this peer")

// call is a request to a peer.
type call struct {
	envelope
	request, response any
	// done is called once, unless the link has been closed before the call. It must not block.
	done func(error)
	sent time.Time
}

// link sends the calls of all groups over one connection, which it opens when there is a call.
type link struct {
	dial  func(context.Context) (net.Conn, error)
	calls *outbox[*call]

	mu   sync.Mutex
	open map[uint64]*call // sent, by number; whoever removes a call ends it
	last uint64
}

func newLink(maxCalls int, dial func(context.Context) (net.Conn, error)) *link {
	return &link{dial: dial, calls: newOutbox[*call](maxCalls), open: map[uint64]*call{}}
}

// send does not block.
func (l *link) send(c *call) {
	if !l.calls.put(c) {
		c.done(errLinkFull)
	}
}

// run fails all calls when a connection does. The library retries them, with a backoff.
func (l *link) run(ctx context.Context) {
	for {
		select {
		case <-l.calls.filled:
		case <-ctx.Done():
			return
		}
		conn, err := l.dial(ctx)
		if err == nil {
			err = l.use(ctx, conn)
		}
		l.failSent(time.Now(), err)
		for _, c := range l.calls.take(nil) {
			c.done(err)
		}
	}
}

// use closes the connection, and returns why.
func (l *link) use(ctx context.Context, conn net.Conn) error {
	ctx, cancel := context.WithCancelCause(ctx)
	context.AfterFunc(ctx, func() { conn.Close() })
	var reading sync.WaitGroup
	reading.Go(func() { cancel(l.read(conn)) })
	cancel(l.write(ctx, conn))
	reading.Wait()
	return context.Cause(ctx)
}

func (l *link) write(ctx context.Context, conn net.Conn) error {
	expiry := time.NewTicker(expiryInterval)
	defer expiry.Stop()
	var calls []*call
	for w := newFrameWriter(conn); ; {
		calls = l.calls.take(calls)
		l.number(calls)
		for _, c := range calls {
			if err := w.write(c.envelope, c.request); err != nil {
				return err
			}
		}
		if err := w.flush(); err != nil {
			return err
		}
		select {
		case <-l.calls.filled:
		case now := <-expiry.C:
			// The connection stays, because the cause may be one group's disk.
			l.failSent(now.Add(-rpcTimeout), os.ErrDeadlineExceeded)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// number makes calls open.
func (l *link) number(calls []*call) {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range calls {
		l.last++
		c.call, c.sent, l.open[l.last] = l.last, now, c
	}
}

func (l *link) read(conn net.Conn) error {
	for r := newFrameReader(conn); ; {
		e, err := r.next()
		if err != nil {
			return err
		}
		l.mu.Lock()
		c := l.open[e.call]
		delete(l.open, e.call)
		l.mu.Unlock()
		if c != nil { // otherwise it has timed out
			c.done(r.reply(e, c.response))
		}
	}
}

// failSent ends the calls that were sent up to a time.
func (l *link) failSent(until time.Time, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for number, c := range l.open {
		if !c.sent.After(until) {
			delete(l.open, number)
			c.done(err)
		}
	}
}
