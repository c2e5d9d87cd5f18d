package diagnosis

import (
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

func (v *view) cpu(node int) float64 { return v.of(signals.CPUTime, node).rate() }

func (v *view) throttled(node int) bool { return v.of(signals.Throttled, node).rate() >= 0.05 }

// starved reports whether a process that cannot be inspected is late with most of its replies, which
// need only a core. A pause delays few of them.
func (v *view) starved(node int) bool {
	usual := v.of(signals.UsualReplyTime, node)
	late := usual.median() - max(v.trip(0, node), v.of(signals.ReplyTime, 0).median())
	return v.trip(0, node) > 0 && late >= max(slowStep, v.trip(0, node)) && v.cpu(node) > 0 && !v.of(signals.RunQueueTime, node).known()
}

func (v *view) shortOfCPU(node int) bool { return v.throttled(node) || v.starved(node) }

func (v *view) outOfCores(node int) bool {
	if v.polls() && v.of(signals.RunQueueTime, node).rate() < 0.1 { // each spinning thread has its core
		return false
	}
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
	nodes = results.Where(v.voters, v.starved)
	if cost := v.reaches(nodes, likely*v.queue()); len(nodes) > 0 && (cost > 0 || !v.loaded) && !v.outOfCores(v.culprit(nodes)) {
		n := v.culprit(nodes)
		f := found(ServerCPU, cost, nodes, "probably a CPU quota or a busy host starves %s", named(nodes)).
			because("node %d uses %.2f cores, yet usually takes %s to answer a ping, which needs only a core", n, v.cpu(n), duration(v.of(signals.UsualReplyTime, n).median()))
		f.topic, f.standing = adviceStarved, effect
		if _, caused := v.workloadDuring(n, v.focus); cost == 0 && !(caused && v.slow()) {
			f.standing = aside
		}
		return []finding{f}
	}
	// Threads that poll use their cores at any load, so direct evidence of another limit goes first.
	nodes = results.Where(v.voters, v.outOfCores)
	if cost := v.reaches(nodes, likely*v.queue()); cost > 0 && v.pressed() {
		n := v.culprit(nodes)
		f := found(ServerCPU, cost, nodes, "the CPU is saturated on %s", named(nodes)).as(effect)
		return []finding{f.because("node %d uses %.2f of its %.3g cores", n, v.cpu(n), v.of(signals.Cores, n).median())}
	}
	return nil
}

// busyThreads names a node's threads that were busy in most readings.
func (v *view) busyThreads(node int) []string {
	readings := len(v.of(signals.BusyThreads, node).at)
	return results.Map(results.Where(v.parts[signals.BusyThread], func(p part) bool {
		return p.node == node && 2*len(p.within(v.focus).at) >= readings
	}), func(p part) string { return p.of })
}

// saturatedThread explains a queue at a leader with cores to spare. CPU time cannot tell work from
// spinning, so it is a fallback, and suspects first the threads that sleep on the followers.
func saturatedThread(v *view) []finding {
	count := v.of(signals.BusyThreads, v.leader).median()
	if !v.slow() || count == 0 {
		return nil
	}
	names := v.busyThreads(v.leader)
	if own := results.Where(names, func(name string) bool {
		return !slices.ContainsFunc(v.followers(), func(n int) bool { return slices.Contains(v.busyThreads(n), name) })
	}); len(own) > 0 {
		names = own
	}
	f := found(ServerCPU, circumstantial*v.queue(), []int{v.leader}, "probably one saturated thread on the leader")
	if f.topic = adviceOneThread; len(names) > 0 {
		f.Summary += ": " + strings.Join(names, " or ")
	}
	return []finding{f.because("node %d uses %.2f of its %.3g cores; threads that never sleep: %.0f", v.leader, v.cpu(v.leader), v.of(signals.Cores, v.leader).median(), count)}
}
