package faultrun

import (
	"fmt"
	"math/rand/v2"
	"time"

	"raftrig/internal/fault"
)

// schedule decides when a step begins, when it is undone, and when the script ends. It changes
// nothing in the cluster. Where the answer is "not yet", it has the loop wake in time.
type schedule struct {
	loop      *eventLoop
	timeline  *timeline
	limits    *limits
	view      *clusterView
	load      *loadMonitor
	steady    *steadyState
	timeout   *steadyTimeout
	minWindow time.Duration

	shift time.Duration // by which wait steps have postponed the steps with a fixed start
	// randomStart is when the next step begins, once it has found steady state; 0 until then.
	randomStart time.Duration
}

// nextIsDue reports whether the next step begins now. It returns an error if the step has waited in
// vain for steady state.
func (s *schedule) nextIsDue() (bool, error) {
	step := s.timeline.remaining()[0]
	previousOverAt, blocked := s.previousOverAt(step)
	switch {
	case blocked || s.view.restarting || s.waitsForChange(step):
		return false, nil
	case step.Begins == fault.Opened:
		return s.loop.due(s.timeline.windowStart + step.At + s.shift), nil
	case previousOverAt == never:
		return false, nil
	case step.Begins == fault.After:
		return s.loop.due(previousOverAt + step.At), nil
	}
	return s.steadyStartIsDue(previousOverAt)
}

// previousOverAt returns when the previous step was over as far as the next one is concerned, or never.
// blocked means that not even a step with a fixed start may begin.
func (s *schedule) previousOverAt(next fault.Step) (at time.Duration, blocked bool) {
	at, previous := s.timeline.latestOverAt(), s.timeline.latest()
	needsSteadyState := next.Begins == fault.Calm
	switch {
	case previous == nil:
		return at, false
	case needsSteadyState && s.timeline.has(func(e *execution) bool { return e.detachAt > 0 && e.overAt == 0 }):
		return never, true // a detached request is still under way
	case previous.detachAt > 0 && !needsSteadyState && s.loop.due(previous.detachAt):
		return min(at, previous.detachAt), false
	}
	// Steps are injected one at a time, except that a fault may hit a membership change.
	return at, previous.BegunAtS[1] == 0 && previous != s.timeline.change
}

// waitsForChange reports whether a step has to wait for the membership change that is under way. Only a
// fault with a time of its own can hit a change, and only once that has chosen its nodes.
func (s *schedule) waitsForChange(step fault.Step) bool {
	change, kind := s.timeline.change, step.Fault.Kind
	if change == nil {
		return false
	}
	followsChange := kind.ChangesMembers() || kind == fault.Return || kind == fault.Wait
	// The change may be waiting for a later heal step, which would then never be reached.
	mayDeadlock := s.timeline.remaining().Has(fault.Heal) && s.timeline.awaitsHeal()
	return change.Membership == nil || step.Begins == fault.Calm || followsChange && !mayDeadlock
}

// steadyStartIsDue is nextIsDue for a step that waits for steady state.
func (s *schedule) steadyStartIsDue(previousOverAt time.Duration) (bool, error) {
	earliest := s.timeline.windowStart + baselinePeriod
	if !s.loop.due(earliest) {
		return false, nil
	}
	if s.steady.holds() {
		if s.randomStart == 0 { // see Options.Phase
			s.randomStart = s.loop.now() + rand.N(s.limits.electionTimeout+1)
		}
		return s.loop.due(s.randomStart), nil
	}
	s.randomStart = 0
	if timeout := s.timeout.current(); s.loop.due(max(previousOverAt, earliest) + timeout) {
		return false, fmt.Errorf("no steady state within %v: %s", timeout, s.steady.obstacle())
	}
	return false, nil
}

// advance starts the execution of the next step.
func (s *schedule) advance() *execution {
	s.randomStart = 0
	return s.timeline.advance()
}

// undoIsDue reports whether a step is in effect, and is to be undone now.
func (s *schedule) undoIsDue(e *execution) bool {
	return e.inEffect() && (s.loop.due(e.undoAt) || e.step.UntilServed && s.load.servedDuring(e))
}

// endWaitIfDue ends a wait step once a new poll has seen a leader, or an election would have had its time.
func (s *schedule) endWaitIfDue() {
	e := s.timeline.latest()
	if e == nil || e.kind() != fault.Wait || e.overAt > 0 || s.timeline.stopped {
		return
	}
	began := seconds(e.BegunAtS[0])
	leaderSeen := s.view.polledAt > began && !s.view.leaderless
	timeout := min(s.limits.operation(), s.limits.extend(attemptTimeout)+2*s.limits.electionTimeout)
	if !leaderSeen && !s.loop.due(began+timeout) {
		return
	}
	e.overAt = s.loop.now()
	e.BegunAtS[1] = e.overAt.Seconds()
	if e.step.Begins == fault.Opened {
		s.shift = e.overAt - s.timeline.windowStart - e.step.At
	}
}

// endIsDue reports whether a script without remaining steps ends now, and if so, whether the cluster
// is in steady state with every fault undone.
func (s *schedule) endIsDue() (due, steady bool) {
	if !s.timeline.allOver() || s.view.restarting || !s.loop.due(s.timeline.windowStart+s.minWindow) {
		return false, false
	}
	held, overAt := s.timeline.awaitsHeal(), s.timeline.latestOverAt()
	if s.steady.suffices() {
		return true, !held
	}
	// With a fault held to the end, the nodes cannot all be in service, so the requests decide.
	return held && s.steady.servedSince(overAt) || s.loop.due(overAt+s.timeout.current()), false
}

// restartsAreDue reports whether silent nodes should be restarted after the last fault. That is
// not so while a step is in progress, nor once the script has given up on steady state.
func (s *schedule) restartsAreDue(lastFault *execution) bool {
	if !s.timeline.allOver() || s.timeline.awaitsHeal() || s.view.restarting {
		return false
	}
	return len(s.timeline.remaining()) > 0 || s.loop.now() < lastFault.overAt+s.timeout.current()
}
