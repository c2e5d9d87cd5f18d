package serve

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"raftrig/gateway"
)

var (
	errNotLeader    = errors.New("this node does not lead")
	errTransferring = errors.New("this node is transferring the leadership")
	// ErrNotNew is the refusal of a gateway.Campaigner.
	ErrNotNew = errors.New("this node is not a founder of a new cluster")
)

// Leader tells who leads, and transfers the leadership. It is the part of a
// gateway.Replica that all libraries have in common.
type Leader struct {
	options   Options
	library   func() gateway.Leadership
	transfers atomic.Int32
	changed   chan struct{}
	changing  chan struct{} // holds a token during a membership change
}

// Leader asks the library who leads.
func (o Options) Leader(library func() gateway.Leadership) *Leader {
	return &Leader{options: o, library: library, changed: make(chan struct{}, 1), changing: make(chan struct{}, 1)}
}

// Leadership implements gateway.Replica. A node that transfers the leadership rejects
// all, so it does not say that it leads: clients then wait for the next leader.
func (l *Leader) Leadership() gateway.Leadership {
	now := l.library()
	if now.Leader == l.options.ID && l.transfers.Load() > 0 {
		now.Leader = 0
	}
	return now
}

// LeadershipChanged implements gateway.Replica.
func (l *Leader) LeadershipChanged() <-chan struct{} { return l.changed }

// Changed tells that the library may have another answer.
func (l *Leader) Changed() {
	if o := &l.options; o.changes != nil {
		o.changes.Mark(o.Group)
	}
	gateway.Notify(l.changed)
}

// Leads returns the term in which this node leads, or why it takes no proposals.
func (l *Leader) Leads() (term uint64, err error) {
	switch now := l.library(); {
	case l.transfers.Load() > 0:
		return 0, errTransferring
	case now.Leader != l.options.ID:
		return 0, errNotLeader
	default:
		return now.Term, nil
	}
}

// Transfer has the library transfer the leadership, by request, and waits until the
// other node leads, for as long as limit. This node has to lead.
func (l *Leader) Transfer(ctx context.Context, to int, limit time.Duration, request func(context.Context) error) error {
	if _, ok := l.options.Peers[to]; !ok {
		return fmt.Errorf("there is no node %d", to)
	}
	if err := l.mustLead(); err != nil {
		return err
	}
	if to == l.options.ID {
		return nil
	}
	l.transfers.Add(1)
	l.Changed()
	defer func() {
		l.transfers.Add(-1)
		l.Changed()
	}()
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("node %d did not become leader", to))
	defer cancel()
	if err := request(ctx); err != nil {
		return err
	}
	return Until(ctx, func() bool { return l.library().Leader == to })
}

// CheckNew returns ErrNotNew unless this node is a founder that is still in initialTerm, with which
// the library starts an empty log.
func (l *Leader) CheckNew(initialTerm uint64) error {
	if now := l.library(); l.options.IsSpare() || now.Leader != 0 || now.Term > initialTerm {
		return ErrNotNew
	}
	return nil
}

// mustLead returns an error that names the leader, unless that is this node.
func (l *Leader) mustLead() error {
	switch leader := l.library().Leader; leader {
	case l.options.ID:
		return nil
	case 0:
		return errors.New("no leader is known")
	default:
		return fmt.Errorf("node %d does not lead: ask node %d", l.options.ID, leader)
	}
}

// Until waits for ok.
func Until(ctx context.Context, ok func() bool) error {
	poll := time.NewTicker(time.Millisecond)
	defer poll.Stop()
	for !ok() {
		select {
		case <-poll.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// Detach gives each command its own allocation, for a library that does not copy them.
// The commands of a request share one buffer, which any of them would keep alive in the
// state machine: with random keys, several times the state.
func Detach(batch []gateway.Proposal) {
	for i := range batch {
		batch[i].Detach()
	}
}

// Reject ends proposals that the library has not got.
func Reject(batch []gateway.Proposal, sink gateway.Sink, err error) {
	for _, p := range batch {
		sink.Done(p.ID, gateway.Rejected, err)
	}
}
