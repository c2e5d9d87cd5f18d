package diagnosis

import (
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
)

// These rules find a node's process that is short of CPU time. host.go has those for a whole host.

// cpuQuota finds voters that the kernel throttles.
func cpuQuota(e evidence.Evidence) []finding {
	nodes := results.Where(e.Members.Voters, e.CPUs.Throttled)
	if !e.DependsOn(nodes) {
		return nil
	}
	n := e.Path.Representative(nodes)
	return only(found(ServerCPU, nodes, "a CPU quota throttles %s", named(nodes)).withTopic(adviceQuota).
		because("node %d gets %.2f cores, and is throttled for %s per second", n, e.CPUs.Used(n), duration(e.CPUs.Throttling(n))))
}

// starvedNodes infers a shortage of CPU time from late pings, where the kernel's statistics cannot be read.
func starvedNodes(e evidence.Evidence) []finding {
	nodes := results.Where(e.Members.Voters, e.CPUs.Starved)
	// If no latency is known, any member may have clients that wait.
	if len(nodes) == 0 || e.Latency.P50 > 0 && !e.DependsOn(nodes) {
		return nil
	}
	n := e.Path.Representative(nodes)
	if e.CPUs.Saturated(n) { // it gets its cores, and busyCores says so
		return nil
	}
	return only(found(ServerCPU, nodes, "probably a CPU quota or a busy host starves %s", named(nodes)).withTopic(adviceStarved).
		because("node %d uses %.2f cores, yet usually takes %s to answer a ping, which needs only a core", n, e.CPUs.Used(n), duration(e.CPUs.PingTime(n))))
}

// busyCores finds voters that use nearly all of their cores.
func busyCores(e evidence.Evidence) []finding {
	nodes := results.Where(e.Members.Voters, e.CPUs.Saturated)
	if !e.DependsOn(nodes) {
		return nil
	}
	n := e.Path.Representative(nodes)
	return only(found(ServerCPU, nodes, "the CPU is saturated on %s", named(nodes)).
		because("node %d uses %.2f of its %.3g cores", n, e.CPUs.Used(n), e.CPUs.Cores(n)))
}

// queueingFactor is how many times the floor a median that is no symptom must be to show that requests wait. Empirical.
const queueingFactor = 2

// wellAboveFloor reports whether requests wait for something, even if not for noticeably long.
func wellAboveFloor(latency evidence.Latency, baseline evidence.Baseline) bool {
	return latency.P50 >= queueingFactor*baseline.Floor
}

// saturatedThread explains a queue at a leader with cores to spare. CPU time cannot tell work from
// spinning, so it requires that requests wait, which those of a closed loop always do.
func saturatedThread(e evidence.Evidence) []finding {
	leader := e.Leader
	count := e.CPUs.BusyThreadCount(leader)
	mayOnlySpin := e.Load.ClosedLoop && e.CPUs.Polling()
	waits := e.Slow() || !mayOnlySpin && wellAboveFloor(e.Latency, e.Baseline)
	if count == 0 || !waits {
		return nil
	}
	suspects := suspectThreads(e.CPUs, leader, e.Path.Followers())
	which := textIf(len(suspects) > 0, ": %s", strings.Join(suspects, " or "))
	return only(found(ServerCPU, []int{leader}, "probably one saturated thread on the leader%s", which).withTopic(adviceOneThread).
		because("node %d uses %.2f of its %.3g cores; threads that never sleep: %.0f", leader, e.CPUs.Used(leader), e.CPUs.Cores(leader), count))
}

// suspectThreads names the leader's busy threads. It prefers those that sleep on the followers, and so do not spin.
func suspectThreads(cpus evidence.CPUs, leader int, followers []int) []string {
	busy := cpus.BusyThreads(leader)
	onlyOnLeader := results.Where(busy, func(name string) bool {
		return !slices.ContainsFunc(followers, func(n int) bool { return slices.Contains(cpus.BusyThreads(n), name) })
	})
	if len(onlyOnLeader) > 0 {
		return onlyOnLeader
	}
	return busy
}
