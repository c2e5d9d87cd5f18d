package diagnosis

import (
	"slices"

	"raftrig/internal/results/signals"
)

const (
	// wakeups is the least allowance for servers whose threads sleep: about ten of 50 us.
	wakeups = 0.0005
	// handoffs is what servers that poll may take above the floor, however short their round trips are.
	handoffs = 0.00025
)

// ownHosts reports whether each voter is known to have a host to itself, at a known distance.
func (v *view) ownHosts() bool {
	return v.loaded && !v.existing && v.quorumTrip(v.leader) > 0 &&
		every(v.voters, func(n int) bool { return slices.Equal(v.hostOf(n).Members, []int{n}) })
}

// hostsUnknown reports that the voters may have hosts of their own: none was read, and they are
// farther apart than on loopback.
func (v *view) hostsUnknown() bool {
	const loopback = 30e-6
	return v.loaded && !v.existing && len(v.hosts) == 0 && v.quorumTrip(v.leader) > loopback
}

// polls reports whether the servers spin: even the followers have several threads that never sleep.
func (v *view) polls() bool {
	return len(v.voters) > 1 && every(v.voters, func(n int) bool { return v.of(signals.BusyThreads, n).median() >= 2 })
}

// allowance is the time that a healthy write may spend in the servers, beside round trips and syncs.
// Where they may share cores, that is the scheduler's time slices, whatever the floor is.
func (v *view) allowance(ownHosts bool) float64 {
	burst := perRequest * float64(v.burst)
	if !ownHosts {
		return slowStep + burst
	}
	trip := v.quorumTrip(v.leader)
	own := max(wakeups, 1.5*v.floor) + ratio(v.cpu(v.leader)+v.quorum(v.cpu), v.rate)
	if v.polls() {
		own, burst = max(0, handoffs-trip), burst/10
	}
	if v.clientTrip() == 0 && !v.leaderNearClient { // a client that uses UDP may be as far as a follower
		own += trip
	}
	return min(slowStep, own) + burst
}
