package loadgen

import (
	"errors"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"raftrig/record"
	"raftrig/record/requests"
)

// short is a run in real time, small enough for a test.
func short(mode Mode, lanes int) Config {
	return Config{
		Mode: mode, Threads: 8, Rate: 20_000, Burst: 4, MaxInflight: 1000, Lanes: lanes, Size: 64,
		Warmup: 100 * time.Millisecond, Measure: 1200 * time.Millisecond, DrainTimeout: 200 * time.Millisecond,
	}
}

func dialNull(w Wiring) (Client, error) { return &null{w: w}, nil }

// All that is counted appears once: in the windows, in the seconds, and in the
// intervals handed over while the run goes on.
func TestRealRunAddsUp(t *testing.T) {
	for _, mode := range []Mode{Open, Closed} {
		var seconds, intervals, checkpoints int64
		var measured atomic.Int32
		rig, err := New(short(mode, 2), dialNull, Options{
			Second:     func(record.Second) { seconds++ },
			Interval:   func(_, _ time.Time, h Histograms) { intervals += h.Latency.TotalCount() },
			Checkpoint: func(*Result) { checkpoints++ }, CheckpointEvery: 1,
			BeforeMeasure: func() { measured.Add(1) },
			AfterMeasure:  func() { measured.Add(1) },
		})
		if err != nil {
			t.Fatal(err)
		}
		res, err := rig.Run()
		if err != nil {
			t.Fatal(err)
		}
		run := res.Run
		all := run.Warmup.Plus(run.Measured)
		if !run.Warmup.Balanced() || !run.Measured.Balanced() {
			t.Errorf("%v: unbalanced: %+v %+v", mode, run.Warmup, run.Measured)
		}
		if mode == Open && run.Measured.Offered != 24_000 {
			t.Errorf("offered %d, want 24000", run.Measured.Offered)
		}
		var s record.Second
		for _, x := range run.Series {
			s.Offered += x.Offered
			s.OK += x.OK
			s.Dropped += x.Dropped
			s.Sent += x.Sent
		}
		if s.Offered != all.Offered || s.OK != all.OK || s.Dropped != all.Dropped() || s.Sent != all.Offered-all.Dropped() {
			t.Errorf("%v: the seconds add up to %+v, the windows to %+v", mode, s, all)
		}
		if run.Latency.Count != run.Measured.OK || intervals != run.Measured.OK || run.Lag.Count != run.Measured.Offered-run.Measured.Dropped() {
			t.Errorf("%v: latency %d, intervals %d, lag %d of %d answered", mode, run.Latency.Count, intervals, run.Lag.Count, run.Measured.OK)
		}
		if run.AckedTotal != all.OK {
			t.Errorf("%v: acknowledged %d, want %d", mode, run.AckedTotal, all.OK)
		}
		if int(seconds) != len(run.Series) || checkpoints == 0 || measured.Load() != 2 {
			t.Errorf("%v: %d seconds told of %d, %d checkpoints, %d hooks", mode, seconds, len(run.Series), checkpoints, measured.Load())
		}
		if run.Rig.Violations != 0 {
			t.Errorf("%v: %d violations", mode, run.Rig.Violations)
		}
	}
}

// Stop keeps what was measured, and the rate is of the time that it took.
func TestStop(t *testing.T) {
	cfg := short(Open, 1)
	cfg.Measure = time.Hour
	seen := make(chan struct{}, 100)
	rig, err := New(cfg, dialNull, Options{Second: func(record.Second) { seen <- struct{}{} }})
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		<-seen
		rig.Stop()
	}()
	res, err := rig.Run()
	if err != nil {
		t.Fatal(err)
	}
	run := res.Run
	if !run.Rig.Interrupted || run.MeasuredS <= 0 || run.MeasuredS > 60 {
		t.Errorf("interrupted %v after %v s", run.Rig.Interrupted, run.MeasuredS)
	}
	if !run.Measured.Balanced() || run.Measured.OK == 0 {
		t.Errorf("%+v", run.Measured)
	}
	v := Judge(&run, DefaultLimits())
	if v.Valid || v.Reasons[0].Code != "interrupted" {
		t.Errorf("verdict %+v, want INVALID for the interruption", v)
	}
}

