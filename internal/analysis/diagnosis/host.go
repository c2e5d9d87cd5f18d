package diagnosis

import (
	"fmt"
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// heavyRunQueueWait is the leader's wait for a core, per second, that explains a queue even if its host is not full. Empirical.
const heavyRunQueueWait = 0.5

// busyHost requires that the servers wait for cores, because a host can be busy without delaying anything.
func busyHost(e evidence.Evidence) []finding {
	requestsWait := e.Slow() || !e.Load.ClosedLoop && wellAboveFloor(e.Latency, e.Baseline)
	if !requestsWait {
		return nil
	}
	h, full := e.Hosts.FindOnPath(evidence.HostFull)
	wait := e.CPUs.RunQueueWait(e.Leader)
	switch {
	case full && (!e.CPUs.Inspected(e.Leader) || wait >= evidence.SomeRunQueueWait):
		return only(hostFinding(e, h, ""))
	case wait >= heavyRunQueueWait:
		return only(hostFinding(e, e.Hosts.Of(e.Leader), fmt.Sprintf("the leader's threads wait %s per second for a core", duration(wait))))
	}
	return nil
}

// stolenTime explains a tail by CPU steal, if enough time was stolen in the slow periods that have most of its delay.
func stolenTime(e evidence.Evidence) []finding {
	h, ok := e.Hosts.FindOnPath(func(h record.HostShare) bool { return h.Stolen >= evidence.HighSteal })
	if !ok {
		return nil
	}
	stolen := e.Signals.Node(signals.Stolen, e.Leader)
	left := unattributed(e.Tail)
	explained := evidence.SlowPeriods(results.Where(left, func(s evidence.SlowPeriod) bool {
		if stolen.Known() {
			return stolen.IncreaseIn(s.Period) >= s.Excess
		}
		return h.Stolen*s.Length() >= s.Excess
	}))
	if len(explained) == 0 || explained.Excess() < majorShare*left.Excess() {
		return nil
	}
	return only(hostFinding(e, h, tailText(e.Load, e.Latency)))
}

// nodesOn returns those of some nodes that run on a host.
func nodesOn(h record.HostShare, nodes []int) []int {
	return results.Where(nodes, func(n int) bool { return slices.Contains(h.Members, n) })
}

// hostFinding says in one line what took a host's cores, followed by an effect if there is one.
func hostFinding(e evidence.Evidence, h record.HostShare, effect string) finding {
	nodes := nodesOn(h, e.Members.Nodes)
	name := "the host" + textIf(len(nodes) > 0 && len(nodes) < len(e.Members.Nodes), " of %s", named(nodes))
	text, topic := blameHost(h, name, e.Load)
	if text == "" {
		text, topic = hostUseText(h, name), ServerCPU
		if !evidence.HostFull(h) && len(h.Members) > 1 { // its processes compete only at times
			topic = adviceSharedHost
		}
	}
	f := found(ServerCPU, nodes, "%s", joinPresent(text, effect)).withTopic(topic)
	if dropping := results.Where(nodes, e.Network.DropsDatagrams); len(dropping) > 0 {
		f = f.because("%s", dropsText(e.Network, e.Path.Representative(dropping)))
	}
	if e.Hosts.ColdJIT != "" {
		f = f.because("%s", e.Hosts.ColdJIT)
	}
	return f
}

// neighborShare is how much CPU time other processes must use, relative to the run, to be blamed. Empirical.
const neighborShare = 0.5

// blameHost names what withheld CPU time from the run, and the topic of its advice. The text is ""
// if nothing did, because a host is not to blame for what the run itself uses.
func blameHost(h record.HostShare, name string, load evidence.Load) (text, topic string) {
	least := evidence.HighSteal
	if load.Outpaced && evidence.HostFull(h) { // a small loss does not explain a large shortfall
		least = max(least, load.Shortfall()/evidence.ShortfallFactor)
	}
	// Blind means that the servers' use cannot be told from that of other processes.
	mainLoss := func(share float64) bool { return share >= least && (h.Blind || share >= h.Others) }
	switch {
	case h.Cores == 0:
	case mainLoss(h.Stolen):
		return name + " is to blame: CPU steal took " + percent(h.Stolen) + " of its time", adviceSteal
	case mainLoss(h.Throttled):
		return name + " is to blame: a quota withheld " + percent(h.Throttled) + " of its CPU", adviceQuota
	case !h.Blind && h.Others >= max(least, neighborShare*h.Run):
		return name + " is to blame: other processes used " + percent(h.Others) + " of its CPU", adviceNeighbors
	}
	return "", ""
}

// hostUseText says how much of a host the run uses.
func hostUseText(h record.HostShare, name string) string {
	cores := plural.Count(h.Cores, "core")
	switch {
	case h.Cores == 0:
		return "cores are scarce, and their use was not measured"
	case h.Blind:
		return fmt.Sprintf("the servers and other processes use %s of %s on %s, and the client %s", percent(h.Others), cores, name, percent(h.Run))
	}
	lost := h.Others + h.Stolen
	return fmt.Sprintf("the run itself uses %s of %s on %s", percent(h.Run+h.Kernel), cores, name) +
		textIf(lost >= evidence.HighSteal, ", and loses %s to other processes or CPU steal", percent(lost))
}
