// Package calls makes a client of the rig out of a client library: of any
// function that makes one request and returns when it has been answered.
//
//	func (s *system) Dial(w loadgen.Wiring) (loadgen.Client, error) {
//		return calls.New(w, func(ctx context.Context) (calls.Call, error) {
//			db, err := library.Connect(ctx, s.hosts)
//			if err != nil {
//				return nil, err
//			}
//			context.AfterFunc(ctx, db.Close)
//			return func(ctx context.Context, op loadgen.Operation, value []byte) ([]byte, error) {
//				if op.Kind == loadgen.Read {
//					return db.Get(ctx, op.Name())
//				}
//				return nil, db.Put(ctx, op.Name(), value)
//			}, nil
//		})
//	}
//
// New leaves it to the library to find the leader. Prefer [PerNode] if the library can
// address a single node, because the safety check then covers more.
//
// That is the shortest road to a run, and not the cheapest: a request passes from
// the lane to a goroutine, and its end back. That alone takes the client 1 us of
// CPU with 100 requests outstanding and 20 us with one (BenchmarkClient), and
// the library takes more. The latency has the way there, and ends when the call
// returns. The record says that the requests went this way (record.Rig.Library),
// and such runs are not taken for alike with those of a client that polls its
// sockets.
package calls

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"raftrig/loadgen"
	"raftrig/record"
)

// ErrNotApplied is for a Call to wrap: the request has certainly not been
// applied, now or later. It then counts as failed. After any other error it has
// perhaps been applied, and counts as unanswered.
var ErrNotApplied = errors.New("not applied")

// Call makes one request and returns without an error when it has been acknowledged,
// with what the key holds if it was a read; nothing where there is no such key. value is
// what a write writes; after a nil error it is the caller's again. Several goroutines
// call at once. ctx ends with the run; until then a call may take as long as it
// takes, and its latency is that.
type Call func(ctx context.Context, op loadgen.Operation, value []byte) (read []byte, err error)

const (
	// dialTimeout bounds the connections of a lane, all together.
	dialTimeout = 10 * time.Second
	// tellEvery is the least time between two errors that the record tells of, in
	// nanoseconds.
	tellEvery = 1_000_000_000
)

// Client is a loadgen.Client made of calls.
type Client struct {
	w      loadgen.Wiring
	ctx    context.Context
	cancel context.CancelFunc
	calls  []Call // by connection

	work   chan request // has room for every slot
	spare  atomic.Int64 // goroutines that have no work, beyond what lies in work
	slots  []slot
	tellAt int64 // errors are told of again

	// ended is the last call that has ended, where the lane does not know of it,
	// and slot.next the one before. It is also what a waiting lane sleeps on: the
	// kernel lets it sleep only while ended is asleep, so that no end is missed.
	ended uint32
}

// Values of ended and slot.next that are no id.
const (
	none   = ^uint32(0)
	asleep = none - 1
)

type request struct {
	id uint32
	op loadgen.Operation
}

type slot struct {
	busy bool // the lane's alone

	// How the call ended, and when.
	err  error
	read uint64 // see loadgen.Completion.Value
	at   int64
	next uint32
}

// New makes the client of one lane. dial is called for each of its connections,
// one where w.Conns is 0, over which the requests are spread. What it opens it closes when its ctx ends,
// with calls perhaps under way.
func New(w loadgen.Wiring, dial func(ctx context.Context) (Call, error)) (*Client, error) {
	c := &Client{w: w, work: make(chan request, w.Slots), slots: make([]slot, w.Slots), ended: none}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	// A library may take no notice of ctx.
	dialed := make(chan error, 1)
	go func() {
		var err error
		for len(c.calls) < max(w.Conns, 1) && err == nil {
			var call Call
			call, err = dial(c.ctx)
			c.calls = append(c.calls, call)
		}
		dialed <- err
	}()
	var err error
	select {
	case err = <-dialed:
	case <-time.After(dialTimeout):
		err = fmt.Errorf("the client library has not connected within %v", dialTimeout)
	}
	if err != nil {
		c.cancel()
		return nil, err
	}
	return c, nil
}

// Capabilities returns what to pass to [loadgen.DeclareClient].
func (c *Client) Capabilities() loadgen.ClientCapabilities {
	return loadgen.ClientCapabilities{Library: true}
}

