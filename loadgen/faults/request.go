package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"raftrig/fault"
	"raftrig/internal/load/optional"
)

// transferWait is how long later steps wait for a transfer in a hurried run or during a fault.
// They never wait for maintenance.
const transferWait = time.Second

// Supports reports whether a product's loadgen.System has what a kind of step requires of it.
func Supports(system any, kind fault.Kind) bool {
	has := optional.Of(system)
	return (kind != fault.Compact || has.Compacter != nil) && (kind != fault.Defragment || has.Defragmenter != nil)
}

// send carries out a step that is a request to the product.
func (r *Run) send(f fault.Fault, leader int, impatient bool) error {
	limit := r.limit()
	if f.Kind == fault.Transfer && impatient { // products give up after an election timeout or two
		limit = min(Making, attemptTimeout+2*r.Phase)
	} else if f.Kind == fault.Transfer {
		limit = Making
	}
	ctx, cancel := context.WithTimeout(r.running, limit)
	defer cancel()
	switch {
	case !Supports(r.System, f.Kind):
		return fmt.Errorf("the product cannot %s: %w", f.Kind, errors.ErrUnsupported)
	case f.Kind == fault.Compact:
		return optional.Of(r.System).Compacter.Compact(ctx)
	case f.Kind == fault.Transfer && f.Nodes[0] == leader:
		return fmt.Errorf("node %d was already the leader", leader)
	case f.Kind == fault.Transfer:
		return r.System.TransferLeader(ctx, f.Nodes[0])
	}
	errs := make([]error, len(f.Nodes))
	var all sync.WaitGroup
	for i, id := range f.Nodes {
		all.Go(func() { errs[i] = optional.Of(r.System).Defragmenter.Defragment(ctx, id) })
	}
	all.Wait()
	return cmp.Or(errs...)
}

// interrupted reports whether a later step has killed a node during its maintenance. The request
// then fails, although the step was made.
func (r *Run) interrupted(m *made) bool {
	kind := m.step.Fault.Kind
	return Supports(r.System, kind) && slices.ContainsFunc(r.made[slices.Index(r.made, m)+1:], func(x *made) bool {
		hit := kind == fault.Compact || kind == fault.Defragment && len(without(m.Nodes, x.Nodes)) < len(m.Nodes)
		return hit && x.step.Fault.Kind.Kills() && x.Err == "" && x.Nodes != nil
	})
}

// requesting reports whether a request is still under way.
func (r *Run) requesting() bool {
	return slices.ContainsFunc(r.made, func(m *made) bool { return m.yields > 0 && m.since == 0 })
}
