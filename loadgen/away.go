package loadgen

import "raftrig/record"

// awayAfter is how late a lane may look again before it counts as away: stopped, or
// without a core for longer than its neighbours on a full host keep it waiting.
const awayAfter = int64(20e6)

// absence is the time in which a lane was not there to send and to read.
type absence struct {
	total, longest int64
	// held counts the requests that were outstanding, and whose replies have waited;
	// due those of open mode that were to be sent.
	held, due int64
}

// markClient marks the percentiles that are the client's as much as the system's:
// those that rank among the requests that its absence covers, and in open mode those
// of which the lag at the same rank is a third or more, unless it was the servers
// that kept requests from being sent.
func markClient(run *record.Run, a absence) {
	all := float64(run.Latency.Count + run.Latency.Beyond)
	mark := func(d record.Distribution, covered int64, lag record.Distribution) {
		sure := 0.0 // the system was as slow as that, whatever the client did
		for i := range d.Percentiles {
			p := &d.Percentiles[i]
			late := 0.0
			if p.Rank > 100*(1-float64(covered)/all) {
				late = min(us(a.longest), p.US-sure)
			} else {
				sure = p.US
			}
			if l, ok := lag.At(p.Rank); ok {
				late = max(late, l.US)
			}
			p.AtMost = !p.AtLeast && late >= p.US/3 && late > 0
		}
	}
	var lag record.Distribution
	if run.Knobs.Mode == Open.String() && run.Rig.Backpressure == 0 {
		lag = run.Lag
	}
	// What was due meanwhile goes out at once, and as many again wait behind it.
	late := a.held + 2*a.due
	for _, k := range run.Kinds {
		mark(k.Service, a.held, record.Distribution{})
		mark(k.Latency, late, lag)
	}
	for _, x := range run.Operations {
		mark(x.Latency, late, lag)
	}
	for _, x := range run.Sizes {
		mark(x.Latency, late, lag)
	}
	for _, x := range run.Readers {
		if x.Latency != nil {
			mark(*x.Latency, late, lag)
		}
	}
	mark(run.Service, a.held, record.Distribution{})
	mark(run.Latency, late, lag)
}
