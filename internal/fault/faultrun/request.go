package faultrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/system/parallel"
	"raftrig/loadgen"
)

// transferWait is how long later steps wait for a transfer in a hurried run or during a fault.
// They never wait for maintenance.
const transferWait = time.Second

// Supports reports whether a product's loadgen.System has what a kind of step requires of it.
func Supports(system loadgen.System, kind fault.Kind) bool {
	has := loadgen.CapabilitiesOf(system).Storage
	return (kind != fault.Compact || has.Compact != nil) && (kind != fault.Defragment || has.Defragment != nil)
}

// send carries out a step that is a request to the product.
func (r *Run) send(f fault.Fault, leader int, impatient bool) error {
	ctx, cancel := context.WithTimeout(r.running, r.limit())
	defer cancel()
	switch {
	case !Supports(r.System, f.Kind):
		return fmt.Errorf("the product cannot %s: %w", f.Kind, errors.ErrUnsupported)
	case f.Kind == fault.Transfer && r.Probe != nil:
		return fmt.Errorf("several groups have no single leader: %w", errors.ErrUnsupported)
	case f.Kind == fault.Compact:
		return loadgen.CapabilitiesOf(r.System).Storage.Compact(ctx)
	case f.Kind == fault.Transfer && f.Nodes[0] == leader:
		return fmt.Errorf("node %d was already the leader", leader)
	case f.Kind == fault.Transfer:
		return r.transfer(ctx, leader, f.Nodes[0], impatient)
	}
	errs := parallel.Map(f.Nodes, func(id int) error { return loadgen.CapabilitiesOf(r.System).Storage.Defragment(ctx, id) })
	return cmp.Or(errs...)
}

// abandoned is the error of a transfer that the leader began but did not complete.
type abandoned struct{ error }

// transfer asks the leader, which has just reported its status, to hand over. No product's reply
// tells a refusal from a failed attempt, but a refusal comes at once, whereas an attempt lasts an
// election timeout or two.
func (r *Run) transfer(ctx context.Context, leader, to int, impatient bool) error {
	direct, limit := loadgen.CapabilitiesOf(r.System).Leadership.RequestTransfer, r.making()
	if leader == 0 {
		direct = nil
	}
	if impatient && direct != nil {
		limit = r.within(longTimeout) + 3*r.Phase
	} else if impatient {
		limit = r.within(attemptTimeout) + 2*r.Phase
	}
	ctx, cancel := context.WithTimeout(ctx, min(limit, r.making()))
	defer cancel()
	if direct == nil { // it may spend all its time on finding the leader
		return r.System.TransferLeader(ctx, to)
	}
	asked := r.now()
	err := direct(ctx, leader, to)
	if err == nil || r.now()-asked <= r.Phase/2 || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, loadgen.ErrNotSent) {
		return err
	}
	return abandoned{err}
}

// interrupted reports whether a later step has killed a node during its maintenance. The request
// then fails, although the step was made.
func (r *Run) interrupted(m *made) bool {
	kind := m.step.Fault.Kind
	return Supports(r.System, kind) && slices.ContainsFunc(r.made[slices.Index(r.made, m)+1:], func(x *made) bool {
		hit := kind == fault.Compact || kind == fault.Defragment && len(fault.Without(m.Nodes, x.Nodes)) < len(m.Nodes)
		return hit && x.step.Fault.Kind.Kills() && x.Err == "" && x.Nodes != nil
	})
}

// requesting reports whether a request is still under way.
func (r *Run) requesting() bool {
	return slices.ContainsFunc(r.made, func(m *made) bool { return m.yields > 0 && m.since == 0 })
}