// silent answers nothing.
type silent struct {
	null
	told chan<- struct{}
}

func (c *silent) Poll() int { return 0 }
func (c *silent) Wait(until int64) int {
	time.Sleep(time.Duration(until - c.w.Clock.Now()))
	return 0
}
func (c *silent) Submit(id uint32, op Operation) bool {
	select {
	case c.told <- struct{}{}:
	default:
	}
	return c.null.Submit(id, op)
}
func (c *silent) Close() error {
	for _, id := range c.done {
		c.w.Complete(id, Completion{Outcome: Unknown, At: c.w.Clock.Now()})
	}
	return nil
}

// runSilent runs against a system that answers nothing, and ends the run as
// soon as a request was sent.
func runSilent(t *testing.T, cfg Config, end func(*Rig)) *Result {
	t.Helper()
	told := make(chan struct{}, 1)
	rig, err := New(cfg, func(w Wiring) (Client, error) {
		return &silent{null: null{w: w}, told: told}, nil
	}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		<-told
		end(rig)
	}()
	res, err := rig.Run()
	if err != nil {
		t.Fatal(err)
	}
	return res
}

// Abort ends a drain that would last; what has no reply is unanswered, and no
// bound is claimed that was not waited for.
func TestAbort(t *testing.T) {
	cfg := short(Closed, 1)
	cfg.Warmup, cfg.Measure, cfg.DrainTimeout = 0, time.Hour, time.Hour
	res := runSilent(t, cfg, (*Rig).Abort)
	m := res.Run.Measured
	if m.Offered == 0 || m.NoReply != m.Offered || !m.Balanced() || res.Run.Rig.Violations != 0 {
		t.Errorf("%+v, violations %d", m, res.Run.Rig.Violations)
	}
	if res.Run.Latency.BeyondUS >= time.Hour.Seconds()*1e6 {
		t.Errorf("claims that the unanswered waited %v us", res.Run.Latency.BeyondUS)
	}
}

// Stop in the warm-up: the window never opens, also when the drain lasts until
// it would have.
func TestStopInWarmup(t *testing.T) {
	cfg := short(Closed, 2)
	cfg.Warmup, cfg.Measure, cfg.DrainTimeout = 500*time.Millisecond, time.Hour, 600*time.Millisecond
	res := runSilent(t, cfg, (*Rig).Stop)
	run := res.Run
	if run.MeasuredS != 0 || run.Measured.Offered != 0 || run.Warmup.NoReply != run.Warmup.Offered || !run.Rig.Interrupted {
		t.Errorf("%+v", run)
	}
}

type leaderless struct{ null }

func (c *leaderless) Ready() bool { return false }

