package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"raftrig/internal/results"
	"raftrig/internal/results/check"
	"raftrig/internal/results/signals"
)

// derive computes what several rules need.
func (v *view) derive() {
	v.reigns = v.findReigns()
	v.leader = cmp.Or(v.leaderAt(v.window/2), v.after.leader)
	// A server times the writes that it refuses too, which says nothing about the others.
	timed := !v.loaded && v.refusals() == nil && !v.idle()
	if timed {
		v.takeLatency(v.nodes)
	}
	v.deriveFloor()
	if timed {
		if v.slowMembers = v.findSlowMembers(); len(v.slowMembers) > 0 {
			v.takeLatency(v.slowMembers)
			v.deriveFloor()
		}
	}
	v.measureTail()
	v.stalls = v.findInterruptions()
	v.spells = v.findSpells()
	v.explainSpells()
}

// deriveFloor sets the focus, its leader, and the latency that this cluster's syncs and round trips justify.
func (v *view) deriveFloor() {
	v.focusOnSlowPart()
	v.leader = cmp.Or(v.leaderAt((v.focus.from+v.focus.to)/2), v.after.leader)
	if syncs := v.whole(signals.SyncsWrites, v.leader); syncs.known() {
		v.synced = syncs.last() > 0
	}
	v.measureSyncs()
	if !v.loaded {
		v.rate = max(v.of(signals.Writes, v.leader).rate(), v.of(signals.Applied, v.leader).rate(), v.of(signals.Committed, v.leader).rate())
	}
	if commit := v.quorum(v.ack); commit > 0 && v.leader != 0 {
		v.floor = v.clientTrip() + commit + v.apply
	}
	v.setNormal()
}

// focusOnSlowPart narrows the focus to the longest stretch of slow readings, which the rest of the
// window would hide. It must last three seconds, or still be growing as the window closes.
func (v *view) focusOnSlowPart() {
	v.focus = period{0, v.window}
	p50 := func(s second) float64 { return s.p50 }
	slow := 3*results.Quantile(results.Map(results.Where(v.seconds, func(s second) bool { return s.ok > 0 }), p50), 0.2) + slowStep
	var part []second
	from := 0
	for i, s := range v.seconds {
		if s.p50 < slow {
			from = i + 1
		} else if i+1-from > len(part) {
			part = v.seconds[from : i+1]
		}
	}
	growing := len(part) == 2 && part[1] == v.seconds[len(v.seconds)-1] && part[1].p50 > part[0].p50
	if len(part) < 2 || float64(len(part))*v.interval < 3 && !growing {
		return
	}
	if v.p50 < slow {
		v.stages = nil // they are of the window's median
	}
	v.focus = period{part[0].at, part[len(part)-1].at + v.interval}
	v.p50 = results.Quantile(results.Map(part, p50), 0.5)
	v.mean = results.Quantile(results.Map(part, func(s second) float64 { return s.mean }), 0.5)
	v.rate = results.Quantile(results.Map(part, func(s second) float64 { return s.ok }), 0.5)
	if v.fewScrapes() {
		v.mean = meanOf(part)
		v.p50 = v.mean
	}
}

// fewScrapes reports whether the focus is too short for medians. The members are scraped at different
// times, so its first and last readings are partly calm, and only means over all of it are comparable.
func (v *view) fewScrapes() bool { return v.scraped && v.focus.length() < min(v.window, 5*v.interval) }

func (v *view) timePer(time, count string, node int) float64 {
	return ratio(v.of(time, node).increase(), v.of(count, node).increase())
}

// trip is the round trip between two nodes without queueing, or 0 if unknown.
func (v *view) trip(a, b int) float64 {
	if a == b {
		return 0
	}
	there, back := v.signals[key{signals.MinRTT, a, b}].median(), v.signals[key{signals.MinRTT, b, a}].median()
	trip := min(cmp.Or(there, back), cmp.Or(back, there))
	byKernel := v.signals[key{signals.RTT, a, b}].known() || v.signals[key{signals.RTT, b, a}].known()
	if !v.existing && (v.loaded || byKernel) || a == 0 || b == 0 {
		return trip
	}
	// A server's own probe includes its scheduling delays. The detour through the client bounds
	// it, unless the client's connections end on its own host, as those to a tunnel do.
	const loopback = 200e-6
	if toA, toB := v.trip(0, a), v.trip(0, b); min(toA, toB) > 0 && toA+toB > loopback {
		return min(trip, 2*(toA+toB))
	}
	if trip >= slowStep && !(there > 0 && v.settled(a) || back > 0 && v.settled(b)) {
		return 0
	}
	return trip
}

