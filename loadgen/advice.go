package loadgen

import (
	"math"

	"raftrig/record"
)

// lanesThatFit returns how many lanes to advise for a client that has saturated those it has: up to
// twice as many, as far as its host has room. Lanes that spin must go on spinning, which takes a
// core each and one spare vCPU. A record counts only vCPUs, so this assumes two per core.
func lanesThatFit(host record.HostShare, lanes int, spinning bool) int {
	servers := 0
	for _, m := range host.Members {
		if m > 0 {
			servers++
		}
	}
	clients, idle := max(1, len(host.Members)-servers), host.Idle*float64(host.Cores)
	most := lanes + int(idle)/clients
	if spinning {
		// Less than a vCPU is the kernel's work for the run, for which the spare one is.
		others := max(2*servers, host.Cores-int(math.Ceil(idle-0.25))-lanes*clients)
		most = min(most, (host.Cores-1-others)/2/clients)
	}
	return min(most, 2*lanes, MaxLanes)
}
