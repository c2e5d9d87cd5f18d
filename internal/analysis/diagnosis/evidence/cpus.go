package evidence

import (
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
)

// CPUs is how much CPU time each node's process used and was denied, within the focus.
type CPUs struct {
	focus   Focus
	parts   Parts
	network Network
	voters  []int
}

// All of these are empirical.
const (
	// highThrottling is the share of the time from which a CPU quota holds a process back.
	highThrottling = 0.05
	// SomeRunQueueWait is the time per second in the run queue from which threads compete for cores.
	SomeRunQueueWait = 0.1
	// pollingThreads that never sleep, on every voter, mean that the product spins instead of blocking.
	pollingThreads = 2
	// mostlyAsleep is the use of the CPU, in cores, below which a process sleeps for most of the time.
	mostlyAsleep = 0.5
)

// Used is in cores.
func (c CPUs) Used(node int) float64 { return c.focus.Node(signals.CPUTime, node).Rate() }

// Cores is how many a node may use.
func (c CPUs) Cores(node int) float64 { return c.focus.Node(signals.Cores, node).Median() }

// Inspected reports whether the kernel's statistics of a node's process could be read.
func (c CPUs) Inspected(node int) bool { return c.focus.Node(signals.RunQueueTime, node).Known() }

// RunQueueWait is how long a node's threads together waited for a core, per second.
func (c CPUs) RunQueueWait(node int) float64 { return c.focus.Node(signals.RunQueueTime, node).Rate() }

// Throttling is how long a CPU quota stopped a node, per second.
func (c CPUs) Throttling(node int) float64 { return c.focus.Node(signals.Throttled, node).Rate() }

// Throttled reports whether a CPU quota holds a node back.
func (c CPUs) Throttled(node int) bool { return c.Throttling(node) >= highThrottling }

// PingTime is how long a node usually takes to answer a ping.
func (c CPUs) PingTime(node int) float64 { return c.focus.Node(signals.UsualReplyTime, node).Median() }

// PingDelay is how late a process that cannot be inspected is with most of its replies, which need
// only a core. A pause delays few of them. A delay below the round trip may be the network's, and counts as 0.
func (c CPUs) PingDelay(node int) float64 {
	rtt, observerDelay := c.network.RTT(0, node), c.focus.Node(signals.ReplyTime, 0).Median()
	delay := c.PingTime(node) - max(rtt, observerDelay)
	if rtt == 0 || delay < rtt || c.Used(node) == 0 || c.Inspected(node) {
		return 0
	}
	return delay
}

// Starved reports whether a process that cannot be inspected seems to wait for a core most of the time.
func (c CPUs) Starved(node int) bool { return c.PingDelay(node) >= SlowStep }

// Denied reports whether a node gets less CPU time than it asks for.
func (c CPUs) Denied(node int) bool { return c.Throttled(node) || c.Starved(node) }

// Saturated reports whether a node uses nearly all of its cores. Threads that spin do not count
// while each of them has a core.
func (c CPUs) Saturated(node int) bool {
	if c.Polling() && c.RunQueueWait(node) < SomeRunQueueWait {
		return false
	}
	return ratio(c.Used(node), c.Cores(node)) >= Saturation
}

// Polling reports whether the servers spin: even the followers have several threads that never sleep.
func (c CPUs) Polling() bool {
	return len(c.voters) > 1 && every(c.voters, func(n int) bool { return c.BusyThreadCount(n) >= pollingThreads })
}

// BusyThreadCount is how many of a node's threads usually never sleep.
func (c CPUs) BusyThreadCount(node int) float64 {
	return c.focus.Node(signals.BusyThreads, node).Median()
}

// BusyThreads names a node's threads that were busy in at least half of the readings.
func (c CPUs) BusyThreads(node int) []string {
	readings := c.focus.Node(signals.BusyThreads, node).Len()
	busy := results.Where(c.parts.bySignal[signals.BusyThread], func(thread Part) bool {
		return thread.Node == node && 2*thread.Within(c.focus.Period).Len() >= readings
	})
	return results.Map(busy, func(thread Part) string { return thread.Name })
}

// votersSleep reports whether every voter is known to sleep for most of the time.
func (c CPUs) votersSleep() bool {
	return every(c.voters, func(n int) bool { return c.focus.Node(signals.CPUTime, n).Known() && c.Used(n) < mostlyAsleep })
}
