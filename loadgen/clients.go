package loadgen

import (
	"fmt"
	"math"
	"slices"

	"raftrig/internal/results/limit"
	"raftrig/record"
)

// clientsOf a run, each of which has to keep to the schedule by itself: among others, one
// that is held up could vanish.
func clientsOf(run *record.Run) []record.Client {
	if len(run.Clients) == 0 {
		return []record.Client{{Measured: run.Measured, Latency: run.Latency, Lag: run.Lag, Rig: run.Rig, Pace: run.Knobs.Pace}}
	}
	return run.Clients
}

// nameOf a client in a reason.
func nameOf(run *record.Run, c record.Client) string {
	if len(run.Clients) == 0 {
		return "the client"
	}
	return fmt.Sprintf("client %d of %d", c.Number, len(run.Clients))
}

// judgeLag of a client, whom the reason names.
func judgeLag(run *record.Run, c record.Client, of string, l Limits, fail func(code string, value, limit float64, format string, args ...any)) {
	for _, x := range []struct{ rank, limit float64 }{{50, l.LagP50}, {99, l.LagP99}} {
		lag, ok1 := c.Lag.Figure(x.rank)
		lat, ok2 := c.Latency.Figure(x.rank)
		if run.Knobs.Mode != Open.String() || !ok1 || !ok2 || lat.US <= 0 {
			continue
		}
		if share := lag.US / lat.US; share > x.limit {
			code, todo := "lag", "give the client a spare core"
			if c.Pace == Spin.String() && c.Rig.LaneCPUShare < 1 {
				todo += ", or use PACE=park"
			}
			// Dropped requests have no lag.
			if n := c.Rig.Waited; n > 0 && float64(n) >= (1-x.rank/100)*float64(c.Measured.Offered-c.Measured.Dropped()) {
				code, todo = "back-pressure", fmt.Sprintf("%d requests waited for the servers to accept them: check for a stalled node, or lower RATE", n)
			}
			if code == "back-pressure" && !run.Steady() {
				continue
			}
			fail(code, share, x.limit, "%slag p%g %s is %.0f %% of latency p%g %s (limit %.0f %%): %s",
				of, x.rank, human(lag.US), 100*min(1, share), x.rank, human(lat.US), 100*x.limit, todo)
		}
	}
}

// judgeTogether is for clients that have too few requests each for a p99 of their lag.
func judgeTogether(run *record.Run, l Limits, fail func(code string, value, limit float64, format string, args ...any)) {
	if slices.ContainsFunc(run.Clients, func(c record.Client) bool { _, ok := c.Lag.Figure(99); return !ok }) {
		judgeLag(run, record.Client{Measured: run.Measured, Latency: run.Latency, Lag: run.Lag, Rig: run.Rig}, "all clients: ", l, fail)
	}
}

// judgeClient says whether a client was there and in time.
func judgeClient(run *record.Run, c record.Client, l Limits, fail func(code string, value, limit float64, format string, args ...any)) {
	name, of := nameOf(run, c), ""
	if len(run.Clients) > 0 {
		of = name + ": "
	}
	judgeLag(run, c, of, l, fail)
	if share := c.Rig.LaneCPUShare; c.Pace == Spin.String() && share < l.SpinShare {
		fail("spare-core", share, l.SpinShare, "%sno spare core: a spinning lane got %s of its core (limit %s): free a core, or use PACE=park",
			of, percent(share), percent(l.SpinShare))
	}
	judgePauses(run, c, l, fail)
	if share := c.Rig.AwayS / max(run.MeasuredS, 1e-9); share > l.Away {
		fail("away", share, l.Away, "%s stalled for %s, %s of the window (limit %s), at most %s at a time: it was suspended or starved of CPU",
			name, human(1e6*c.Rig.AwayS), percent(min(1, share)), percent(l.Away), human(1e6*c.Rig.AwayLongestS))
	}
}

// clocks says which clients may have kept another time than the first, by more than their
// lag might be.
func clocks(run *record.Run, l Limits) (notes []string) {
	for _, c := range run.Clients {
		latency, ok := run.Latency.Figure(99)
		if c.Clock == nil || !ok {
			continue
		}
		if off := c.Clock.BoundUS + math.Abs(c.Clock.DriftUS); off > l.LagP99*latency.US {
			notes = append(notes, fmt.Sprintf("%s may have sent up to %s earlier or later than client 1 because of clock skew", nameOf(run, c), human(off)))
		}
	}
	return notes
}

// limitedBy says when the client's side was the limit, and what gives it more room.
func limitedBy(run *record.Run, reasons []record.Reason) (notes []string) {
	tooMuch := run.Knobs.Mode == Closed.String() || slices.ContainsFunc(reasons, func(r record.Reason) bool {
		return slices.Contains([]string{"lag", "achieved", "overload", "dropped", "spare-core"}, r.Code)
	})
	for _, c := range clientsOf(run) {
		why, todo := limit.SaturatedClient(run, c)
		if !tooMuch || why == "" {
			continue
		}
		notes = append(notes, fmt.Sprintf("the load generator was the bottleneck: %s was saturated, %s: %s", nameOf(run, c), why, todo))
	}
	return notes
}
