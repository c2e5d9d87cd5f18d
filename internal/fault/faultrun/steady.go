package faultrun

import (
	"time"

	"raftrig/internal/fault"
)

// denseWait is how long a dense script waits for the earlier latency to return, once all nodes
// are in service and requests are acknowledged.
const denseWait = 5 * time.Second

// steadyState decides whether the cluster is in steady state: for steadyPeriod, all nodes have been
// in service and requests have been served as before the first fault. It judges as of the last poll.
type steadyState struct {
	timeline *timeline
	limits   *limits
	view     *clusterView
	load     *loadMonitor

	problem     string        // what was wrong with the nodes at the last poll, or ""
	disturbedAt time.Duration // when something was last wrong with them, or was done to them
}

// holds reports whether the cluster is in steady state.
func (s *steadyState) holds() bool { return s.problem == "" && s.servedSince(s.disturbedAt) }

// servedSince reports whether requests have been served as usual for steadyPeriod, all of it after a time.
func (s *steadyState) servedSince(t time.Duration) bool {
	return s.view.polledAt-max(s.load.degraded, t) >= s.limits.extend(steadyPeriod)
}

// suffices reports whether the script may end: in steady state or, if it is dense, after denseWait.
func (s *steadyState) suffices() bool {
	available := s.problem == "" && s.view.polledAt-max(s.disturbedAt, s.load.unavailable) >= denseWait
	return s.holds() || s.timeline.isDense() && available
}

// obstacle says why the cluster is not in steady state.
func (s *steadyState) obstacle() string {
	switch {
	case s.problem != "":
		return s.problem
	case s.disturbedAt > s.load.degraded:
		return "the nodes did not stay in service"
	case s.load.overloaded():
		return "the cluster did not sustain the load even without a fault: lower RATE"
	}
	return "requests kept failing, or were slower than before the first fault"
}

// steadyTimeout decides how long the script waits for steady state after a step.
type steadyTimeout struct {
	loop      *eventLoop
	timeline  *timeline
	limits    *limits
	roster    *Roster
	load      *loadMonitor
	loss      *dataLoss
	evidence  *evidenceSource
	restarter *restarter
	untimed   bool
}

// current returns the timeout. It grows while the liveness check needs more time.
func (t *steadyTimeout) current() time.Duration {
	limit := t.limits.recovery()
	// Steady state need not return once a majority has lost data.
	if fault.CorruptsMinority(t.roster.Voters(), t.loss.damaged) != nil {
		return min(limit, t.limits.coldStart()+2*t.limits.extend(steadyPeriod))
	}
	timeout := limit + t.restarter.postponed
	// An outage can only be judged under load, so an untimed run keeps the load up for it.
	now, since := t.loop.now(), t.timeline.latestOverAt()
	stillUnavailable := now-t.load.unavailable < t.limits.extend(denseWait)
	if t.untimed && now-since >= limit && stillUnavailable {
		return min(max(timeout, t.evidence.timing().Allowance(since, now)), limit+maxExtension)
	}
	return timeout
}
