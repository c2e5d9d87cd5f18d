package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
)

// These rules find a network that cannot carry the load, or that loses packets.

// remoteClient is the client's round trip from which its connection is taken to cross a real link. Empirical.
const remoteClient = evidence.SlowStep / 10

// fullLinks finds the limited connections from the leader to its quorum, or else that from the client.
func fullLinks(e evidence.Evidence) []finding {
	advice := advisorFor(e.Setup)
	if nodes := limitedFollowers(e); e.DependsOn(nodes) {
		f, _ := linkFinding(e.Network.Connection(e.Leader, nodes[0]), advice)
		f.Nodes = nodes
		return only(f)
	}
	if f, ok := linkFinding(e.Network.Connection(0, e.Leader), advice); ok && e.Path.ClientRTT() >= remoteClient {
		return only(f)
	}
	return nil
}

func limitedFollowers(e evidence.Evidence) []int {
	return results.Where(e.Path.Followers(), func(n int) bool { return limitOfLink(e.Network.Connection(e.Leader, n)) != notLimited })
}

// backloggedLinks uses the servers' own queues where the kernel's are not visible. Any two members
// count, because one forwards its clients' writes to the leader.
func backloggedLinks(e evidence.Evidence) (all []finding) {
	for _, from := range e.Members.Nodes {
		for _, to := range e.Members.Nodes {
			c := e.Network.Connection(from, to)
			rate, wait := c.Sent.MedianRate(), c.Backlog()
			if rate == 0 || wait < evidence.LongStall || c.InFlight.Known() {
				continue
			}
			if _, slowReceiver := whyNodeIsSlow(e, to); slowReceiver {
				continue
			}
			all = append(all, found(Bandwidth, []int{from, to}, "probably the link from node %d to node %d is full at %.3g Mbit/s", from, to, megabits(rate)).
				because("%s wait to be sent, which takes %s", size(c.Unsent.Median()), duration(wait)).withCost(wait))
		}
	}
	return all
}

// largeWrites finds a link that has room on average, but that each large write occupies for long.
// Without random loss, TCP's window grows until it holds such a write or fills the link.
func largeWrites(e evidence.Evidence) []finding {
	largest, p99 := e.Load.MaxSize, e.Latency.P99
	transfer := e.Members.QuorumTime(func(n int) float64 {
		c := e.Network.Connection(e.Leader, n)
		if c.Unsent.Max() == 0 {
			return 0
		}
		return ratio(largest, c.Cwnd.Median()) * c.RTT.Median() // TCP sends one window per round trip
	})
	least := max(evidence.SlowStep, evidence.NormalRoundTrips*e.Path.QuorumRTT(), evidence.SignificantShare*(p99-e.Baseline.Floor))
	if p99 <= e.Baseline.NormalP50 || transfer < least {
		return nil
	}
	return only(found(Bandwidth, nil, "probably bandwidth: a write of %s occupies the link for %s, and delays those behind it", size(largest), duration(transfer)).
		because("TCP sends it at %s/s, and %s", size(largest/transfer), tailText(e.Load, e.Latency)))
}

// All of these are empirical.
const (
	// nearLoss and farLoss are the shares of retransmissions that count on a short and on a long
	// path. On a short one, the late acknowledgements of a busy peer cause spurious retransmissions.
	nearLoss, farLoss = 0.005, 0.0005
	// minLostRequests are needed for a rate of loss, because TCP also resends the last packet before a pause.
	minLostRequests = 5
	// heldPerLoss is about how many requests wait behind each lost one.
	heldPerLoss = 20
)

