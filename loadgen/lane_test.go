package loadgen

import (
	"testing"
	"time"
)

func newTestLane(cfg Config, clock Clock, client Client) *lane {
	l := newLane(cfg, 0, clock, newHalt(nil), pacingOf(cfg))
	l.sender.connect(client, ClientCapabilities{})
	return l
}

// wire is a client on a host where each write takes 10 us of the lane's time, whatever is in
// it, and where a request is answered after a while.
type wire struct {
	l       *lane
	now     int64
	takes   int64
	waiting []uint32
	due     []int64
	writes  int
	wrote   int64 // when the last write ended
}

func (w *wire) Now() int64                         { w.now += 30; return w.now }
func (w *wire) Ready() bool                        { return true }
func (w *wire) Close() error                       { return nil }
func (w *wire) Submit(id uint32, _ Operation) bool { w.waiting = append(w.waiting, id); return true }
func (w *wire) Flush() {
	w.writes++
	w.now += 10e3
	w.wrote = w.now
	for range len(w.waiting) - len(w.due) {
		w.due = append(w.due, w.now+w.takes)
	}
}

func (w *wire) Poll() (n int) {
	for len(w.due) > 0 && w.due[0] <= w.now {
		id, at := w.waiting[0], w.due[0]
		w.waiting, w.due = w.waiting[1:], w.due[1:]
		w.l.complete(id, Completion{Outcome: OK, At: at})
		n++
	}
	return n
}

func (w *wire) Wait(until int64) int {
	if len(w.due) > 0 {
		until = min(until, w.due[0])
	}
	w.now = max(w.now, until)
	return w.Poll()
}

// A lane that sends each request by itself would take a core from the servers that it
// shares the host with, and could not keep up at all with 200k/s here.
func TestRequestsGoTogether(t *testing.T) {
	for _, x := range []struct {
		name        string
		pace        Pace
		rate        int64
		takes       time.Duration
		writes, lag int64 // a second, and in ns, at most
	}{
		{"seldom: on the dot", Park, 1000, time.Millisecond, 1000, 100},
		{"often: as many as fall due in a 16th of the service time", Park, 50_000, 1600 * time.Microsecond, 10_000, 115e3},
		{"answered late: in 400 us", Park, 50_000, 50 * time.Millisecond, 2500, 410e3},
		{"more than 100 in 400 us: still one write", Park, 1_000_000, 8 * time.Millisecond, 2500, 450e3},
		{"soon answered: in less", Park, 50_000, 160 * time.Microsecond, 50_000, 30e3},
		{"more than single writes can send", Spin, 200_000, time.Millisecond, 100_000, 30e3},
	} {
		t.Run(x.name, func(t *testing.T) {
			cfg := Config{Mode: Open, Pace: x.pace, Rate: x.rate, Burst: 1, Lanes: 1, MaxInflight: 10_000,
				Warmup: time.Second, Measure: time.Second, DrainTimeout: time.Second, Keys: DefaultKeys}
			w := &wire{takes: x.takes.Nanoseconds()}
			l := newTestLane(cfg, w, w)
			w.l = l
			at := 0
			l.hooks.windowOpened = func() { at = w.writes }
			l.run(0)
			if got := l.meter.rec.windows[measure].OK; got != x.rate {
				t.Errorf("%d of %d requests were answered", got, x.rate)
			}
			if n := int64(w.writes - at); n > x.writes+x.writes/100 || l.meter.rec.lagMax > x.lag {
				t.Errorf("%d writes a second, want %d at most; up to %d ns late, want %d", n, x.writes, l.meter.rec.lagMax, x.lag)
			}
		})
	}
}

// A lane that waited after each write of its backlog would limit the rate itself, and only against
// a slow system, which would get the blame.
func TestALateLaneDoesNotWaitForMoreRequests(t *testing.T) {
	const stall = 100 * time.Millisecond
	for _, rate := range []int64{20_000, 240_000, 1_000_000} {
		cfg := Config{Mode: Open, Pace: Park, Rate: rate, Burst: 10, Lanes: 1, MaxInflight: 200_000,
			Warmup: 200 * time.Millisecond, Measure: 2 * stall, DrainTimeout: time.Second, Keys: DefaultKeys}
		w := &wire{takes: 10e6}
		l := newTestLane(cfg, w, w)
		w.l = l
		l.hooks.windowOpened = func() { w.now += stall.Nanoseconds() }
		l.run(0)
		if late := time.Duration(w.wrote - l.window.to); late > time.Millisecond {
			t.Errorf("at %d/s, the last request was still %v of virtual time late", rate, late)
		}
	}
}

