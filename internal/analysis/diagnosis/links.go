package diagnosis

import "raftrig/internal/analysis/diagnosis/evidence"

// This file tells from TCP's statistics why one connection cannot send what it is given. A full link
// and random loss both cause retransmissions, but only the former has a queue, which lengthens the
// round trip. network.go has the rules that use it.

// linkLimit is what holds a connection back.
type linkLimit int

const (
	notLimited       linkLimit = iota
	standingQueue              // the link is full
	overflowingQueue           // bursts fill the link
	socketBuffers
	congestionWindow
)

// All of these are empirical.
const (
	// mostlyBufferLimited and oftenReceiverLimited are the shares of the time from which the send
	// buffer and the peer's receive window count.
	mostlyBufferLimited, oftenReceiverLimited = 0.5, 0.3
	// partitionLoss is the share of retransmissions from which the path is taken to be broken.
	partitionLoss = 0.2
	// A receive window limits a connection only if that sends at least usedWindowShare of it per round trip.
	usedWindowShare = 0.5
	// A standing queue raises the round trip by this factor and this time.
	standingQueueFactor, standingQueueTime = 1.3, evidence.SlowStep / 2
	// A queue that drains after each loss raises it by only this much.
	drainingQueueFactor, drainingQueueTime = 1.05, evidence.SlowStep / 5
)

func limitOfLink(c evidence.Connection) linkLimit {
	rtt := c.RTT.Median()
	bufferLimited, receiverLimited := c.BufferLimited.Rate() > mostlyBufferLimited, c.ReceiverLimited.Rate() > oftenReceiverLimited
	dataWaits := c.Backlog() >= evidence.SlowStep || bufferLimited
	switch {
	case !dataWaits || rtt == 0 || c.InFlight.Median() == 0:
		return notLimited
	case c.Sent.MedianRate() == 0 || c.Loss() >= partitionLoss: // a partition leaves a backlog too
		return notLimited
	case receiverLimited && c.Sent.Rate()*c.BaseRTT < usedWindowShare*c.InFlight.Max(): // the peer is not reading
		return notLimited
	case rtt > standingQueueFactor*c.BaseRTT+standingQueueTime:
		return standingQueue
	case overflows(c):
		return overflowingQueue
	case receiverLimited || bufferLimited && c.Loss() == 0:
		return socketBuffers
	}
	return congestionWindow
}

// overflows reports whether a connection loses packets to the queue of a link that its bursts fill.
// That queue drains after each loss, so it adds little to the usual round trip. But it overflows at the
// same window each time, whereas random loss strikes at any, and lets the window vary about threefold.
func overflows(c evidence.Connection) bool {
	const (
		// sawtooth is the range of a steady window. A loss shrinks it by 30% under CUBIC, and a
		// second one may follow before it has recovered.
		sawtooth = 1.75
		// So many readings are needed, and so many of them with a loss. At either end of the range,
		// one reading in outlierOneIn is ignored. Empirical.
		minReadings, minLossyReadings, outlierOneIn = 7, 3, 20
	)
	windows := c.SortedCwnds()
	outliers := len(windows) / outlierOneIn
	steady := len(windows) >= minReadings && windows[len(windows)-1-outliers] <= sawtooth*windows[outliers]
	queues := c.RTT.Median() > drainingQueueFactor*c.BaseRTT+drainingQueueTime
	return c.Resent.Rises() >= minLossyReadings && steady && queues
}

// linkFinding states what limits a connection, and returns false if nothing does.
func linkFinding(c evidence.Connection, advice advisor) (finding, bool) {
	rate, rtt := c.Sent.Rate(), duration(c.RTT.Median())
	var f finding
	switch limitOfLink(c) {
	case notLimited:
		return finding{}, false
	case standingQueue:
		f = found(Bandwidth, nil, "the link from %s to node %d is full at %.3g Mbit/s", named([]int{c.From}), c.To, megabits(rate)).
			because("queueing raises its round trip from %s to %s", duration(c.BaseRTT), rtt)
	case overflowingQueue:
		f = overflowFinding(c)
	case socketBuffers:
		f = found(TCPWindow, nil, "socket buffers limit the connection to node %d to %s/s", c.To, size(rate)).
			because("%s in flight per round trip of %s", size(c.InFlight.Median()), rtt).
			withAdvice("%s", advice.on(adviceSocketBuffers))
	case congestionWindow:
		f = found(TCPWindow, nil, "TCP's congestion window limits the connection to node %d to %s/s", c.To, size(rate)).
			because("the window is %s per round trip of %s", size(c.Cwnd.Median()), rtt)
	}
	return f.because("%s wait in the socket, and %.2f%% of the bytes were retransmitted", size(c.Unsent.Median()), 100*c.Loss()), true
}

func overflowFinding(c evidence.Connection) finding {
	rtt := c.RTT.Median()
	return found(Bandwidth, nil, "probably bursts fill the link from %s to node %d, at about %s Mbit/s", named([]int{c.From}), c.To, roundCount(megabits(ratio(c.Cwnd.Median(), rtt)))).
		because("packets are lost whenever TCP's window nears %s, and queueing raises the round trip from %s to %s", size(c.Cwnd.Max()), duration(c.BaseRTT), duration(rtt))
}