// packetLoss finds retransmissions that delay requests without a lasting backlog.
func packetLoss(e evidence.Evidence) []finding {
	nodes := results.Where(e.Path.Followers(), func(n int) bool {
		return losesPackets(e.Network.Connection(e.Leader, n), e.Load, e.Focus.Period)
	})
	normal := e.Baseline.NormalP50
	if e.Latency.P99 <= normal || !e.DependsOn(nodes) {
		return nil
	}
	c := e.Network.Connection(e.Leader, nodes[0])
	rate := c.Sent.Rate()
	// If the usual request is slow, the backlog and the waits for retransmissions must explain that.
	meanDelay := ratio(c.Unsent.Max(), rate) + heldPerLoss*c.Loss()*(evidence.RetransmissionTimeout+e.Baseline.Floor)
	if e.Slow() && meanDelay < evidence.SignificantShare*(e.Latency.Mean-normal) {
		return nil
	}
	if overflows(c) {
		return only(overflowFinding(c))
	}
	return only(found(TCPWindow, nodes, "packets are lost: %.2f%% of the bytes to node %d were retransmitted", 100*c.Loss(), c.To).
		because("%s; the connection sends %s/s with a congestion window of %s", tailText(e.Load, e.Latency), size(rate), size(c.Cwnd.Median())))
}

// losesPackets is false for a full link, whose losses are an effect.
func losesPackets(c evidence.Connection, load evidence.Load, focus evidence.Period) bool {
	least := nearLoss
	if c.BaseRTT >= evidence.SlowStep {
		least = farLoss
	}
	limit := limitOfLink(c)
	enoughRequests := load.Watch || c.Loss()*load.Rate*focus.Length() >= minLostRequests
	return c.Loss() >= least && enoughRequests && limit != standingQueue && limit != overflowingQueue
}

// droppedDatagrams finds receive buffers that overflow although their readers have cores.
func droppedDatagrams(e evidence.Evidence) []finding {
	nodes := results.Where(e.Members.Voters, e.Network.DropsDatagrams)
	waitsForCore := func(n int) bool { return e.CPUs.RunQueueWait(n) >= evidence.SomeRunQueueWait }
	if !e.DependsOn(nodes) || !queued(e) && !e.Tail.High || e.Hosts.AnyFull() && slices.ContainsFunc(nodes, waitsForCore) {
		return nil
	}
	return only(found(TCPWindow, nodes, "packets are lost: %s", dropsText(e.Network, e.Path.Representative(nodes))).
		because("%s", tailText(e.Load, e.Latency)).withTopic(adviceDatagrams))
}

func dropsText(network evidence.Network, node int) string {
	return fmt.Sprintf("the UDP sockets of node %d drop %.0f datagrams per second", node, network.DatagramDrops(node))
}

// appendTimeout finds appends that cannot finish within the heartbeat interval, in a product that
// then abandons them. Such a product declares advice for it.
func appendTimeout(e evidence.Evidence) []finding {
	const (
		// minUnserved is the share of the requests that must have failed. Empirical.
		minUnserved = 0.1
		// The advised interval is derived from appendMargin times an append's time. Empirical.
		appendMargin = 2
	)
	heartbeat, _ := time.ParseDuration(e.Setup.Settings["heartbeat"]) // 0 if it is not set
	streamed := e.Setup.Settings["max-inflight"] != ""                // such appends do not time out with the heartbeat
	if streamed || heartbeat <= 0 || e.Load.Unserved < minUnserved {
		return nil
	}
	linkRate := 0.0
	for _, n := range limitedFollowers(e) {
		linkRate = max(linkRate, e.Network.Connection(e.Leader, n).Sent.MedianRate())
	}
	transfer, commit := ratio(e.Load.MaxSize, linkRate), e.Path.CommitTime()
	took := transfer + commit
	advice := advisorFor(e.Setup).onTimeout(adviceAppendTimeout, timeoutAbove(appendMargin*took))
	if advice == "" || took < heartbeat.Seconds() {
		return nil
	}
	// The cause is the longest of the transfer, the round trip and the sync.
	cause := RoundTrip
	if rtt := e.Path.QuorumRTT(); transfer > commit {
		cause = Bandwidth
	} else if commit-rtt > rtt {
		cause = DiskLatency
	}
	// Nothing else helps until appends get through, so this must outrank every other finding.
	aboveAnyLatency := 2 * (e.Signals.Duration() + e.Latency.Max)
	return only(found(cause, nil, "an append of %s takes %s, but times out after the heartbeat interval of %s", size(e.Load.MaxSize), duration(took), duration(heartbeat.Seconds())).
		because("%s of the requests were not served", percent(e.Load.Unserved)).withAdvice("%s", advice).withCost(aboveAnyLatency))
}
