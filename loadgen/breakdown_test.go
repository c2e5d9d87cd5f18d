package loadgen

import (
	"fmt"
	"math"
	"reflect"
	"testing"
	"time"

	"raftrig/record"
)

// uneven is a client and its clock. Every request takes 1 ms, except for 1 in 20 reads on
// node 3, which take 50 ms, and large writes, which take 80 ms or, 1 in 10, fail. There is no
// leader in the warm-up's last 100 ms, nor for the following leaderless nanoseconds.
type uneven struct {
	w                             Wiring
	now, reads, large, leaderless int64
}

func (c *uneven) Now() int64           { return c.now }
func (c *uneven) Ready() bool          { return c.now < second*9/10 || c.now >= second+c.leaderless }
func (c *uneven) Flush()               {}
func (c *uneven) Poll() int            { return 0 }
func (c *uneven) Close() error         { return nil }
func (c *uneven) Wait(until int64) int { c.now = until; return 0 }

func (c *uneven) Submit(id uint32, op Operation) bool {
	done := Completion{Outcome: OK, At: c.now + 1e6}
	if op.Kind == Read {
		c.reads++
		if done.Node = uint8(1 + c.reads%3); c.reads%60 == 2 {
			done.At = c.now + 50e6
		}
	} else if c.w.SizeOf(op.Number) > 64 {
		c.large++
		if done.At = c.now + 80e6; c.large%10 == 0 {
			done.Outcome = Failed
		}
	}
	c.w.Complete(id, done)
	return true
}

func unevenConfig(t *testing.T) Config {
	return Config{
		Mode: Open, Rate: 4000, Burst: 1, MaxInflight: 100, Lanes: 2, Pace: Park, Keys: 10, Seed: 1, History: NoHistory,
		Warmup: time.Second, Measure: 4 * time.Second, DrainTimeout: time.Second,
		Size: 4096, Sizes: mixOf(t, "64:80,4k:20"), Reads: 0.5, ReadFrom: FromAll, Readers: NewReaders(3, 1, 2),
	}
}

func runUneven(t *testing.T, cfg Config, opt Options, leaderless int64) *record.Run {
	t.Helper()
	opt.Virtual = func(int) Clock { return &uneven{leaderless: leaderless} }
	rig, err := New(cfg, func(w Wiring) (Client, error) {
		c := w.Clock.(*uneven)
		c.w = w
		return c, nil
	}, opt)
	if err != nil {
		t.Fatal(err)
	}
	res, err := rig.Run()
	if err != nil {
		t.Fatal(err)
	}
	return &res.Run
}

// finishedClient has handed over all of its parts.
type finishedClient []*Part

func (c finishedClient) Take() ([]*Part, bool)  { return c, false }
func (finishedClient) Stop(bool)                {}
func (finishedClient) Result() (*Result, error) { return new(Result), nil }

func TestLatencyByNodeAndSize(t *testing.T) {
	cfg := unevenConfig(t)
	run := runUneven(t, cfg, Options{}, 0)
	var got string
	var count int64
	for _, d := range []record.Distribution{*run.Readers[0].Latency, *run.Readers[1].Latency, *run.Readers[2].Latency, run.Sizes[0].Latency, run.Sizes[1].Latency} {
		p50, _ := d.Figure(50)
		p99, _ := d.Figure(99)
		got, count = got+fmt.Sprintf("%.0f %s%.0f; ", p50.US/1e3, p99.Bound(), p99.US/1e3), count+d.Count
	}
	if want := "1 1; 1 1; 1 50; 1 1; 80 >= 1000; "; got != want {
		t.Errorf("p50 and p99 in ms: %s, want %s", got, want)
	}
	small, large := run.Sizes[0].Latency, run.Sizes[1].Latency
	if m := run.Measured; count != m.OK || run.Latency.Count != m.OK || small.Count+large.Count != run.Kinds["writes"].OK || small.Beyond != 0 || large.Beyond != m.Failed {
		t.Errorf("%d in the parts, %d in all, %d and %d unacknowledged: %+v", count, run.Latency.Count, small.Beyond, large.Beyond, m)
	}

	var other finishedClient
	cfg.Clients, cfg.Client = 2, 1
	runUneven(t, cfg, Options{Hand: func(p *Part) {
		plain := cfg
		plain.Sizes = nil
		spareParts.Put(plain.emptyPart()) // left by another run
		back, err := cfg.Part(p.Append(nil))
		if err != nil {
			t.Fatal(err)
		}
		other = append(other, back)
	}}, 0)
	cfg.Client = 0
	shared := runUneven(t, cfg, Options{Others: []Other{other}}, 0)
	if !reflect.DeepEqual([]any{shared.Readers, shared.Sizes, shared.Kinds}, []any{run.Readers, run.Sizes, run.Kinds}) {
		t.Errorf("two clients: %+v\none: %+v", shared.Sizes, run.Sizes)
	}

	_, before := Rejudge(run)
	run.Readers[2].Latency.MeanUS, run.Sizes[1].Latency.MeanUS = 1, 1
	if _, after := Rejudge(run); len(after) != len(before)+2 {
		t.Errorf("two edited means: %q, before %q", after, before)
	}
}

func TestDroppedWritesAreDividedAmongSizes(t *testing.T) {
	run := runUneven(t, unevenConfig(t), Options{}, second)
	small, large, writes := run.Sizes[0].Latency.Beyond, run.Sizes[1].Latency.Beyond, run.Kinds["writes"]
	if writes.Dropped == 0 || small+large != writes.Latency.Beyond || math.Abs(float64(small)-0.8*float64(writes.Dropped)) > 1 {
		t.Errorf("%d and %d of %d dropped and %d failed writes", small, large, writes.Dropped, writes.Unserved)
	}
}

func TestBreakdownDoesNotAllocate(t *testing.T) {
	cfg, c := unevenConfig(t), new(uneven)
	l := newTestLane(cfg, c, c)
	c.w = Wiring{Sizes: cfg.Sizes, Complete: l.complete}
	n := testing.AllocsPerRun(10, func() {
		for range 1000 {
			l.schedule.(*openSchedule).offerBurst(0, 0)
		}
	})
	if b := l.meter.rec.cur.breakdown; n != 0 || b.byNode[2].TotalCount() == 0 || b.bySize[1].TotalCount() == 0 {
		t.Errorf("%v allocations, or nothing was recorded", n)
	}
}

func TestMaxSizes(t *testing.T) {
	text := "1k:1"
	for i := range maxSizes {
		text += fmt.Sprintf(",%d:1", 64+i)
	}
	if _, err := record.ParseSizeMix(text); err == nil {
		t.Error("a mix may have more sizes than a tally counts")
	}
}
