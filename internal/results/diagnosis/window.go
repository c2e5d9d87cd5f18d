package diagnosis

import (
	"raftrig/internal/results"
	"raftrig/internal/results/limit"
	"raftrig/internal/results/signals"
)

// fullWindow reports whether the declared window explains a rate of replication. A slow disk or
// a full link fills the window too, and is then the cause.
func (v *view) fullWindow(rate, trip, ack float64) (finding, bool) {
	f := found(ReplicationWindow, 0, nil, "the replication window admits at most %.0f writes/s", ratio(v.windowWrites, ack)).
		because("%.0f of at most %.0f writes per round trip of %s", min(rate*ack, v.windowWrites), v.windowWrites, duration(ack))
	if v.windowSettings != "" {
		f = f.fix("%s", v.windowAdvice())
	}
	_, busy := v.fullHost()
	return f, ack-trip < max(trip, slowStep) && limit.WindowFull(v.windowWrites, rate*ack, busy && trip < slowStep)
}

func declaredWindow(v *view) []finding {
	writes := v.rate * v.writeShare
	f, ok := v.fullWindow(writes, v.quorumTrip(v.leader), v.quorum(v.ack))
	if !ok || !v.pressed() || writes*v.mean < 1.1*v.windowWrites || len(fullLinks(v)) > 0 {
		return nil
	}
	f.cost = v.mean
	return []finding{f}
}

// inferredWindow finds a leader that keeps writes waiting although its connections would take them.
func inferredWindow(v *view) []finding {
	trip := v.quorumTrip(v.leader)
	open := results.Where(v.followers(), func(n int) bool {
		return v.link(signals.InFlightBytes, v.leader, n).known() && v.backlog(v.leader, n) < slowStep
	})
	steady := v.closed || v.rate < 0.95*v.offered
	if !v.slow() || !steady || v.rate <= 0 || trip < slowStep || v.silence > stall+3*trip || len(open) < len(v.followers()) || len(v.blindSpots()) > 0 {
		return nil
	}
	return []finding{found(ReplicationWindow, v.mean, nil, "probably a limit on writes in flight: %.0f commit per round trip, of %.0f outstanding", v.rate*v.writeShare*v.quorum(v.ack), v.rate*v.mean).
		because("CPU, disks and connections have capacity to spare")}
}
