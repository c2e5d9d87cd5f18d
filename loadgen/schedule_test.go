package loadgen

import (
	"slices"
	"testing"
	"time"

	"raftrig/record"
)

// manual is a client and a clock that do only what a test tells them.
type manual struct {
	Client
	now      int64
	room     int // how many more requests it accepts
	accepted []uint32
}

func (m *manual) Now() int64  { return m.now }
func (m *manual) Ready() bool { return true }
func (m *manual) Flush()      {}
func (m *manual) Poll() int   { return 0 }

func (m *manual) Submit(id uint32, _ Operation) bool {
	if m.room == 0 {
		return false
	}
	m.room--
	m.accepted = append(m.accepted, id)
	return true
}

const millisecond = int64(time.Millisecond)

// manualLane has 3 slots, and in an open loop one arrival per millisecond.
func manualLane(mode Mode) (*lane, *manual) {
	m := new(manual)
	l := newTestLane(Config{Mode: mode, Pace: Spin, Rate: 1000, Burst: 1, MaxInflight: 3, Threads: 3, Lanes: 1, Measure: time.Second, Keys: DefaultKeys}, m, m)
	l.start(0)
	return l, m
}

// sendAt runs the schedule until it is idle, with a client that has room for so many requests.
func (m *manual) sendAt(l *lane, now int64, room int) {
	m.now, m.room = now, room
	for idle := false; !idle; {
		_, idle = l.schedule.send(now, l.window.end())
	}
}

func TestOpenLoopChargesFromTheSchedule(t *testing.T) {
	l, m := manualLane(Open)
	m.sendAt(l, 4*millisecond, 3) // five arrivals are due
	l.complete(m.accepted[0], Completion{At: 5 * millisecond})
	rec := l.meter.rec
	if got, want := rec.windows[measure], (record.Counters{Offered: 5, OK: 1, DroppedCap: 2}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got, want := [3]int64{rec.lagMax, rec.serviceMax, rec.latencyMax}, [3]int64{4 * millisecond, millisecond, 5 * millisecond}; got != want {
		t.Errorf("lag, service time and latency: got %v, want %v", got, want)
	}
}

func TestOpenLoopKeepsItsOrderUnderBackPressure(t *testing.T) {
	l, m := manualLane(Open)
	m.sendAt(l, 0, 0)
	m.sendAt(l, 2*millisecond, 3)
	var got []int64
	for _, id := range m.accepted {
		got = append(got, l.requests.slot(id).due)
	}
	if want := []int64{0, millisecond, 2 * millisecond}; !slices.Equal(got, want) {
		t.Errorf("sent the requests scheduled at %v, want %v", got, want)
	}
}

// The lane is 1 ms late, and is then blocked for 2 ms.
func TestClosedLoopChargesBackPressureButNotLag(t *testing.T) {
	l, m := manualLane(Closed)
	m.sendAt(l, millisecond, 0)
	m.sendAt(l, 3*millisecond, 3)
	l.complete(m.accepted[0], Completion{At: 7 * millisecond})
	rec := l.meter.rec
	if got, want := [2]int64{rec.lagMax, rec.latencyMax}, [2]int64{millisecond, 6 * millisecond}; got != want {
		t.Errorf("lag and latency: got %v, want %v", got, want)
	}

	// The thread's next request is not charged for the back-pressure before it was due.
	m.sendAt(l, 8*millisecond, 1)
	if got, want := l.requests.slot(m.accepted[3]).start, 8*millisecond; got != want {
		t.Errorf("the next latency starts at %d, want %d", got, want)
	}
}

func TestClosedLoopWithdrawsUnsentRequests(t *testing.T) {
	l, m := manualLane(Closed)
	m.sendAt(l, 0, 1)
	l.schedule.stop()
	rec := l.meter.rec
	if got, want := [3]int64{rec.windows[measure].Offered, int64(l.requests.len()), rec.waits.beyond(0)}, [3]int64{1, 1, 2e6}; got != want {
		t.Errorf("offered, outstanding and microseconds waited: got %v, want %v", got, want)
	}
}
