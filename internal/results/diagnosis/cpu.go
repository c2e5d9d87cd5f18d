package diagnosis

import (
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

func (v *view) cpu(node int) float64 { return v.of(signals.CPUTime, node).rate() }

func (v *view) throttled(node int) bool { return v.of(signals.Throttled, node).rate() >= 0.05 }

func (v *view) outOfCores(node int) bool {
	return ratio(v.cpu(node), v.of(signals.Cores, node).median()) >= saturated
}

func serverCPU(v *view) []finding {
	// A quota stops a process for part of each period, which may reach only the tail.
	nodes := results.Where(v.voters, v.throttled)
	if cost := v.reaches(nodes, direct*v.queue()+tailWeight*max(0, v.p99-v.p50)); cost > 0 && (v.pressed() || v.p99 > v.normal) {
		n := v.culprit(nodes)
		return []finding{found(ServerCPU, cost, nodes, "a CPU quota throttles %s", named(nodes)).
			because("node %d gets %.2f cores, and is throttled for %s per second", n, v.cpu(n), duration(v.of(signals.Throttled, n).rate())).
			fix("%s", v.advice(adviceQuota))}
	}
	// Threads that poll use their cores at any load, so direct evidence of another limit goes first.
	nodes = results.Where(v.voters, v.outOfCores)
	if cost := v.reaches(nodes, likely*v.queue()); cost > 0 && v.pressed() {
		n := v.culprit(nodes)
		return []finding{found(ServerCPU, cost, nodes, "the CPU is saturated on %s", named(nodes)).
			because("node %d uses %.2f of its %.3g cores", n, v.cpu(n), v.of(signals.Cores, n).median())}
	}
	return nil
}

// fullHost returns a host without CPU to spare that commits depend on.
func (v *view) fullHost() (record.HostShare, bool) {
	for _, h := range v.hosts {
		if h.Cores > 0 && h.Idle < 1-saturated && v.reaches(h.Members, stall) > 0 {
			return h, true
		}
	}
	return record.HostShare{}, false
}

// busyHost is a fallback, because a host can be busy without delaying anything.
func busyHost(v *view) []finding {
	if !v.pressed() || !v.slow() && v.p50 < 2*v.floor {
		return nil
	}
	h, full := v.fullHost()
	waits, cpu := v.of(signals.RunQueueTime, v.leader), v.cpu(v.leader)
	var f finding
	switch {
	case full && (!waits.known() || waits.rate() >= 0.1):
		nodes := results.Where(v.nodes, func(n int) bool { return slices.Contains(h.Members, n) })
		f = found(ServerCPU, likely*v.queue(), nodes, "the host of %s is %s busy", named(nodes), percent(1-h.Idle)).
			because("the run uses %s of its %d cores, other processes %s, and CPU steal %s", percent(h.Run+h.Kernel), h.Cores, percent(h.Others), percent(h.Stolen))
		if !h.Blind && h.Others+h.Stolen > h.Run {
			f = f.fix("%s", v.advice(adviceNeighbors))
		}
	case waits.rate() >= 0.5:
		f = found(ServerCPU, likely*v.queue(), []int{v.leader}, "the leader's threads wait %s per second for a core", duration(waits.rate()))
	case v.loaded && cpu > 0.9 && cpu < 1.05:
		f = found(ServerCPU, circumstantial*v.queue(), []int{v.leader}, "probably one saturated thread: the leader uses %.2f cores", cpu)
	default:
		return nil
	}
	if v.cold != "" {
		f = f.because("%s", v.cold)
	}
	return []finding{f}
}
