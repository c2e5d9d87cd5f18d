package diagnosis

import (
	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results/limit"
)

// The replication window is the leader's limit on the writes that it has in flight to a follower.

// queueBeyondWindow is how many times the window the outstanding writes must be, so that some wait for it. Empirical.
const queueBeyondWindow = 1.1

// declaredWindow finds writes that wait for room in the window that the product declares.
func declaredWindow(e evidence.Evidence) []finding {
	writes := e.Load.WriteRate()
	outstanding := writes * e.Latency.Mean // by Little's law
	f, full := fullWindow(e.Setup, e.Hosts, writes, e.Path.QuorumRTT(), e.Path.CommitTime())
	if !full || outstanding < queueBeyondWindow*e.Setup.WindowWrites {
		return nil
	}
	return only(f.withCost(e.Latency.Mean))
}

// fullWindow reports whether the declared window explains a rate of replication, given the round trip
// and the time until an acknowledgement. A slow disk fills the window too, and is then the cause. So
// may a full host, unless the round trip is long.
func fullWindow(setup evidence.Setup, hosts evidence.Hosts, rate, rtt, ack float64) (finding, bool) {
	window, inFlight := setup.WindowWrites, rate*ack
	slowDisk := ack-rtt >= max(rtt, evidence.SlowStep)
	if slowDisk || !limit.WindowFull(window, inFlight, hosts.AnyFull() && rtt < evidence.SlowStep) {
		return finding{}, false
	}
	f := found(ReplicationWindow, nil, "the replication window admits at most %.0f writes/s", ratio(window, ack)).
		because("%.0f of at most %.0f writes per round trip of %s", min(inFlight, window), window, duration(ack))
	if setup.WindowSettings != "" {
		f = f.withAdvice("%s", advisorFor(setup).onWindow(setup.WindowSettings))
	}
	return f, true
}
