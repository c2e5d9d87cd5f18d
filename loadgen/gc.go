package loadgen

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"raftrig/record"
)

const (
	// longWindow is the length from which a window may contain a scheduled collection, and is
	// judged by the sum of its pauses. It is also the least time between two collections.
	longWindow = 2 * time.Minute
	// maxGarbage is how many bytes are allocated before a collection is due.
	maxGarbage = 128 << 20
	// gcMargin keeps a collection away from the edges of the first longWindow.
	gcMargin = 5 * time.Second

	// Pauses may take pauseShareOfTail of the share of requests that rank above p99.9, or above
	// an SLO's higher percentile. A pause delays the requests that are scheduled or answered
	// in it, and those that queue behind them: up to about three times its share of the window.
	// Over two thirds of that tail are then requests that met no pause.
	protectedTail    = 0.001
	pauseShareOfTail = 0.1
)

// gcSchedule decides when a run collects the garbage of its status polls and checkpoints.
type gcSchedule struct {
	warmup    time.Duration
	spare     time.Duration // as in Config
	last      time.Duration // the previous collection, from the run's first instant
	allocated uint64        // bytes until then
}

// due reports whether to collect at a time of the run, given all bytes allocated so far.
func (s *gcSchedule) due(at time.Duration, allocated uint64) bool {
	mayBeShort := at > s.warmup-s.spare-gcMargin && at < s.warmup+longWindow+gcMargin
	if mayBeShort || at-s.last < longWindow || allocated-s.allocated < maxGarbage {
		return false
	}
	s.last, s.allocated = at, allocated
	return true
}

// suspendGC turns automatic collection off until resume, because a collection stops the lanes.
// collect follows a gcSchedule instead, unless the user has chosen a memory limit.
func suspendGC(warmup, spare time.Duration) (collect func(at time.Duration), resume func()) {
	percent := debug.SetGCPercent(-1)
	runtime.GC()
	s := gcSchedule{warmup: warmup, spare: spare, allocated: allocatedBytes()}
	scheduled := os.Getenv("GOMEMLIMIT") == ""
	collect = func(at time.Duration) {
		if scheduled && s.due(at, allocatedBytes()) {
			runtime.GC()
		}
	}
	return collect, func() { debug.SetGCPercent(percent) }
}

// allocatedBytes does not stop the world, unlike runtime.ReadMemStats.
func allocatedBytes() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// notePauses stores the pauses between two readings. The longest is that of the last 256,
// because the runtime keeps no more.
func notePauses(rig *record.Rig, before, after debug.GCStats) {
	rig.GCPauses = int(after.NumGC - before.NumGC)
	rig.GCPauseTotalUS = us((after.PauseTotal - before.PauseTotal).Nanoseconds())
	for _, pause := range after.Pause[:min(rig.GCPauses, len(after.Pause))] {
		rig.GCPauseMaxUS = max(rig.GCPauseMaxUS, us(pause.Nanoseconds()))
	}
}

// withPauses adds the requests that a run's garbage collections may have delayed.
func (a absence) withPauses(run *record.Run) absence {
	if run.MeasuredS > 0 {
		met := int64(math.Ceil(run.Rig.GCPauseTotalUS / 1e6 / run.MeasuredS * float64(run.Measured.Offered)))
		met = max(met, int64(run.Rig.GCPauses*max(1, run.Knobs.Burst, run.Knobs.Threads)))
		a.held, a.due = a.held+met, a.due+met
		a.longest = max(a.longest, int64(run.Rig.GCPauseMaxUS*1e3))
	}
	return a
}

// pauseShareLimit is the share of a long window that pauses may take.
func pauseShareLimit(run *record.Run) float64 {
	tail := protectedTail
	if run.SLO != nil {
		slo, _ := record.ParseSLO(run.SLO.SLO)
		tail = min(tail, slo.Share())
	}
	return pauseShareOfTail * tail
}

// judgePauses rejects a long pause of a client, unless the window is long and all pauses
// together are too small a share of it to matter.
func judgePauses(run *record.Run, c record.Client, l Limits, fail func(code string, value, limit float64, format string, args ...any)) {
	longest, total, limit := c.Rig.GCPauseMaxUS, c.Rig.GCPauseTotalUS, us(l.GCPause.Nanoseconds())
	if longest <= limit {
		return
	}
	inAll := ""
	if run.MeasuredS >= longWindow.Seconds() && total >= longest { // older records lack the total
		share, allowed := total/1e6/run.MeasuredS, pauseShareLimit(run)
		if share <= allowed {
			return
		}
		inAll = fmt.Sprintf(", and for %s of the window in all (limit %s)", percent(share), percent(allowed))
	}
	fail("gc", longest, limit, "%s's garbage collector paused it for %s (limit %v)%s: give the client a spare core, or set GOMEMLIMIT to more memory than the run allocates, such as 8GiB",
		nameOf(run, c), human(longest), l.GCPause, inAll)
}