// Library implements loadgen.Library, for a Dial that returns the client without a declaration.
func (c *Client) Library() {}

// Ready implements loadgen.Client. The library finds the leader by itself.
func (c *Client) Ready() bool { return true }

// Submit implements loadgen.Client.
func (c *Client) Submit(id uint32, op loadgen.Operation) bool {
	c.slots[id].busy = true
	if c.spare.Add(-1) < 0 {
		c.spare.Add(1)
		go c.serve()
	}
	c.work <- request{id, op}
	return true
}

// serve makes calls, one after the other.
func (c *Client) serve() {
	var value []byte
	for r := range c.work {
		if value == nil {
			value = make([]byte, c.w.Size)
			loadgen.FillValue(value)
		}
		payload := value
		if r.op.Kind != loadgen.Read {
			payload = c.w.Value(value, r.op.Number)
		}
		read, err := c.calls[int(r.id)%len(c.calls)](c.ctx, r.op, payload)
		s := &c.slots[r.id]
		s.at, s.err = c.w.Clock.Now(), err
		if r.op.Kind == loadgen.Read {
			s.read = loadgen.ReadNumber(read)
		}
		if err != nil {
			value = nil // the library may have given up waiting, and still be sending it
		}
		c.spare.Add(1) // before the lane knows, which may submit the next one then
		before := atomic.LoadUint32(&c.ended)
		for s.next = before; !atomic.CompareAndSwapUint32(&c.ended, before, r.id); s.next = before {
			before = atomic.LoadUint32(&c.ended)
		}
		if before == asleep {
			c.futex(futexWake, 1, nil)
		}
	}
}

// Flush implements loadgen.Client. Submit has sent.
func (c *Client) Flush() {}

// Poll implements loadgen.Client.
func (c *Client) Poll() (completed int) {
	last, first := atomic.SwapUint32(&c.ended, none), none
	for last < asleep { // the other way round, as they ended
		s := &c.slots[last]
		first, last, s.next = last, s.next, first
	}
	for first != none {
		s, id := &c.slots[first], first
		first = s.next
		c.complete(id, s.err, s.at)
		completed++
	}
	return completed
}

func (c *Client) complete(id uint32, err error, at int64) {
	end := loadgen.Completion{At: at, Value: c.slots[id].read}
	if c.slots[id].read = 0; err != nil {
		end.Outcome = loadgen.Unknown
		if errors.Is(err, ErrNotApplied) {
			end.Outcome = loadgen.Failed
		}
		c.w.Explain(err.Error())
		if at >= c.tellAt {
			c.tellAt = at + tellEvery
			c.w.Event(record.Event{Kind: record.Error, Text: fmt.Sprintf("%.200v", err)})
		}
	}
	c.slots[id].busy = false
	c.w.Complete(id, end)
}

// Wait implements loadgen.Client.
func (c *Client) Wait(until int64) int {
	ns := until - c.w.Clock.Now()
	if ns > 0 && atomic.CompareAndSwapUint32(&c.ended, none, asleep) {
		t := unix.NsecToTimespec(ns)
		c.futex(futexWait, asleep, &t)
	}
	return c.Poll()
}

// Operations of futex(2), within a process.
const (
	futexWait = 0 | 128
	futexWake = 1 | 128
)

// futex sleeps for t at most while ended is value, or wakes who does. What it
// returns does not matter: whoever wakes looks.
func (c *Client) futex(op, value uint32, t *unix.Timespec) {
	_, _, _ = unix.Syscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&c.ended)), uintptr(op), uintptr(value), uintptr(unsafe.Pointer(t)), 0, 0)
}

// Close implements loadgen.Client. It does not wait for calls that are under way.
func (c *Client) Close() error {
	if c.ctx.Err() != nil {
		return nil
	}
	c.Poll()
	c.cancel()
	close(c.work)
	for range c.work { // no call has begun with these
	}
	for id := range c.slots {
		if c.slots[id].busy {
			c.slots[id].busy = false
			c.w.Complete(uint32(id), loadgen.Completion{Outcome: loadgen.Unknown, At: c.w.Clock.Now()})
		}
	}
	return nil
}
