package faultrun

import (
	"context"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/record"
)

// undoFunc ends a fault. It blocks.
type undoFunc = func(context.Context) error

// execution is what has become of one step of the script. The embedded record is filled in as the
// step proceeds: BegunAtS spans its injection, and UndoneAtS its removal.
type execution struct {
	record.Fault
	step   fault.Step
	others []int // the other side of a network fault

	undo   undoFunc      // nil unless the step is in effect
	undoAt time.Duration // never, if only a heal step or the script's end undoes it
	// overAt is when the step was over for the purpose of the next one, and 0 until then. A fault that
	// is held until a heal step is over as soon as it is in effect.
	overAt time.Duration
	// detachAt is when later steps stop waiting for a request to the product; 0 if they always wait.
	detachAt time.Duration

	election election
	groups   groupImpact
	// A node that was hit has caught up when it has applied both of these: what the leader had before
	// the step, if the logs survive it, and what it had when the step was undone.
	appliedBefore, appliedAtUndo uint64

	responded []int // the nodes that have answered since it was undone, or since a membership change began
	culprit   int   // the node that kept a membership change from completing, if it is known
	unmet     bool  // the Maker saw no operation run into the fault
}

func newExecution(step fault.Step) *execution {
	return &execution{step: step, Fault: record.Fault{Line: step.Text, StoredKind: string(step.Fault.Kind)}}
}

func (e *execution) kind() fault.Kind { return e.step.Fault.Kind }

// isFault reports whether the step has an entry in the record. The others only shape the script or the load.
func (e *execution) isFault() bool {
	return e.kind() != fault.Heal && e.kind() != fault.Spike && e.kind() != fault.Wait
}

// isInjected reports whether the step is a fault that has not failed.
func (e *execution) isInjected() bool { return e.isFault() && e.Err == "" }

func (e *execution) inEffect() bool { return e.undo != nil }

// isFinished reports whether a fault has been undone, or a membership change has completed.
func (e *execution) isFinished() bool {
	return e.UndoneAtS != nil || e.Membership != nil && e.Membership.RedundantS != nil
}

// holds reports whether the step is a fault on that node which has not been undone.
func (e *execution) holds(node int) bool {
	return slices.Contains(e.Nodes, node) && e.UndoneAtS == nil && !e.kind().IsRequest() && e.Membership == nil
}

// notInjected records why a step did not begin.
func (e *execution) notInjected(why string) {
	e.StoredStatus, e.Err = record.FaultNotInjected, "not made: "+why
}

// finalRecord returns the step's entry in the record. A fault that nothing ran into has tested
// nothing, unless the nodes were seen to react to it. For example, the Maker does not notice a write
// that needs more room than a full disk has left.
func (e *execution) finalRecord(defaultScript bool) record.Fault {
	f := e.Fault
	reacted := f.ElectedS != nil || len(f.Ended)+len(f.Restarted)+len(f.Unrecovered) > 0
	if !e.unmet || f.Err != "" || reacted {
		return f
	}
	f.StoredStatus, f.Err = record.FaultNoEffect, fault.ErrUnmet.Error()
	if e.kind() == fault.SlowDisk {
		f.Err = "the fault had no effect: the node made no sync; use DURABLE=synced"
	}
	f.Skipped = e.kind() == fault.FillDisk && defaultScript // some products reserve their space
	return f
}
