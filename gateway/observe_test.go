package gateway

import (
	"context"
	"math"
	"net/netip"
	"runtime/debug"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"raftrig/gateway/gatewaypb"
	"raftrig/gateway/internal/frame"
	"raftrig/gateway/kv"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// stuckMachine applies, and reports its status, only once it is released.
type stuckMachine struct {
	*kv.Map
	entered, released chan struct{}
}

func (m stuckMachine) ApplyBatch(indexes []uint64, cmds [][]byte) {
	close(m.entered)
	<-m.released
	m.Map.ApplyBatch(indexes, cmds)
}

func (m stuckMachine) Status() kv.Status {
	<-m.released
	return m.Map.Status()
}

func observed(t *testing.T, c *remote) (values map[string]float64, missing []string) {
	ctx, cancel := context.WithTimeout(t.Context(), serverPatience)
	defer cancel()
	samples, missing := c.Observe(ctx)
	values = map[string]float64{}
	for _, s := range samples {
		values[s.Name] = s.Value
	}
	return values, missing
}

// A slow state machine must not look like a paused process, nor an unsynced log like a fast disk.
func TestSignalsDuringASlowApply(t *testing.T) {
	m, stamps := stuckMachine{kv.New(), make(chan struct{}), make(chan struct{})}, new(Stamps)
	f := startServerFixture(t, new(serverScript), ServerOptions{
		Self: 1, State: m, Stamps: stamps, Durable: record.Written, Settings: map[string]string{record.ElectionTimeout: "1.5s"},
	})
	c := system([]netip.AddrPort{netip.MustParseAddrPort(f.addr)})
	if overFrames(t) {
		c = commonSystem(c.addrs)
	}
	stamps.Reached(Writing, 8)
	stamps.Reached(Written, 8)
	var applying sync.WaitGroup
	applying.Go(func() { stamps.Apply(m, []uint64{7, 8}, [][]byte{make([]byte, 20), make([]byte, 30)}) })
	<-m.entered
	during, _ := observed(t, c)
	close(m.released)
	applying.Wait()
	if during[signals.Up] != 1 || during[signals.ApplyTime] == 0 || during[signals.ApplyLongest] == 0 || during[signals.Applies] != 0 {
		t.Errorf("during the batch: %v", during)
	}
	stamps.Snapshot(m)
	after, _ := observed(t, c)
	for name, want := range map[string]float64{
		signals.Applies: 2, signals.Applied: 8, signals.StateBytes: 30, signals.Snapshots: 1, signals.ElectionTimeout: 1.5, signals.Syncs: 0,
	} {
		if got, ok := after[name]; got != want || ok != (want > 0) {
			t.Errorf("%s is %v (reported: %v), want %v", name, got, ok, want)
		}
	}
}

func TestSignalsOfOtherServers(t *testing.T) {
	calls, status := 0, &gatewaypb.StatusResponse{Node: 1, Signals: map[string]float64{
		signals.Pending: 3, signals.Leads: 1, "other": 1, signals.ApplyTime: math.NaN(), signals.Syncs: math.Inf(1), signals.Cores: -1,
	}}
	c := &remote{addrs: make([]netip.AddrPort, 1)}
	c.connect = func(_ context.Context, _ netip.AddrPort, use func(caller) error) error {
		calls++
		return use(func(_ frame.Kind, _, response proto.Message) error {
			proto.Merge(response, status)
			return nil
		})
	}
	if values, _ := observed(t, c); len(values) != 3 || values[signals.Pending] != 3 {
		t.Errorf("want only up, reply time and pending: %v", values)
	}
	status.Signals = nil
	for range 3 {
		if values, missing := observed(t, c); len(values) > 0 || len(missing) != 1 || calls != 2 {
			t.Errorf("a server without signals: %v, missing %q, after %d calls", values, missing, calls)
		}
	}
}

func TestStopwatch(t *testing.T) {
	var w stopwatch
	want := func(since, at int64, values [3]float64) {
		t.Helper()
		if count, total, longest := w.read(since, at); [3]float64{count, total, longest} != values {
			t.Errorf("from %d to %d: %v %v %v, want %v", since, at, count, total, longest, values)
		}
	}
	w.stop(1e9, 0) // without a start
	w.start(2e9)
	want(0, 5e9, [3]float64{0, 3, 3})
	w.stop(4e9, 1) // it had read the clock before that reading
	want(5e9, 6e9, [3]float64{1, 3, 0})
	w.start(6e9)
	w.stop(7e9, 1)
	want(6e9, 8e9, [3]float64{2, 3, 1})
	want(3e9, 8e9, [3]float64{2, 3, 2})
}

func TestEachObserverSeesALongSync(t *testing.T) {
	stamps := new(Stamps)
	f := startServerFixture(t, new(serverScript), ServerOptions{Self: 1, State: kv.New(), Stamps: stamps, Durable: record.Synced})
	addrs := []netip.AddrPort{netip.MustParseAddrPort(f.addr)}
	observers := []*remote{system(addrs), system(addrs)}
	want := func(longest float64) {
		t.Helper()
		for i, c := range observers {
			if values, _ := observed(t, c); values[signals.Up] != 1 || values[signals.SyncLongest] != longest {
				t.Errorf("observer %d: want a longest sync of %v s: %v", i+1, longest, values)
			}
		}
	}
	sync := func(took time.Duration) {
		at := now()
		stamps.syncs.start(at - int64(took))
		stamps.syncs.stop(at, 1)
	}
	sync(9 * time.Second) // before either looked
	want(0)
	sync(2 * time.Second)
	want(2)
	want(0)
}

func BenchmarkApply(b *testing.B) {
	for name, stamps := range map[string]*Stamps{"plain": nil, "timed": new(Stamps)} {
		b.Run(name, func(b *testing.B) {
			m, indexes, cmds := kv.New(), []uint64{1}, [][]byte{make([]byte, 72)}
			b.ReportAllocs()
			for b.Loop() {
				stamps.Apply(m, indexes, cmds)
			}
		})
	}
}

func TestOnlyNewCollectionsCount(t *testing.T) {
	gc := &debug.GCStats{Pause: []time.Duration{2, 5, 9}, PauseEnd: []time.Time{time.Unix(30, 0), time.Unix(20, 0), time.Unix(10, 0)}}
	for after, want := range map[int64]time.Duration{31: 0, 30: 0, 29: 2, 15: 5, 0: 9} {
		if got := longestPause(gc, time.Unix(after, 0)); got != want {
			t.Errorf("after %d s: %v, want %v", after, got, want)
		}
	}
}
