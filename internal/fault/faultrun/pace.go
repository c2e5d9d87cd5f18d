package faultrun

import (
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/loadgen"
	"raftrig/record"
)

// lingering is how long a dense script waits for the earlier latency to return, once all nodes
// are well and requests are acknowledged.
const lingering = 5 * time.Second

// active returns the number of faults in force.
func (r *Run) active() (n int) {
	for _, m := range r.made {
		if m.undo != nil && m.isFault() {
			n++
		}
	}
	return n
}

// hurried reports whether the run has no warm-up, like a round of the search. It then looks for
// violations, and its faults' costs matter less than its time.
func (r *Run) hurried() bool { return r.opens == 0 }

// dense reports whether a hurried script overlaps its faults without ever waiting for steady state.
// Their costs cannot be told apart, so the run spends less time and CPU on measuring them.
func (r *Run) dense() bool {
	return r.hurried() && r.overlaps > 1 && !slices.ContainsFunc(r.Script, func(s fault.Step) bool { return s.Begins == fault.Calm })
}

// lingered reports whether a dense script has waited long enough at its end.
func (r *Run) lingered() bool {
	return r.dense() && r.why == "" && r.asked-max(r.restless, r.unacked) >= lingering
}

// saturated reports whether a hurried run did not sustain its load even before the first fault.
func (r *Run) saturated() bool { return r.hurried() && r.shortSeconds > r.fullSeconds }

// timesElection reports whether an election is worth frequent polls now.
func (r *Run) timesElection() bool {
	voters := r.Roster.Voters()
	up := voters
	for _, m := range r.made {
		if kind := m.step.Fault.Kind; m.undo != nil && (kind.Kills() || kind == fault.Pause) {
			up = fault.Without(up, m.Nodes)
		}
	}
	return 2*len(up) > len(voters) && !r.dense() && !r.Untimed
}

// refusals describes the requests that were refused before the first fault. Some servers always
// refuse a few, such as a write that meets one of the probe's.
type refusals struct {
	seconds, affected int
	worst             float64 // the largest share in one second
}

// mayRefuse reports whether that is normal, which it is not for servers that were written for raftrig's load.
func (r *Run) mayRefuse() bool { return loadgen.CapabilitiesOf(r.System).Safety.Inspector == nil }

func (r *refusals) add(s record.Second) {
	if r.seconds++; s.Failed > 0 {
		r.affected, r.worst = r.affected+1, max(r.worst, float64(s.Failed)/float64(s.OK+s.Failed))
	}
}

// tolerated is the share of refused requests that steady state allows. It is 0 unless most seconds had some.
func (r refusals) tolerated() float64 {
	if 2*r.affected <= r.seconds {
		return 0
	}
	return min(2*r.worst, 0.5)
}