// sharedCore is a wire whose server runs only while the lane sleeps, and on which a write takes 45 us.
type sharedCore struct {
	wire
	slept int64
}

func (s *sharedCore) Flush() {
	s.now += 45e3
	for range len(s.waiting) - len(s.due) {
		s.due = append(s.due, s.slept+s.takes)
	}
}

func (s *sharedCore) Poll() (n int) {
	for ; len(s.due) > 0 && s.due[0] <= s.slept; n++ {
		id := s.waiting[0]
		s.waiting, s.due = s.waiting[1:], s.due[1:]
		s.l.complete(id, Completion{Outcome: OK, At: s.now})
	}
	return n
}

func (s *sharedCore) Wait(until int64) int {
	if len(s.due) > 0 {
		until = min(until, s.now+s.due[0]-s.slept)
	}
	if until > s.now {
		s.slept, s.now = s.slept+until-s.now, until
	}
	return s.Poll()
}

// At 25k req/s, one write per request takes all of that core.
func TestALaneLetsAStarvedServerRun(t *testing.T) {
	cfg := Config{Mode: Open, Pace: Park, Rate: 25_000, Burst: 1, Lanes: 1, MaxInflight: 50_000,
		Measure: time.Second, DrainTimeout: time.Second, Keys: DefaultKeys}
	s := &sharedCore{wire: wire{takes: 200e3}}
	l := newTestLane(cfg, s, s)
	s.l = l
	l.run(0)
	if slowest := time.Duration(l.meter.rec.latencyMax); l.meter.rec.windows[measure].OK != cfg.Rate || slowest > 5*time.Millisecond {
		t.Errorf("%d requests were answered, the slowest after %v of virtual time", l.meter.rec.windows[measure].OK, slowest)
	}
}

// The second of two close arrivals is not held back, even if a reply has been lost long ago.
func TestSparseArrivalsAreNotGathered(t *testing.T) {
	cfg := Config{Mode: Open, Pace: Park, Rate: 500, Arrival: Poisson, Seed: 1, Burst: 1, Lanes: 1, MaxInflight: 100,
		Measure: 10 * time.Second, DrainTimeout: time.Second, Keys: DefaultKeys}
	w := &wire{takes: 160e3}
	l := newTestLane(cfg, w, w)
	w.l = l
	l.hooks.windowOpened = func() { l.requests.add(0, warmup) }
	l.run(0)
	if lag := time.Duration(l.meter.rec.lagMax); lag > 30*time.Microsecond {
		t.Errorf("a request was sent %v late", lag)
	}
}

// bulky is a wire on which each request takes 40 us to hand over. The lane is suspended once,
// in the middle of its first backlog.
type bulky struct {
	wire
	suspended time.Duration
}

func (b *bulky) Submit(id uint32, op Operation) bool {
	if b.now += 40e3; len(b.waiting) == 500 {
		b.now += b.suspended.Nanoseconds()
		b.suspended = 0
	}
	return b.wire.Submit(id, op)
}

func TestSendingABacklogIsNoStall(t *testing.T) {
	for _, suspended := range []time.Duration{0, 21 * time.Millisecond} {
		cfg := Config{Mode: Closed, Pace: Park, Threads: 1024, Lanes: 1, Measure: time.Second, DrainTimeout: time.Second, Keys: DefaultKeys}
		b := &bulky{wire{takes: 200e6}, suspended}
		l := newTestLane(cfg, b, b)
		b.l = l
		l.run(0)
		if away := time.Duration(l.meter.rec.away.total); away < suspended || away > suspended*5/4 {
			t.Errorf("suspended for %v, but away for %v", suspended, away)
		}
		if lag := time.Duration(l.meter.rec.lagMax) - suspended; lag < 40*time.Millisecond || lag > 42*time.Millisecond {
			t.Errorf("the backlog of 41 ms took %v", lag)
		}
	}
}