func TestNoLeaderAtStart(t *testing.T) {
	var closed atomic.Int32
	rig, err := New(short(Open, 2), func(w Wiring) (Client, error) {
		return &closing{leaderless{null{w: w}}, &closed}, nil
	}, Options{ReadyTimeout: 20 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := rig.Run(); !errors.Is(err, ErrNoLeader) {
		t.Errorf("error %v, want %v", err, ErrNoLeader)
	}
	if n := closed.Load(); n != 2 {
		t.Errorf("%d of 2 clients closed", n)
	}
}

type closing struct {
	leaderless
	n *atomic.Int32
}

func (c *closing) Close() error { c.n.Add(1); return nil }

// doubling completes each request twice, and one that there is not.
type doubling struct{ null }

func (c *doubling) Poll() int {
	for _, id := range c.done {
		c.w.Complete(id, Completion{Outcome: OK, At: c.w.Clock.Now()})
		c.w.Complete(id, Completion{Outcome: OK, At: c.w.Clock.Now()})
		c.w.Complete(1<<30, Completion{Outcome: OK, At: c.w.Clock.Now()})
	}
	n := len(c.done)
	c.done = c.done[:0]
	return n
}
func (c *doubling) Wait(until int64) int {
	if len(c.done) == 0 {
		time.Sleep(time.Duration(until - c.w.Clock.Now()))
	}
	return c.Poll()
}
func (c *doubling) Close() error { c.Poll(); return nil }

// A client that breaks its contract spoils the verdict, not the run.
func TestViolations(t *testing.T) {
	cfg := short(Open, 1)
	cfg.Warmup, cfg.Measure = 0, 50*time.Millisecond
	rig, err := New(cfg, func(w Wiring) (Client, error) { return &doubling{null{w: w}}, nil }, Options{})
	if err != nil {
		t.Fatal(err)
	}
	res, err := rig.Run()
	if err != nil {
		t.Fatal(err)
	}
	if !res.Run.Measured.Balanced() || res.Run.Measured.OK == 0 {
		t.Errorf("%+v", res.Run.Measured)
	}
	v := Judge(&res.Run, DefaultLimits())
	if v.Valid || v.Reasons[0].Code != "accounting" {
		t.Errorf("verdict %+v, want INVALID for accounting", v)
	}
}

func TestDialFails(t *testing.T) {
	var closed atomic.Int32
	rig, err := New(short(Open, 3), func(w Wiring) (Client, error) {
		if w.Lane == 2 {
			return nil, errors.New("no such host")
		}
		return &closing{leaderless{null{w: w}}, &closed}, nil
	}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := rig.Run(); err == nil || !strings.Contains(err.Error(), "no such host") || closed.Load() != 2 {
		t.Errorf("error %v, %d clients closed", err, closed.Load())
	}
}

func TestValidate(t *testing.T) {
	good := short(Open, 1)
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct {
		change func(*Config)
		want   string
	}{
		{func(c *Config) { c.Rate = 0 }, "RATE=0: expected 1 to 100000000"},
		{func(c *Config) { c.Burst = 0 }, "BURST=0"},
		{func(c *Config) { c.Burst = 1001 }, "BURST=1001: expected at most MAX_INFLIGHT / LANES = 1000"},
		{func(c *Config) { c.Lanes, c.Burst = 4, 251 }, "BURST=251: expected at most MAX_INFLIGHT / LANES = 250"},
		{func(c *Config) { c.MaxInflight = 0 }, "MAX_INFLIGHT=0"},
		{func(c *Config) { c.Lanes = 0 }, "LANES=0"},
		{func(c *Config) { c.Lanes = 65 }, "LANES=65"},
		{func(c *Config) { c.Size = -1 }, "SIZE=-1"},
		{func(c *Config) { c.Warmup = -time.Second }, "WARMUP=-1s"},
		{func(c *Config) { c.Measure = 0 }, "MEASURE=0s"},
		{func(c *Config) { c.DrainTimeout = 0 }, "DRAIN_TIMEOUT=0s"},
		{func(c *Config) { c.Mode, c.Threads = Closed, 0 }, "THREADS=0"},
		{func(c *Config) { c.Mode, c.Lanes = Closed, 9 }, "LANES=9: expected at most THREADS=8"},
	} {
		c := good
		x.change(&c)
		err := c.Validate()
		var usage *UsageError
		if !errors.As(err, &usage) || !strings.HasPrefix(err.Error(), x.want) {
			t.Errorf("error %q, want a usage error %q", err, x.want)
		}
	}
}

func TestDefaultMaxInflight(t *testing.T) {
	for _, x := range []struct {
		rate               int64
		burst, size, limit int
		want               int
	}{
		{100, 1, 64, 0, 1000}, {5000, 1, 64, 0, 10_000}, {150_000, 10, 64, 400, 400}, {10, 2000, 64, 0, 2000}, {MaxRate, 1, 64, 0, MaxSlots},
		{1000, 1, MaxSize, 0, 255},
	} {
		if got := DefaultMaxInflight(x.rate, x.burst, x.size, x.limit); got != x.want {
			t.Errorf("DefaultMaxInflight(%d, %d, %d, %d) = %d, want %d", x.rate, x.burst, x.size, x.limit, got, x.want)
		}
	}
}

// mourner knows no leader and says why, or ends the run before it begins.
type mourner struct {
	null
	fault bool
}

func (c *mourner) Ready() bool { return false }
func (c *mourner) Wait(int64) int {
	if c.fault {
		c.w.Fail(errors.New("the session limit is reached"))
	}
	c.w.Event(record.Event{Kind: record.Down, Node: 1, Text: "connection refused"})
	return 0
}

func TestEarlyStopClaimsNoTimeout(t *testing.T) {
	rig, err := New(short(Open, 1), func(w Wiring) (Client, error) { return &leaderless{null{w: w}}, nil }, Options{ReadyTimeout: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	rig.Stop()
	if _, err := rig.Run(); !errors.Is(err, ErrNoLeader) || err.Error() != "no leader known when the run was stopped" {
		t.Error(err)
	}
}

func TestNoLeaderSaysWhy(t *testing.T) {
	for fault, want := range map[bool]string{
		false: "no leader known within 10ms: node 1 is down: connection refused",
		true:  "the session limit is reached",
	} {
		rig, err := New(short(Open, 1), func(w Wiring) (Client, error) { return &mourner{null{w: w}, fault}, nil }, Options{ReadyTimeout: 10 * time.Millisecond})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := rig.Run(); err == nil || err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// noting keeps what it is asked to do, and refuses every third request once.
type noting struct {
	null
	ops     []Operation
	refused bool
	enough  func()
}

func (c *noting) Submit(id uint32, op Operation) bool {
	if c.refused = !c.refused && len(c.ops)%3 == 2; c.refused {
		return false
	}
	if c.ops = append(c.ops, op); len(c.ops) == 20_000 {
		c.enough()
	}
	return c.null.Submit(id, op)
}

// A write's number is its own over all lanes, and back-pressure uses none up; reads are
// as many as were asked for; every key is used, in the proportion of KeyDist.
func TestOperations(t *testing.T) {
	for _, c := range []struct {
		keys  int64
		dist  KeyDist
		reads float64
		first float64 // the share of key 0
	}{{7, UniformKeys, 0, 1. / 7}, {100, Zipf, 0.9, 0.2}, {1, Zipf, 1, 1}, {0, UniformKeys, 0, 1}} {
		cfg := short(Closed, 3)
		cfg.Keys, cfg.KeyDist, cfg.Reads, cfg.First, cfg.Size = c.keys, c.dist, c.reads, 5<<34, 8
		cfg.Warmup, cfg.Measure, cfg.Pace = 0, time.Hour, Spin
		clients := make([]*noting, 3)
		var rig *Rig
		rig, err := New(cfg, func(w Wiring) (Client, error) {
			if w.Keys != c.keys {
				t.Errorf("Wiring.Keys %d, want %d", w.Keys, c.keys)
			}
			clients[w.Lane] = &noting{null: null{w: w}, enough: func() { rig.Stop() }}
			return clients[w.Lane], nil
		}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := rig.Run(); err != nil {
			t.Fatal(err)
		}
		var writes requests.Set
		keys := map[uint64]float64{}
		all, reads := 0., 0.
		for _, client := range clients {
			for _, op := range client.ops {
				all++
				keys[op.Key]++
				if op.Kind == Read {
					reads++
				} else if op.Number <= cfg.First || !writes.Add(op.Number) {
					t.Fatalf("%+v: write %#x has the number of another", c, op.Number)
				}
			}
		}
		if math.Abs(reads/all-c.reads) > 0.02 || math.Abs(keys[0]/all-c.first) > 0.03 || len(keys) != int(max(c.keys, 1)) {
			t.Errorf("%+v: of %.0f requests %.0f read, %.0f were on key 0, and all were on %d keys", c, all, reads, keys[0], len(keys))
		}
	}
}

// Every node holds all values: as many keys as fit are taken, and no more.
func TestKeysThatFit(t *testing.T) {
	for size, want := range map[int]int64{0: 10_000, 64: 10_000, 16 << 10: 4080, MaxSize: 63} {
		if got := FitKeys(size); got != want {
			t.Errorf("%d bytes: %d keys, want %d", size, got, want)
		}
	}
	c := Config{Threads: 1, Lanes: 1, Measure: time.Second, DrainTimeout: time.Second, Size: MaxSize, Keys: 1023}
	if err := c.Validate(); err != nil {
		t.Error(err)
	}
	const want = "KEYS=1024: the values must fit in 1 GiB of memory per node, which allows 1023 keys of 1048576 bytes (KEYS=1023)"
	if c.Keys++; c.Validate() == nil || c.Validate().Error() != want {
		t.Errorf("%v, want %s", c.Validate(), want)
	}
}

// Over several connections the ids have their turns, or a few connections would
// carry all; over one, and where each request has its own, those used last are
// used again.
func TestSpread(t *testing.T) {
	for conns, want := range map[int]int{1: 1, 2: 8, 8: 1} {
		cfg := short(Open, 1)
		cfg.Burst, cfg.MaxInflight, cfg.Conns, cfg.Warmup, cfg.Measure = 1, 8, conns, 0, 100*time.Millisecond
		used := map[uint32]bool{}
		rig, err := New(cfg, func(w Wiring) (Client, error) {
			if w.Conns != conns {
				t.Errorf("Wiring.Conns %d, want %d", w.Conns, conns)
			}
			return &instant{w, used}, nil
		}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := rig.Run(); err != nil {
			t.Fatal(err)
		}
		if len(used) != want {
			t.Errorf("%d connections: %d ids were used, want %d", conns, len(used), want)
		}
	}
}

// instant completes a request within its Submit.
type instant struct {
	w    Wiring
	used map[uint32]bool
}

func (c *instant) Ready() bool { return true }
func (c *instant) Submit(id uint32, _ Operation) bool {
	c.used[id] = true
	c.w.Complete(id, Completion{Outcome: OK, At: c.w.Clock.Now()})
	return true
}
func (c *instant) Flush()           {}
func (c *instant) Poll() int        { return 0 }
func (c *instant) Wait(t int64) int { time.Sleep(time.Duration(t - c.w.Clock.Now())); return 0 }
func (c *instant) Close() error     { return nil }

// connecting needs three connections. It gets one in each Wait, up to the leader's limit, and each
// takes longer than the test's ReadyTimeout.
type connecting struct {
	instant
	up, limit int
}

func (c *connecting) Ready() bool                 { return c.up == 3 }
func (c *connecting) Connections() (up, want int) { return c.up, 3 }
func (c *connecting) Wait(until int64) int {
	if c.up == c.limit {
		return c.instant.Wait(until)
	}
	time.Sleep(210 * time.Millisecond)
	c.up++
	return 0
}

func TestRigWaitsWhileConnectionsComeUp(t *testing.T) {
	for limit, want := range map[int]string{3: "", 2: "the leader accepted 2 of 3 connections, and no more within 200ms"} {
		rig, err := New(short(Open, 1), func(w Wiring) (Client, error) {
			c := &connecting{instant: instant{w: w, used: map[uint32]bool{}}, limit: limit}
			return DeclareClient(c, ClientCapabilities{Connector: c}), nil
		}, Options{ReadyTimeout: 200 * time.Millisecond})
		if err != nil {
			t.Fatal(err)
		}
		_, err = rig.Run()
		if want == "" && err != nil || want != "" && (!errors.Is(err, ErrNoLeader) || err.Error() != want) {
			t.Errorf("a leader that accepts %d connections: error %v, want %q", limit, err, want)
		}
	}
}
