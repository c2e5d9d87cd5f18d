package diagnosis

import (
	"fmt"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// stolenShare is the CPU steal from which a run is INVALID.
const stolenShare = 0.05

// hostOf returns the host of a node, or for 0 the client's. It has no members if it is unknown.
func (v *view) hostOf(member int) record.HostShare {
	for _, h := range v.hosts {
		if slices.Contains(h.Members, member) {
			return h
		}
	}
	return record.HostShare{}
}

func (v *view) sameHost(a, b int) bool { return b != 0 && slices.Contains(v.hostOf(a).Members, b) }

// neededHost returns the first host that commits depend on, and of which something holds.
func (v *view) neededHost(holds func(record.HostShare) bool) (record.HostShare, bool) {
	for _, h := range v.hosts {
		if h.Cores > 0 && holds(h) && v.reaches(h.Members, stall) > 0 {
			return h, true
		}
	}
	return record.HostShare{}, false
}

// fullHost returns a host without CPU to spare that commits depend on.
func (v *view) fullHost() (record.HostShare, bool) {
	return v.neededHost(func(h record.HostShare) bool { return h.Idle < 1-saturated })
}

// hostFinding blames a host in one line, for the largest part of what took its cores.
func (v *view) hostFinding(h record.HostShare, evidence string) finding {
	nodes := results.Where(v.nodes, func(n int) bool { return slices.Contains(h.Members, n) })
	why, topic := fmt.Sprintf("its %d cores are %s busy", h.Cores, percent(1-h.Idle)), ServerCPU
	switch {
	case h.Cores == 0:
		why = "it is short of cores"
	case h.Stolen >= stolenShare && (h.Blind || h.Stolen >= h.Others):
		why, topic = "CPU steal took "+percent(h.Stolen)+" of its time", adviceSteal
	case !h.Blind && h.Others >= max(stolenShare, h.Run/2):
		why, topic = "other processes used "+percent(h.Others)+" of its CPU", adviceNeighbors
	case h.Idle >= 1-saturated && len(h.Members) > 1:
		why, topic = fmt.Sprintf("%d processes share its %d cores", len(h.Members), h.Cores), adviceSharedHost
	}
	f := found(ServerCPU, 0, nodes, "the host is to blame: %s", joinPresent(why, evidence))
	if len(nodes) > 0 && len(nodes) < len(v.nodes) {
		f.Summary = fmt.Sprintf("the host of %s is to blame: %s", named(nodes), joinPresent(why, evidence))
	}
	if f.topic = topic; v.cold != "" {
		f = f.because("%s", v.cold)
	}
	return f
}

// busyHost explains a high median. It is a fallback, because a host can be busy without delaying anything.
func busyHost(v *view) []finding {
	if !v.pressed() || !v.slow() && v.p50 < 2*v.floor {
		return nil
	}
	h, full := v.fullHost()
	waits, cpu := v.of(signals.RunQueueTime, v.leader), v.cpu(v.leader)
	var f finding
	switch {
	case full && (!waits.known() || waits.rate() >= 0.1):
		f = v.hostFinding(h, "")
		f.cost = likely * v.queue()
	case waits.rate() >= 0.5:
		f = v.hostFinding(v.hostOf(v.leader), fmt.Sprintf("the leader's threads wait %s per second for a core", duration(waits.rate())))
		f.cost = likely * v.queue()
	case v.loaded && cpu > 0.9 && cpu < 1.05:
		f = found(ServerCPU, circumstantial*v.queue(), []int{v.leader}, "probably one saturated thread: the leader uses %.2f cores", cpu)
	default:
		return nil
	}
	return []finding{f}
}

// hostTail explains a tail by a host that is full or loses its cores, if the time that was lost in
// the slow periods suffices for them.
func (v *view) hostTail() (finding, bool) {
	h, ok := v.neededHost(func(h record.HostShare) bool { return h.Idle < 1-saturated || h.Stolen >= stolenShare })
	open, waits, cores := v.openSpells(), v.whole(signals.RunQueueTime, v.leader), v.whole(signals.Cores, v.leader).median()
	// A leader that either runs or waits for a core has no time to make up for the waits.
	neverIdle := cores > 0 && waits.rate() >= 0.1 && waits.rate()+v.cpu(v.leader) >= 0.9*cores
	fitting := results.Where(open, func(s spell) bool {
		lost := h.Stolen * float64(h.Cores) * s.length()
		if stolen := v.whole(signals.Stolen, v.leader); stolen.known() {
			lost = stolen.gain(s.period)
		}
		if h.Idle < 1-saturated && (waits.rate() >= 0.5 || neverIdle) {
			lost += waits.gain(s.period)
		}
		return lost >= s.excess
	})
	if !ok || len(fitting) == 0 || excessOf(fitting) < excessOf(open)/2 || longestOf(open).excess > max(5*stall, 20*v.p50) {
		return finding{}, false
	}
	f := v.hostFinding(h, v.tailText())
	if neverIdle {
		f.Summary += fmt.Sprintf(", and the leader runs for %s of the time and waits for a core for %s", percent(v.cpu(v.leader)/cores), percent(waits.rate()/cores))
	}
	f.Summary, f.cost = "probably "+f.Summary, v.tailCost(fitting)
	return f, true
}
