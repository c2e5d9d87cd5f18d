package faultrun

import (
	"slices"
	"sync/atomic"
	"time"

	"raftrig/internal/fault"
	"raftrig/record"
)

// timeline is the script with the execution of each step that has been reached. It answers what is
// in effect on which node. Of its methods, only isCutOff is safe for concurrent use.
type timeline struct {
	script      fault.Script
	windowStart time.Duration // the end of the warm-up
	executions  []*execution  // of the script's first steps, in order
	events      []record.Event

	change      *execution // the membership change that is under way, or nil
	overlaps    int        // how many steps began during another fault or an election
	stopped     bool       // no further step begins
	endedSteady bool       // the script stopped in steady state, with every fault undone

	published atomic.Pointer[[]fault.Fault] // the faults in effect, for isCutOff
}

// hasBegun reports whether the first step has been reached.
func (t *timeline) hasBegun() bool { return len(t.executions) > 0 }

// remaining returns the steps that have not been reached.
func (t *timeline) remaining() fault.Script { return t.script[len(t.executions):] }

// advance starts the execution of the next step.
func (t *timeline) advance() *execution {
	e := newExecution(t.remaining()[0])
	t.executions = append(t.executions, e)
	return e
}

// latest returns the execution of the last step that has been reached, or nil.
func (t *timeline) latest() *execution {
	if !t.hasBegun() {
		return nil
	}
	return t.executions[len(t.executions)-1]
}

// latestOverAt returns when the latest step was over, and never until it is. Before the first step,
// that is the start of the window.
func (t *timeline) latestOverAt() time.Duration {
	switch e := t.latest(); {
	case e == nil:
		return t.windowStart
	case e.overAt == 0:
		return never
	default:
		return e.overAt
	}
}

// lastFault returns the last fault that was injected, or nil.
func (t *timeline) lastFault() *execution {
	for _, e := range slices.Backward(t.executions) {
		if e.isInjected() {
			return e
		}
	}
	return nil
}

// has reports whether any execution matches.
func (t *timeline) has(match func(*execution) bool) bool {
	return slices.ContainsFunc(t.executions, match)
}

// allOver reports whether every step that has been reached is over.
func (t *timeline) allOver() bool {
	return !t.has(func(e *execution) bool { return e.overAt == 0 })
}

// faultInEffect reports whether any fault is in effect.
func (t *timeline) faultInEffect() bool {
	return t.has(func(e *execution) bool { return e.inEffect() && e.isFault() })
}

// awaitsHeal reports whether a fault is in effect that has no end of its own.
func (t *timeline) awaitsHeal() bool {
	return t.has(func(e *execution) bool { return e.inEffect() && e.undoAt == never })
}

// heldByOther reports whether another step has held a node at any time since e began. That the node
// is down is then no effect of e.
func (t *timeline) heldByOther(e *execution, node int) bool {
	return t.has(func(other *execution) bool {
		overlapped := other.UndoneAtS != nil && other.UndoneAtS[1] > e.BegunAtS[0] && slices.Contains(other.Nodes, node)
		return other != e && other.Err == "" && (other.holds(node) || overlapped)
	})
}

// publish updates what isCutOff sees.
func (t *timeline) publish() {
	var faults []fault.Fault
	for _, e := range t.executions {
		if e.inEffect() {
			faults = append(faults, fault.Fault{Nodes: e.Nodes, Others: e.others})
		}
	}
	t.published.Store(&faults)
}

// isCutOff reports whether a fault in effect hits a node, or its link to the leader.
func (t *timeline) isCutOff(node, leader int) bool {
	return slices.ContainsFunc(*t.published.Load(), func(f fault.Fault) bool {
		return slices.Contains(f.Nodes, node) || slices.Contains(f.Nodes, leader) && slices.Contains(f.Others, node)
	})
}

// isExploratory reports whether the run has no warm-up, like a round of the random search. Such a run
// looks for violations, and the costs of its faults matter less than its duration.
func (t *timeline) isExploratory() bool { return t.windowStart == 0 }

// isDense reports whether an exploratory script overlaps its faults without ever waiting for steady
// state. Their costs cannot be told apart, so the run spends less time and CPU on measuring them.
func (t *timeline) isDense() bool {
	waitsForSteadyState := slices.ContainsFunc(t.script, func(s fault.Step) bool { return s.Begins == fault.Calm })
	return t.isExploratory() && t.overlaps > 1 && !waitsForSteadyState
}

// faults returns the executions that have an entry in the record.
func (t *timeline) faults() []*execution {
	return slices.DeleteFunc(slices.Clone(t.executions), func(e *execution) bool { return !e.isFault() })
}

// faultsSoFar returns the preliminary entries of the faults that have begun or failed.
func (t *timeline) faultsSoFar() (records []record.Fault) {
	for _, e := range t.faults() {
		if e.BegunAtS[1] > 0 || e.Err != "" {
			records = append(records, e.Fault)
		}
	}
	return records
}

// faultRecords returns the final entry of each of the faults.
func (t *timeline) faultRecords() (records []record.Fault) {
	for _, e := range t.faults() {
		records = append(records, e.finalRecord(t.script.IsDefault()))
	}
	return records
}
