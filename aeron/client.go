package aeron

import (
	"encoding/binary"
	"errors"
	"fmt"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"raftrig/loadgen"
)

const (
	// pollEvery is how long, in nanoseconds, Wait sleeps between two looks at
	// the log buffers while replies are due: they are shared memory, on which
	// nothing can be waited for. Half of it is added to a latency, on average.
	// A sleep costs some 10 us of CPU on a virtual machine that is busy, all
	// else of a request less than one.
	pollEvery = 100_000
	// pollIdle is the same while nothing is outstanding.
	pollIdle = 1_000_000
	// pollLimit bounds how many fragments one poll of the log reads.
	pollLimit = 32
	// tickPolls is after how many polls in a row the clock is read for the
	// session's timers.
	tickPolls = 64
)

// The first bytes of a payload say which request it is to its client: its slot, and how
// often the slot has been used. Behind them is a value, as others write it: it begins
// with the number that the nodes know the request by, where it has room. The cluster
// sends the payload back as it is.
const correlationLen = 8

// client sends a lane's requests to an Aeron cluster, in one or more sessions. It
// writes them straight into the log buffers that it shares with the media driver,
// and reads the replies from others, all on the lane's thread; nothing is allocated
// on the path of a request. Beside it the library has one goroutine a lane, which
// talks to the driver and takes no part in that path.
//
// The client is Ready when it has its sessions and the leader receives what is
// sent to it.
//
// How requests end:
//   - their payload comes back: OK.
//   - a new leader: Unknown, for all that are outstanding. The old one may have
//     committed them or not, and a leader drops what an older term sent.
//   - the session is lost: Unknown, and another is asked for.
//
// None ends as Failed: the cluster says nothing of a request that it did not
// take.
type client struct {
	w         loadgen.Wiring
	endpoints []string // node i's ingress at i-1
	limit     time.Duration
	sessions  []*session // request id goes to session id modulo their number
	payload   []byte     // of every request, but for its first bytes
	slots     []slot

	completed int
	polls     uint // since the clock was read for the sessions' timers
	nap       unix.Timespec
	closed    bool
}

// slot is the state of one id.
type slot struct {
	number      uint64 // of the request
	use         uint32 // counts the requests that had this id
	outstanding bool
}

// newClient makes one without a session: join asks for one, for the limit at most.
func newClient(w loadgen.Wiring, endpoints []string, limit time.Duration) *client {
	c := &client{w: w, endpoints: endpoints, limit: limit, slots: make([]slot, w.Slots), payload: make([]byte, w.Size)}
	loadgen.FillValue(c.payload[correlationLen:])
	return c
}

// opening counts the sessions that are not there yet.
func (c *client) opening() (n int) {
	for _, s := range c.sessions {
		if s.state != stateOpen {
			n++
		}
	}
	return n
}

// Ready implements loadgen.Client.
func (c *client) Ready() bool {
	for _, s := range c.sessions {
		if !s.ready {
			return false
		}
	}
	return true
}

// Submit implements loadgen.Client. It is false while the session is not ready,
// and while the leader's window is full.
func (c *client) Submit(id uint32, op loadgen.Operation) bool {
	slot := &c.slots[id]
	if slot.outstanding {
		panic(fmt.Sprintf("aeron: id %d submitted while outstanding", id))
	}
	s := c.sessions[int(id)%len(c.sessions)]
	b := s.claim(len(c.payload))
	if b == nil {
		return false
	}
	slot.use++
	slot.number, slot.outstanding = op.Number, true
	copy(b, c.payload)
	binary.LittleEndian.PutUint64(b, uint64(id)|uint64(slot.use)<<32)
	loadgen.SetNumber(b[correlationLen:], op.Number)
	s.pub.commit()
	return true
}

// Flush implements loadgen.Client. A request that was submitted is the driver's
// already.
func (c *client) Flush() {}

// Poll implements loadgen.Client.
func (c *client) Poll() int {
	if c.closed {
		return 0
	}
	before := c.completed
	for _, s := range c.sessions {
		s.link.poll(pollLimit)
	}
	if c.polls++; c.polls >= tickPolls {
		c.tick(c.w.Clock.Now())
	}
	return c.completed - before
}

// Wait implements loadgen.Client. It looks for replies every 100 us.
func (c *client) Wait(until int64) int {
	for {
		if n := c.Poll(); n > 0 || c.closed {
			return n
		}
		before, now := c.completed, c.w.Clock.Now()
		next := c.tick(now)
		if n := c.completed - before; n > 0 || now >= until {
			return n
		}
		c.sleep(min(next, until-now))
	}
}

// tick looks after the sessions; next is how long until there may be something to
// poll.
func (c *client) tick(now int64) (next int64) {
	c.polls, next = 0, pollIdle
	for _, s := range c.sessions {
		s.tick(now)
		if s.waiting > 0 || s.state != stateOpen {
			next = pollEvery
		}
	}
	return next
}

// sleep for ns nanoseconds; a signal may end it. It is a raw system call: for
// one that is announced, Go's scheduler wakes a thread to hand the processor to
// and takes it back, 20,000 times a second.
func (c *client) sleep(ns int64) {
	c.nap = unix.NsecToTimespec(ns)
	syscall.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&c.nap)), 0, 0)
}

// reply takes a payload that came back, valid during the call. It returns when that
// was read, or 0 when it answers nothing outstanding.
func (c *client) reply(payload []byte) (at int64, err error) {
	// The read is what the fragment's length said; now is right after it.
	at = c.w.Clock.Now()
	if len(payload) != len(c.payload) {
		return 0, fmt.Errorf("a reply of %d bytes to requests of %d: the service does not echo requests", len(payload), len(c.payload))
	}
	word := binary.LittleEndian.Uint64(payload)
	id, use := uint32(word), uint32(word>>32)
	if int(id) >= len(c.slots) {
		return 0, fmt.Errorf("a reply to request %d of %d: the service does not echo requests", id, len(c.slots))
	}
	s := &c.slots[id]
	if !s.outstanding || s.use != use {
		return 0, nil // it has ended as unknown
	}
	if value := payload[correlationLen:]; len(value) >= loadgen.NumberLen && loadgen.ReadNumber(value) != s.number {
		return 0, fmt.Errorf("a reply to request %d that has other bytes: the service does not echo requests", id)
	}
	c.complete(id, loadgen.OK, at)
	return at, nil
}

func (c *client) complete(id uint32, outcome loadgen.Outcome, at int64) {
	c.slots[id].outstanding = false
	c.completed++
	c.w.Complete(id, loadgen.Completion{Outcome: outcome, At: at})
}

// Close implements loadgen.Client. The cluster is told that the sessions end.
func (c *client) Close() error {
	if c.closed {
		return nil
	}
	c.closed = true
	var errs []error
	for _, s := range c.sessions {
		errs = append(errs, s.close())
	}
	return errors.Join(errs...)
}
