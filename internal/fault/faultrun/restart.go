package faultrun

import (
	"time"

	"raftrig/internal/fault"
)

// restarter restarts the nodes that do not respond after a fault, as an operator would, so that the
// remaining steps can be injected.
type restarter struct {
	loop             *eventLoop
	hosts            *hosts
	timeline         *timeline
	limits           *limits
	roster           *Roster
	view             *clusterView
	loss             *dataLoss
	evidence         *evidenceSource
	cpu              cpuUsage
	disturb          func() // poller.disturb
	durable, untimed bool

	// postponed is how long a restart since the last step has waited for the liveness check.
	postponed time.Duration
}

func (r *restarter) noteNewStep() { r.postponed = 0 }

// restartSilentNodes starts to restart the nodes that have been silent for too long since a fault.
func (r *restarter) restartSilentNodes(after *execution) {
	silentSince := func(id int) time.Duration { return max(after.overAt, r.view.node(id).respondedAt) }
	nodes := r.choose(fault.Without(r.roster.Members(), r.loss.damaged), silentSince, r.view.polledAt)
	if nodes == nil {
		return
	}
	r.view.restarting = true
	r.loop.spawn(func() func() {
		restarted := r.hosts.restart(nodes)
		return func() {
			for _, id := range nodes {
				r.view.node(id).respondedAt = r.loop.now()
			}
			r.view.restarting = false
			after.Restarted = append(after.Restarted, restarted...)
			r.disturb()
		}
	})
}

// choose selects and marks the nodes that have been silent for half of the limit for their recovery,
// which leaves the other half for the restart. Time without a CPU does not count.
func (r *restarter) choose(candidates []int, silentSince func(id int) time.Duration, now time.Duration) (chosen []int) {
	patience := r.limits.recovery() / 2
	for _, id := range candidates {
		since := silentSince(id)
		overdue := now - since - patience
		if overdue < 0 || overdue < r.cpu.starved([]int{id}, since, r.loop.now()) {
			continue
		}
		// After an untimed script, a restart would only destroy the evidence.
		if r.untimed && len(r.timeline.remaining()) == 0 && r.durable && !r.evidence.timing().Damaged(r.roster.Members()) {
			break
		}
		if overdue < maxExtension && r.isUndecided(id, since, now) {
			r.postponed = max(r.postponed, overdue)
			continue
		}
		r.view.node(id).restarted = true
		chosen = append(chosen, id)
		if !r.durable { // one at a time, because only the others may have all that was acknowledged
			break
		}
	}
	return chosen
}

// isUndecided reports whether the liveness check must watch a silent node for longer. A restart
// before then would excuse a hang.
func (r *restarter) isUndecided(node int, silentSince, now time.Duration) bool {
	e := r.evidence.timing()
	return now-silentSince < e.Allowance(silentSince, now) && !e.Damaged([]int{node})
}
