package loadgen

import (
	"math"
	"slices"

	"raftrig/record"
)

// judgeBacklog rejects a window in which the typical request waited behind work from before it.
// A run that did not sustain its load has a queue of its own.
func judgeBacklog(run *record.Run, l Limits, earlier []record.Reason, fail func(code string, value, limit float64, format string, args ...any)) {
	if !run.Steady() || slices.ContainsFunc(earlier, func(r record.Reason) bool { return r.Code == "achieved" || r.Code == "overload" }) {
		return
	}
	limit := backlogLimit(run, l)
	if run.Knobs.Mode != Open.String() {
		// Only a closed loop's first requests wait, but it sends nothing meanwhile.
		waitS := firstReplyS(run)
		share, limit := min(1, (waitS-run.Knobs.WarmupS)/run.MeasuredS), max(0.5, limit)
		if p50, ok := run.Latency.Figure(50); ok && share > limit && p50.US < 1e6*waitS/10 {
			fail("backlog", share, limit, "the servers were busy or stalled from before the run, for %s of the window (limit %s): raise WARMUP", percent(share), percent(limit))
		}
		return
	}
	from, to := drainedQueue(run)
	if share := min(1, (from-to)/float64(run.Measured.Offered)); share > limit {
		code, which := record.OwnBacklog, "the warm-up's backlog"
		if beganBehind(run) {
			code, which = "backlog", "an earlier backlog"
		}
		fail(code, share, limit, "most of the window drained %s: the queue fell from %.0f to %.0f requests, by %s of those offered (limit %s): raise WARMUP",
			which, from, to, percent(share), percent(limit))
	}
}

// beganBehind reports whether even the run's first replies were as slow as the window's, as they
// are behind the requests of an earlier run.
func beganBehind(run *record.Run) bool {
	i := slices.IndexFunc(run.Series, func(s record.Second) bool { return s.OK > 0 })
	return i >= 0 && run.Series[i].MeanUS >= run.Latency.MeanUS
}

// firstReplyS is when the run's first reply came, if that was its longest wait and ended after
// the warm-up. Otherwise it is 0.
func firstReplyS(run *record.Run) float64 {
	if run.Silence.AtS > 0 {
		return 0
	}
	return run.Silence.S
}

// drainedQueue returns the queue that an open run's window inherited, and the least of its second
// half, in requests. Both are 0 unless a tenth of the difference still delayed the median request
// and every second of the first half. A long round trip delays all seconds alike, and a later stall
// is not inherited.
func drainedQueue(run *record.Run) (from, to float64) {
	rate, middle := float64(run.Measured.Offered)/run.MeasuredS, run.Knobs.WarmupS+run.MeasuredS/2
	// What another run has left in the servers shows only in the wait for the first reply.
	from, to = max(float64(run.BacklogAtStart), rate*firstReplyS(run)), float64(run.BacklogAtStart+run.CarriedOver)
	p50, ok := run.Latency.Figure(50)
	earlyUS, lateUS := min(p50.US, run.Latency.MeanUS), math.Inf(1)
	for _, s := range whole(run) {
		if float64(s.Second+1) > middle {
			to = min(to, float64(s.InFlight))
		} else if s.OK > 0 {
			earlyUS = min(earlyUS, s.MeanUS)
		}
	}
	for _, s := range run.Series {
		if float64(s.Second+1) > middle && s.OK > 0 {
			lateUS = min(lateUS, s.MeanUS)
		}
	}
	// Random arrivals and bursts vary what is outstanding.
	chance := max(10, 4*math.Sqrt(from*float64(max(1, run.Knobs.Burst))))
	if !ok || from-to < chance || rate*(earlyUS-lateUS)/1e6 < (from-to)/10 {
		return 0, 0
	}
	return from, to
}
