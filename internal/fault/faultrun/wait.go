package faultrun

import (
	"raftrig/internal/fault"
)

// followsChange reports whether a step begins only after the membership change that is under way.
func followsChange(step fault.Step) bool {
	kind := step.Fault.Kind
	return kind.ChangesMembers() || kind == fault.Return || kind == fault.Wait
}

// endWait ends a wait step once a new poll has seen a leader, or an election would have had its time.
func (r *Run) endWait() {
	if len(r.made) == 0 {
		return
	}
	m := r.made[len(r.made)-1]
	if m.step.Fault.Kind != fault.Wait || m.since > 0 || r.stopped {
		return
	}
	began := seconds(m.BegunAtS[0])
	if (r.asked <= began || r.leaderless) && !r.due(began+min(r.making(), r.within(attemptTimeout)+2*r.Phase)) {
		return
	}
	m.since = r.now()
	m.BegunAtS[1] = m.since.Seconds()
	if m.step.Begins == fault.Opened {
		r.slip = m.since - r.opens - m.step.At
	}
}
