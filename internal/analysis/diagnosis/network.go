package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// retransmission is Linux's least timeout for a lost packet.
const retransmission = 0.2

// fewLosses are needed for a rate of loss, in requests. TCP also resends the last packet before a pause.
const fewLosses = 5

// heldPerLoss is about how many requests wait behind each lost one.
const heldPerLoss = 20

// distance splits the round trips into what a better placement would save, and the rest.
func distance(v *view) (all []finding) {
	trip, client := v.quorumTrip(v.leader), v.clientTrip()
	if v.p50 > 0 && v.p50 < 0.7*(trip+client) { // local reads, or a server's overestimate
		return nil
	}
	best, least := v.leader, trip
	for _, n := range v.voters {
		known := !slices.ContainsFunc(v.voters, func(peer int) bool { return peer != n && !v.down(peer) && v.trip(n, peer) == 0 })
		if t := v.quorumTrip(n); known && !v.down(n) && t < least && t < min(trip-v.step, 0.7*trip) {
			best, least = n, t
		}
	}
	// Of two equal delays, the avoidable one comes first.
	avoidable := 1.25 * (client + trip - least)
	switch {
	case best != v.leader:
		all = append(all, found(Placement, avoidable, []int{v.leader}, "the leader, node %d, is %s from its quorum; node %d would be %s", v.leader, duration(trip), best, duration(least)).
			fix("make node %d the leader: %s", best, v.advice(Placement)))
	case client >= v.step:
		all = append(all, found(Placement, avoidable, []int{v.leader}, "the client is %s from the leader, node %d", duration(client), v.leader).
			because("round trips from the client: %s", byNode(v.nodes, func(n int) float64 { return v.trip(0, n) })))
	}
	if least >= v.step {
		all = append(all, v.withFollowerReads(found(RoundTrip, least, nil, "the round trip to a quorum takes %s", duration(trip))))
	}
	for i := range all {
		if trip > 0 {
			all[i] = all[i].because("round trips from the leader: %s", byNode(v.nodes, func(n int) float64 { return v.trip(v.leader, n) }))
			if v.existing {
				all[i] = all[i].because("these are the servers' own estimates, which can be off by a factor of two")
			}
		}
	}
	return all
}

// longerPath finds a delay that began after the connections had measured their minimum.
func longerPath(v *view) []finding {
	const delayedACK = 0.045 // by which a slow receiver can inflate TCP's estimate
	now, was := v.quorum(func(n int) float64 { return v.link(signals.RTT, v.leader, n).median() }), v.quorumTrip(v.leader)
	if !v.slow() || now < 2*was+delayedACK || now < v.p50/4 {
		return nil
	}
	return []finding{found(RoundTrip, 0, nil, "the round trip to a quorum rose from %s to %s", duration(was), duration(now))}
}

func (v *view) loss(from, to int) float64 {
	return ratio(v.link(signals.ResentBytes, from, to).increase(), v.link(signals.SentBytes, from, to).increase())
}

// backlog is how long data usually waits in the sender's socket.
func (v *view) backlog(from, to int) float64 {
	return ratio(v.link(signals.UnsentBytes, from, to).median(), v.link(signals.SentBytes, from, to).rate())
}

// linkLimit says why a connection cannot send what it is given. A full link and random loss both
// cause retransmissions, but only the former has a queue, which lengthens the round trip.
func (v *view) linkLimit(from, to int) (f finding, ok bool) {
	of := func(name string) series { return v.link(name, from, to) }
	base, rtt, rate := v.trip(from, to), of(signals.RTT).median(), of(signals.SentBytes).rate()
	inFlight, receiver := of(signals.InFlightBytes).median(), of(signals.ReceiveLimited).rate()
	waits := v.backlog(from, to) >= slowStep || of(signals.BufferLimited).rate() > 0.5
	switch {
	case !waits || rtt == 0 || inFlight == 0:
		return f, false
	case of(signals.SentBytes).usualRate() == 0 || v.loss(from, to) >= 0.2: // a partition leaves a backlog too
		return f, false
	case receiver > 0.3 && rate*base < of(signals.InFlightBytes).peak()/2: // the peer is not reading
		return f, false
	case rtt > 1.3*base+slowStep/2:
		f = found(Bandwidth, 0, nil, "the link from %s to node %d is full at %.3g Mbit/s", named([]int{from}), to, 8*rate/1e6).
			because("queueing raises its round trip from %s to %s", duration(base), duration(rtt))
	case v.overflows(from, to):
		f = v.overflowFinding(from, to)
	case receiver > 0.3 || of(signals.BufferLimited).rate() > 0.5 && v.loss(from, to) == 0:
		f = found(TCPWindow, 0, nil, "socket buffers limit the connection to node %d to %s/s", to, size(rate)).
			because("%s in flight per round trip of %s", size(inFlight), duration(rtt)).
			fix("%s", v.advice(adviceSocketBuffers))
	default:
		f = found(TCPWindow, 0, nil, "TCP's congestion window limits the connection to node %d to %s/s", to, size(rate)).
			because("the window is %s per round trip of %s", size(of(signals.CwndBytes).median()), duration(rtt))
	}
	return f.because("%s wait in the socket, and %.2f%% of the bytes were retransmitted", size(of(signals.UnsentBytes).median()), 100*v.loss(from, to)), true
}

