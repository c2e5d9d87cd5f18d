package faultrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"raftrig/internal/fault"
	"raftrig/internal/system/parallel"
	"raftrig/loadgen"
)

// Supports reports whether a product's system has what a kind of step requires of it.
func Supports(system loadgen.System, kind fault.Kind) bool {
	return supports(loadgen.CapabilitiesOf(system).Storage, kind)
}

func supports(storage loadgen.Storage, kind fault.Kind) bool {
	return (kind != fault.Compact || storage.Compact != nil) && (kind != fault.Defragment || storage.Defragment != nil)
}

// requester carries out the steps that are requests to the product: a leadership transfer, or
// maintenance. It is safe for concurrent use, and its methods block.
type requester struct {
	system  loadgen.System
	can     loadgen.Capabilities
	loop    *eventLoop
	limits  *limits
	running context.Context // ends when the script stops
	grouped bool            // the cluster has several Raft groups
}

// send carries out f. leader is 0 if none is known, and giveUpEarly is as for transfer.
func (r *requester) send(f fault.Fault, leader int, giveUpEarly bool) error {
	ctx, cancel := context.WithTimeout(r.running, r.limits.recovery())
	defer cancel()
	switch storage := r.can.Storage; {
	case !supports(storage, f.Kind):
		return fmt.Errorf("the product cannot %s: %w", f.Kind, errors.ErrUnsupported)
	case f.Kind == fault.Compact:
		return storage.Compact(ctx)
	case f.Kind == fault.Defragment:
		return cmp.Or(parallel.Map(f.Nodes, func(id int) error { return storage.Defragment(ctx, id) })...)
	case r.grouped:
		return fmt.Errorf("several groups have no single leader: %w", errors.ErrUnsupported)
	case f.Nodes[0] == leader:
		return fmt.Errorf("node %d was already the leader", leader)
	}
	return r.transfer(ctx, leader, f.Nodes[0], giveUpEarly)
}

// abandoned is the error of a transfer that the leader began but did not complete.
type abandoned struct{ error }

// transfer asks the leader, which has just reported its status, to hand over. With giveUpEarly it
// waits for only a few election timeouts.
//
// No product's reply tells a refusal from a failed attempt, but a refusal comes at once, whereas an
// attempt lasts an election timeout or two.
func (r *requester) transfer(ctx context.Context, leader, to int, giveUpEarly bool) error {
	direct := leader != 0 && r.can.Leadership.RequestTransfer != nil
	timeout, electionTimeout := r.limits.operation(), r.limits.electionTimeout
	if giveUpEarly && direct {
		timeout = min(timeout, r.limits.extend(longPollTimeout)+3*electionTimeout)
	} else if giveUpEarly {
		timeout = min(timeout, r.limits.extend(attemptTimeout)+2*electionTimeout)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if !direct { // this may spend all its time on finding the leader, so its duration proves no attempt
		return r.system.TransferLeader(ctx, to)
	}
	sentAt := r.loop.now()
	err := r.can.Leadership.RequestTransfer(ctx, leader, to)
	refused := r.loop.now()-sentAt <= electionTimeout/2 || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, loadgen.ErrNotSent)
	if err == nil || refused {
		return err
	}
	return abandoned{err}
}
