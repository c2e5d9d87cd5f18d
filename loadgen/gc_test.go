package loadgen

import (
	"io"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/testkit/allocation"
	"raftrig/record"
)

func TestJudgePauses(t *testing.T) {
	for _, x := range []struct {
		name                        string
		windowS, longestUS, totalUS float64
		slo, want                   string
	}{
		{"short pauses", 10, 500, 5000, "", ""},
		{"a short window, whatever the share", 119, 501, 501, "", "paused it for 501.0 us (limit 500µs): "},
		{"a long window", 120, 11_000, 11_000, "", ""},
		{"too large a share", 120, 1000, 13_200, "", "0.011 % of the window in all (limit 0.01 %)"},
		{"eight hours", 8 * 3600, 3000, 55 * 3000, "", ""},
		{"a record without the total", 3600, 3000, 0, "", "paused it for 3.0 ms"},
		{"an SLO further in the tail", 120, 3000, 3000, "p99.99<5ms", "(limit 0.001 %)"},
		{"an SLO does not raise the limit", 120, 13_200, 13_200, "p50<5ms", "(limit 0.01 %)"},
	} {
		r := good(Closed)
		r.MeasuredS, r.Rig.GCPauseMaxUS, r.Rig.GCPauseTotalUS = x.windowS, x.longestUS, x.totalUS
		if x.slo != "" {
			r.SLO = &record.Objective{SLO: x.slo, Met: true}
		}
		v := Judge(r, DefaultLimits())
		if v.Valid != (x.want == "") || !v.Valid && (v.Reasons[0].Code != "gc" || !strings.Contains(v.Reasons[0].Text, x.want)) {
			t.Errorf("%s: %+v, want %q", x.name, v.Reasons, x.want)
		}
	}
}

func TestPausesMarkTheTailAsAnUpperBound(t *testing.T) {
	r, h := good(Closed), newHistograms(60*second).Latency
	_, _ = h.RecordValues(1e5, 99_995), h.RecordValues(5e6, 5)
	r.Latency, r.MeasuredS = record.NewDistribution(h, 0, 0, 0), 120
	for _, r.Rig = range []record.Rig{{}, {GCPauses: 1, GCPauseMaxUS: 5000, GCPauseTotalUS: 5000}} {
		markClient(r, absence{}.withPauses(r))
		for _, p := range r.Latency.Percentiles {
			if p.AtMost != (r.Rig.GCPauses > 0 && p.Rank > 99.99) {
				t.Errorf("%d pauses: %+v", r.Rig.GCPauses, p)
			}
		}
	}
}

func TestGCScheduleBoundsGarbageForEightHours(t *testing.T) {
	for _, warmup := range []time.Duration{0, 10 * time.Second, time.Hour} {
		for _, perMinute := range []uint64{3 << 20, 60 << 20, 1 << 30} {
			s := gcSchedule{warmup: warmup}
			var allocated, most uint64
			var inWindow time.Duration
			for at := time.Second; at < warmup+8*time.Hour; at += time.Second {
				allocated += perMinute / 60
				if most = max(most, allocated-s.allocated); s.due(at, allocated) && at >= warmup {
					// The run may end now, and each collection must have its own long window.
					if inWindow++; at-warmup < inWindow*longWindow {
						t.Fatalf("collection %d after %v of the window", inWindow, at-warmup)
					}
				}
			}
			if most > max(maxGarbage, 2*perMinute)+perMinute*9/4 {
				t.Errorf("warm-up %v, %d MiB per minute: %d MiB of garbage", warmup, perMinute>>20, most>>20)
			}
		}
	}
}

func TestScheduledCollectionIsRecorded(t *testing.T) {
	for limit, want := range map[string]int{"": 1, "8GiB": 0} {
		t.Setenv("GOMEMLIMIT", limit)
		collect, resume := suspendGC(0, 0)
		var before, after debug.GCStats
		debug.ReadGCStats(&before)
		runtime.KeepAlive(make([]byte, maxGarbage))
		collect(time.Minute)
		collect(time.Hour)
		collect(2 * time.Hour)
		debug.ReadGCStats(&after)
		resume()
		var rig record.Rig
		if notePauses(&rig, before, after); rig.GCPauses != want || rig.GCPauseTotalUS != rig.GCPauseMaxUS || (rig.GCPauseMaxUS > 0) != (want > 0) {
			t.Errorf("GOMEMLIMIT=%s: %+v", limit, rig)
		}
	}
}

// repeater is an Other that hands over the same second again and again.
type repeater struct {
	Other
	cfg  Config
	part *Part
	wire []byte
}

func (r *repeater) Take() ([]*Part, bool) {
	r.wire = r.part.Append(r.wire[:0])
	p, err := r.cfg.Part(r.wire)
	if err != nil {
		panic(err)
	}
	return []*Part{p}, true
}

func TestReporterAllocation(t *testing.T) {
	c := Config{Mode: Open, Measure: 8 * time.Hour, Reads: 0.5}
	h := newHistograms(c.longest())
	for v := int64(1e4); v < second; v += v / 100 {
		for _, x := range h.all() {
			_ = x.RecordValue(v)
		}
	}
	r := &Rig{cfg: c, halt: newHalt(nil), coll: newCollector(c, nil, []Other{&repeater{cfg: c, part: &Part{Histograms: h}}})}
	r.coll.rows = slices.Repeat([]record.Second{{Phase: "measure", MeanUS: 1.5}}, 8*3600)
	log, _ := record.NewHLog(io.Discard, time.Now(), "")
	var errs [2]error

	allocation.Budget(t, "a second of another client", 32<<10, r.report)
	allocation.Budget(t, "an interval of the log", 16<<10, func() { errs[0] = log.Write("lag", time.Now(), time.Now(), h.Lag) })
	allocation.Budget(t, "a checkpoint after eight hours", 128<<10, func() { errs[1] = record.Print(io.Discard, &r.sofar().Run) })
	if n := r.coll.total.Lag.TotalCount(); errs != [2]error{} || n != allocation.Calls*h.Lag.TotalCount() {
		t.Errorf("%d values from %d parts of %d: %v", n, allocation.Calls, h.Lag.TotalCount(), errs)
	}
}