// overflows reports whether a connection loses packets to the queue of a link that its bursts fill.
// That queue drains after each loss, so it adds little to the usual round trip. But it overflows at the
// same window each time, whereas random loss strikes at any, and lets the window vary about threefold.
func (v *view) overflows(from, to int) bool {
	// A loss shrinks the window by 30% under CUBIC, and a second one may follow before it has recovered.
	const sawtooth, leastReadings, leastLossy = 1.75, 7, 3
	lossy := 0
	for _, resent := range v.link(signals.ResentBytes, from, to).steps {
		if resent > 0 {
			lossy++
		}
	}
	windows := slices.Sorted(slices.Values(v.link(signals.CwndBytes, from, to).values))
	outliers := len(windows) / 20
	steady := len(windows) >= leastReadings && windows[len(windows)-1-outliers] <= sawtooth*windows[outliers]
	queues := v.link(signals.RTT, from, to).median() > 1.05*v.trip(from, to)+slowStep/5
	return lossy >= leastLossy && steady && queues
}

func (v *view) overflowFinding(from, to int) finding {
	window, rtt := v.link(signals.CwndBytes, from, to), v.link(signals.RTT, from, to).median()
	return found(Bandwidth, 0, nil, "probably bursts fill the link from %s to node %d, at about %s Mbit/s", named([]int{from}), to, roundCount(8*ratio(window.median(), rtt)/1e6)).
		because("packets are lost whenever TCP's window nears %s, and queueing raises the round trip from %s to %s", size(window.peak()), duration(v.trip(from, to)), duration(rtt))
}

func (v *view) followers() []int {
	return results.Where(v.voters, func(n int) bool { return n != v.leader })
}

func fullLinks(v *view) []finding {
	nodes := results.Where(v.followers(), func(n int) bool { _, ok := v.linkLimit(v.leader, n); return ok })
	if v.needs(nodes) {
		f, _ := v.linkLimit(v.leader, nodes[0])
		f.Nodes = nodes
		return []finding{f}
	}
	f, ok := v.linkLimit(0, v.leader)
	return findingIf(f, ok && v.clientTrip() >= slowStep/10)
}

// backloggedLinks uses the servers' own queues where the kernel's are not visible. Any two members
// count, because one forwards its clients' writes to the leader.
func backloggedLinks(v *view) (all []finding) {
	for _, from := range v.nodes {
		for _, to := range v.nodes {
			rate, wait := v.link(signals.SentBytes, from, to).usualRate(), v.backlog(from, to)
			if _, slow := v.handicap(to); slow || rate == 0 || wait < longStall || v.link(signals.InFlightBytes, from, to).known() {
				continue
			}
			all = append(all, found(Bandwidth, wait, []int{from, to}, "probably the link from node %d to node %d is full at %.3g Mbit/s", from, to, 8*rate/1e6).
				because("%s wait to be sent, which takes %s", size(v.link(signals.UnsentBytes, from, to).median()), duration(wait)))
		}
	}
	return all
}

// largeWrites finds a link that has room on average, but that each large write occupies for long.
// Without random loss, TCP's window grows until it holds such a write or fills the link.
func largeWrites(v *view) []finding {
	transfer := v.quorum(func(n int) float64 {
		of := func(name string) series { return v.link(name, v.leader, n) }
		if of(signals.UnsentBytes).peak() == 0 {
			return 0
		}
		return ratio(v.largest, of(signals.CwndBytes).median()) * of(signals.RTT).median()
	})
	if v.p99 <= v.normal || transfer < max(slowStep, 2*v.quorumTrip(v.leader), realShare*(v.p99-v.floor)) {
		return nil
	}
	return []finding{found(Bandwidth, 0, nil, "probably bandwidth: a write of %s occupies the link for %s, and delays those behind it", size(v.largest), duration(transfer)).
		because("TCP sends it at %s/s, and %s", size(v.largest/transfer), v.tailText())}
}