// settled reports whether a server has more than its first probes, which include a handshake and
// the load of its start. etcd and NATS record them every 30 s.
func (v *view) settled(node int) bool {
	const settling = 180
	start := v.whole(signals.StartTime, node)
	return start.known() && v.began+v.window-start.last() >= settling
}

// clientTrip is 0 in a watch, which need not run where the cluster's clients do.
func (v *view) clientTrip() float64 {
	if !v.loaded {
		return 0
	}
	return v.trip(0, v.leader)
}

// quorum returns the time within which a majority is done, leaving out voters that are down.
func (v *view) quorum(time func(node int) float64) float64 {
	times := results.Map(results.Where(v.voters, func(n int) bool { return !v.down(n) }), time)
	if len(times) == 0 {
		return 0
	}
	slices.Sort(times)
	return times[min(len(v.voters)/2, len(times)-1)]
}

func (v *view) down(node int) bool {
	up := v.of(signals.Up, node)
	return up.known() && up.peak() == 0
}

func (v *view) quorumTrip(leader int) float64 {
	if leader == 0 { // which would be the client
		return 0
	}
	return v.quorum(func(n int) float64 { return v.trip(leader, n) })
}

// ack is the least time until the leader knows that a node has stored a write.
func (v *view) ack(node int) float64 { return v.trip(v.leader, node) + v.baseSync(node) }

// reaches returns how much of a delay on these nodes reaches the clients: all of it on one that
// serves them, and otherwise as much as the best quorum loses.
func (v *view) reaches(nodes []int, delay float64) float64 {
	if slices.ContainsFunc(nodes, v.serves) {
		return delay
	}
	loss := v.quorum(func(n int) float64 {
		if slices.Contains(nodes, n) {
			return v.ack(n) + delay
		}
		return v.ack(n)
	}) - v.quorum(v.ack)
	if loss < min(delay/2, slowStep) {
		return 0
	}
	return loss
}

// needs reports whether the clients would wait for a queue on these nodes.
func (v *view) needs(nodes []int) bool { return v.reaches(nodes, v.queue()) > 0 }

// culprit picks the node whose figures are shown.
func (v *view) culprit(nodes []int) int {
	return nodes[max(0, slices.IndexFunc(nodes, v.serves))]
}

// serves reports whether the clients that are diagnosed wait for a node itself.
func (v *view) serves(node int) bool { return node == v.leader || slices.Contains(v.slowMembers, node) }

// typicalSecond names the latency of a part of the window, which is the median of its seconds'
// p50s. A record has no histogram from which to take the p50 of that part's requests.
const typicalSecond = "a typical second's p50 of "

// latencyText is "" unless the floor shows something about the median.
func (v *view) latencyText() string {
	if v.floor == 0 || v.readOnly {
		return ""
	}
	floor := "the observed floor of " + duration(v.floor)
	switch {
	case v.synced && v.sync(v.leader) == 0:
		floor += " (syncs not observed)"
	case len(v.voters) > 1 && v.quorumTrip(v.leader) == 0:
		floor += " (round trips not observed)"
	}
	what := "p50 " + duration(v.p50)
	switch {
	case v.p50 == 0 || v.unserved >= 1:
		return "not measured; no write can beat " + floor
	case len(v.slowMembers) > 0:
		what = "the usual " + duration(v.p50) + " on " + named(v.slowMembers)
	case !v.loaded && v.focus == period{0, v.window}:
		what = "the servers' usual " + duration(v.p50)
	case !v.loaded:
		what = fmt.Sprintf("the servers' usual %s from %.0f s to %.0f s", duration(v.p50), v.focus.from, v.focus.to)
	case v.focus != period{0, v.window}:
		what = typicalSecond + fmt.Sprintf("%s from %.0f s to %.0f s", duration(v.p50), v.focus.from, v.focus.to)
	case v.unserved > 0.25 || v.fewForP50:
		what = "the served requests' mean of " + duration(v.mean)
	}
	if v.loaded && v.writeShare < 1 {
		what = "for writes, " + what
	}
	switch {
	case v.slow():
		return what + " is high for " + floor
	case v.p50 >= v.floor && v.p50 <= normalSyncs*v.floor && normalLatency(v).Result == check.Passed && writesAreAccepted(v).Result == check.Passed:
		return what + " is normal for " + floor
	}
	return ""
}
