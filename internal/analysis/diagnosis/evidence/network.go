package evidence

import (
	"cmp"
	"slices"

	"raftrig/internal/results/signals"
)

// Network is what was measured of the connections between the nodes, and of those from the client.
type Network struct {
	signals *Signals
	focus   Focus
	// existing and watch decide whether raftrig measured the round trips, or the servers did.
	existing, watch bool
}

const (
	// loopbackRTT is the most that two round trips take together if neither leaves the host. Empirical.
	loopbackRTT = 200e-6
	// detourMargin allows the direct path between two nodes to be slower than the path through the client. Empirical.
	detourMargin = 2
	// probesSettleAfter is the uptime after which a server has more than its first probes of its
	// peers, which include a handshake and the load of its start. etcd and NATS record one every 30 s.
	probesSettleAfter = 180
)

// RTT is the round trip between two nodes without queueing, or 0 if it is unknown.
func (n Network) RTT(a, b int) float64 {
	if a == b {
		return 0
	}
	there, back := n.signals.Link(signals.MinRTT, a, b).Median(), n.signals.Link(signals.MinRTT, b, a).Median()
	rtt := min(cmp.Or(there, back), cmp.Or(back, there))
	byKernel := n.signals.Link(signals.RTT, a, b).Known() || n.signals.Link(signals.RTT, b, a).Known()
	measuredByRig := a == 0 || b == 0 || !n.existing && (!n.watch || byKernel)
	if measuredByRig {
		return rtt
	}
	// A server's own probe includes its scheduling delays. The detour through the client bounds
	// it, unless the client's connections end on its own host, as those to a tunnel do.
	if toA, toB := n.RTT(0, a), n.RTT(0, b); min(toA, toB) > 0 && toA+toB > loopbackRTT {
		return min(rtt, detourMargin*(toA+toB))
	}
	settled := there > 0 && n.probesSettled(a) || back > 0 && n.probesSettled(b)
	if rtt >= SlowStep && !settled {
		return 0
	}
	return rtt
}

func (n Network) probesSettled(node int) bool {
	start := n.signals.Node(signals.StartTime, node)
	return start.Known() && n.signals.began+n.signals.duration-start.Last() >= probesSettleAfter
}

// DatagramDrops is how many datagrams per second the UDP sockets of a node dropped.
func (n Network) DatagramDrops(node int) float64 {
	return n.focus.Node(signals.DroppedDatagrams, node).Rate()
}

// DropsDatagrams requires drops in most readings, because any stall overflows a buffer once.
func (n Network) DropsDatagrams(node int) bool {
	return n.focus.Node(signals.DroppedDatagrams, node).MedianRate() > 0
}

// Connection returns the statistics of what one node sends to another.
func (n Network) Connection(from, to int) Connection {
	read := func(name string) Series { return n.focus.Link(name, from, to) }
	return Connection{
		From: from, To: to, BaseRTT: n.RTT(from, to), RTT: read(signals.RTT),
		Sent: read(signals.SentBytes), Resent: read(signals.ResentBytes), Unsent: read(signals.UnsentBytes),
		InFlight: read(signals.InFlightBytes), Cwnd: read(signals.CwndBytes),
		ReceiverLimited: read(signals.ReceiveLimited), BufferLimited: read(signals.BufferLimited),
	}
}

// Connection is one direction of the TCP traffic between two nodes, within the focus. Where the
// kernel's statistics cannot be read, a server may still report Sent and Unsent for its own queue.
type Connection struct {
	From, To int
	// BaseRTT is the round trip without queueing, and RTT is TCP's smoothed estimate, which includes it.
	BaseRTT float64
	RTT     Series
	// Sent and Resent are counters of bytes.
	Sent, Resent Series
	// Unsent, InFlight and Cwnd, the congestion window, are gauges of bytes.
	Unsent, InFlight, Cwnd Series
	// ReceiverLimited and BufferLimited count the seconds in which the peer's receive window or the
	// send buffer kept the connection from sending.
	ReceiverLimited, BufferLimited Series
}

// Loss is the share of the bytes that were retransmitted.
func (c Connection) Loss() float64 { return ratio(c.Resent.Increase(), c.Sent.Increase()) }

// Backlog is how long data usually waits at the sender, by Little's law.
func (c Connection) Backlog() float64 { return ratio(c.Unsent.Median(), c.Sent.Rate()) }

// SortedCwnds returns the readings of the congestion window, from the smallest to the largest.
func (c Connection) SortedCwnds() []float64 { return slices.Sorted(slices.Values(c.Cwnd.values)) }
