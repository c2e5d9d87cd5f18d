package limit

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"raftrig/record"
)

// MaxLanes is the most lanes that a client accepts.
const MaxLanes = 64

// fullHost is the idle share of a host that has no more to give.
const fullHost = 0.05

// busyLane is the utilization at which a lane cannot send any faster.
const busyLane = 0.95

// laneShare is the utilization of a client's busiest lane. Older records have only the least busy one.
func laneShare(c record.Client) float64 {
	if c.Pace == "spin" {
		return max(c.Rig.BusiestLaneShare, c.Rig.LaneBusyShare)
	} else if c.Rig.CPUShare == 0 && c.Rig.LaneCPUShare == 1 { // not measured, as in a checkpoint
		return c.Rig.BusiestLaneShare
	}
	return max(c.Rig.BusiestLaneShare, c.Rig.LaneCPUShare)
}

// ClientBusy reports whether any lane, or a host with only clients, had no CPU left.
func ClientBusy(run *record.Run) bool {
	busy := func(c record.Client) bool { return laneShare(c) >= busyLane }
	full := func(h record.HostShare) bool {
		return h.Cores > 0 && h.Idle < 1-busyLane && len(h.Members) > 0 && slices.Max(h.Members) <= 0
	}
	return busy(record.Client{Pace: run.Knobs.Pace, Rig: run.Rig}) || slices.ContainsFunc(run.Clients, busy) || slices.ContainsFunc(run.Hosts, full)
}

// SaturatedClient returns how a client was saturated and what gives it more room, or "".
func SaturatedClient(run *record.Run, c record.Client) (why, todo string) {
	host, others := hostOf(run, c)
	work := laneShare(c)
	busy := c.Rig.CPUShare > 0 && work >= busyLane
	full := host.Cores > 0 && !others && host.Idle < fullHost
	switch {
	case !busy && !full:
		return "", ""
	case busy && cmp.Or(c.Rig.LaneBusyShare, c.Rig.LaneCPUShare) < busyLane:
		why = fmt.Sprintf("its busiest lane was busy %.0f %% of the time", 100*work)
	case busy:
		why = fmt.Sprintf("its lanes were busy %.0f %% of the time", 100*work)
	default:
		why = fmt.Sprintf("its host was idle %.0f %% of the time", 100*host.Idle)
	}
	todo = fmt.Sprintf("add a client host with CLIENTS=%d", max(1, len(run.Clients))+1)
	lanes := run.Knobs.Lanes / max(1, len(run.Clients))
	if more := lanesThatFit(host, lanes, c.Pace == "spin"); more > lanes {
		todo = fmt.Sprintf("use more of its cores with LANES=%d", more)
	} else if others {
		todo = "run it on a host without servers"
	}
	return why, todo
}

// hostOf a client, and whether others than clients are on it.
func hostOf(run *record.Run, c record.Client) (host record.HostShare, others bool) {
	member := -c.Number
	if c.Number <= 1 {
		member = 0
	}
	for _, h := range run.Hosts {
		if slices.Contains(h.Members, member) {
			return h, slices.Max(h.Members) > 0
		}
	}
	return host, false
}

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

// SentLate reports whether the typical request spent most of its latency unsent, although the
// servers accepted every request. A queue is then the client's own.
func SentLate(run *record.Run) bool {
	lag, _ := run.Lag.Figure(50)
	latency, ok := run.Latency.Figure(50)
	return ok && run.Rig.Waited == 0 && 2*lag.US > latency.US
}
