package faultrun

import (
	"time"

	"raftrig/internal/fault"
	"raftrig/record"
)

const (
	// sustainedPercent of the offered requests must be acknowledged for a second to sustain the load.
	sustainedPercent = 90
	// slowFactor is by how much the p99 of a second must exceed the baseline's worst to be degraded.
	slowFactor = 2
)

// loadMonitor follows the load second by second, to tell whether requests are served as they were
// before the first fault.
type loadMonitor struct {
	timeline *timeline
	limits   *limits
	baseline *baseline
	// mayRefuse is set for servers that were not written for raftrig's load; see refusals.
	mayRefuse bool

	// What was usual before the first step.
	sustainedSeconds, overloadedSeconds int
	refusals                            refusals
	worstP99US                          float64

	emptySeconds int           // how many of the latest seconds had no acknowledgement
	unavailable  time.Duration // the end of the last second in which the cluster was unavailable
	degraded     time.Duration // the end of the last second that had errors or was slow
	errorFree    time.Duration // the start of the last second with acknowledgements and no error
}

func (m *loadMonitor) note(s record.Second) {
	start := time.Duration(s.Second) * time.Second
	end := start + time.Second
	m.emptySeconds++
	if s.OK > 0 {
		m.emptySeconds = 0
		m.baseline.noteRequest(seconds(s.MeanUS / 1e6))
	}
	if !m.timeline.hasBegun() {
		m.noteUsual(s)
	}

	// A slow cluster acknowledges in batches, which can be seconds apart.
	unavailable := time.Duration(m.emptySeconds)*time.Second > m.limits.margin()
	if unavailable {
		m.unavailable = end
	}
	// An exploratory run may offer more than the cluster sustains, and only its outages count then.
	judged := !m.timeline.isExploratory() || !m.overloaded()
	hasErrors := s.Lost+s.Dropped > 0 || float64(s.Failed) > m.refusals.tolerated()*float64(s.OK+s.Failed)
	failing := unavailable || judged && hasErrors
	if !failing && s.OK > 0 {
		m.errorFree = start
	}

	if !m.disturbed() {
		m.worstP99US = max(m.worstP99US, s.P99US)
	}
	slow := m.worstP99US > 0 && s.P99US > slowFactor*m.worstP99US
	if failing || judged && slow {
		m.degraded = end
	}
}

func (m *loadMonitor) noteUsual(s record.Second) {
	if s.OK < s.Offered*sustainedPercent/100 {
		m.overloadedSeconds++
	} else {
		m.sustainedSeconds++
	}
	if m.mayRefuse {
		m.refusals.add(s)
	}
}

// disturbed reports whether a fault or a spike has begun, after which latency is no baseline.
func (m *loadMonitor) disturbed() bool {
	return m.timeline.has(func(e *execution) bool { return e.isInjected() || e.kind() == fault.Spike && e.Err == "" })
}

// overloaded reports whether the cluster did not sustain the load even before the first step.
func (m *loadMonitor) overloaded() bool { return m.overloadedSeconds > m.sustainedSeconds }

// servedDuring reports whether a whole second of requests has been acknowledged since a fault
// began, by a new leader if the fault has deposed the old one.
func (m *loadMonitor) servedDuring(e *execution) bool {
	sinceS := e.BegunAtS[1]
	if e.election.expected {
		if e.ElectedS == nil {
			return false
		}
		sinceS = e.BegunAtS[0] + *e.ElectedS
	}
	return m.errorFree.Seconds() >= sinceS
}

// refusals describes the requests that were refused before the first fault. Some servers always
// refuse a few, such as a write that conflicts with one of the probe's.
type refusals struct {
	seconds, affected int
	worst             float64 // the largest share in one second
}

func (r *refusals) add(s record.Second) {
	r.seconds++
	if s.Failed > 0 {
		r.affected++
		r.worst = max(r.worst, float64(s.Failed)/float64(s.OK+s.Failed))
	}
}

// tolerated is the share of refused requests that steady state allows. It is 0 unless most seconds had some.
func (r refusals) tolerated() float64 {
	if 2*r.affected <= r.seconds {
		return 0
	}
	return min(2*r.worst, 0.5)
}