// packetLoss finds retransmissions that delay requests without a lasting backlog.
func packetLoss(v *view) []finding {
	nodes := results.Where(v.followers(), func(n int) bool {
		f, _ := v.linkLimit(v.leader, n)
		// A late acknowledgement from a busy peer on the same network causes spurious ones.
		least := 0.005
		if v.trip(v.leader, n) >= slowStep {
			least = 0.0005
		}
		loss := v.loss(v.leader, n)
		return f.Name != Bandwidth && loss >= least && (!v.loaded || loss*v.rate*v.focus.length() >= fewLosses)
	})
	if v.p99 <= v.normal || !v.needs(nodes) {
		return nil
	}
	n := nodes[0]
	rate := v.link(signals.SentBytes, v.leader, n).rate()
	waited := ratio(v.link(signals.UnsentBytes, v.leader, n).peak(), rate)
	if v.slow() && waited+heldPerLoss*v.loss(v.leader, n)*(retransmission+v.floor) < realShare*(v.mean-v.normal) {
		return nil
	}
	if v.overflows(v.leader, n) {
		return []finding{v.overflowFinding(v.leader, n)}
	}
	return []finding{found(TCPWindow, 0, nodes, "packets are lost: %.2f%% of the bytes to node %d were retransmitted", 100*v.loss(v.leader, n), n).
		because("%s; the connection sends %s/s with a congestion window of %s", v.tailText(), size(rate), size(v.link(signals.CwndBytes, v.leader, n).median()))}
}

// dropsDatagrams requires drops in most readings, because any stall overflows a buffer once.
func (v *view) dropsDatagrams(node int) bool {
	return v.of(signals.DroppedDatagrams, node).usualRate() > 0
}

func (v *view) dropsText(node int) string {
	return fmt.Sprintf("the UDP sockets of node %d drop %.0f datagrams per second", node, v.of(signals.DroppedDatagrams, node).rate())
}

// droppedDatagrams finds receive buffers that overflow although their readers have cores.
func droppedDatagrams(v *view) []finding {
	nodes := results.Where(v.voters, v.dropsDatagrams)
	_, full := v.fullHost()
	starved := full && slices.ContainsFunc(nodes, func(n int) bool { return v.of(signals.RunQueueTime, n).rate() >= 0.1 })
	if starved || !v.needs(nodes) || !v.queued() && !v.tailHigh() {
		return nil
	}
	f := found(TCPWindow, 0, nodes, "packets are lost: %s", v.dropsText(v.culprit(nodes))).because("%s", v.tailText())
	return []finding{f.about(adviceDatagrams)}
}

// appendTimeout finds appends that cannot finish within the heartbeat, in a product that then abandons them.
func appendTimeout(v *view) []finding {
	heartbeat, _ := time.ParseDuration(v.setting("heartbeat"))
	rate := 0.0
	for _, n := range v.followers() {
		if _, full := v.linkLimit(v.leader, n); full {
			rate = max(rate, v.link(signals.SentBytes, v.leader, n).usualRate())
		}
	}
	transfer, commit := ratio(v.largest, rate), v.quorum(v.ack)
	advice := v.adviceWithTime(adviceAppendTimeout, timeoutAbove(2*(transfer+commit)))
	streamed := v.setting("max-inflight") != "" // such appends do not time out with the heartbeat
	if advice == "" || streamed || heartbeat <= 0 || v.unserved < 0.1 || transfer+commit < heartbeat.Seconds() {
		return nil
	}
	name := RoundTrip
	if transfer > commit {
		name = Bandwidth
	} else if commit > 2*v.quorumTrip(v.leader) {
		name = DiskLatency
	}
	// Nothing else helps until appends get through, so this precedes every other finding.
	return []finding{found(name, 2*(v.window+v.worst), nil, "an append of %s takes %s, but times out after the heartbeat interval of %s", size(v.largest), duration(transfer+commit), duration(heartbeat.Seconds())).
		because("%s of the requests were not served", percent(v.unserved)).fix("%s", advice)}
}
