package rig

import (
	"context"
	"fmt"
	"os"
	"sync/atomic"

	"raftrig/internal/fleet/control"
)

// lease ties a temporary cluster to this process. Its methods accept nil, for any other cluster.
type lease struct {
	held    *control.Lease
	product string
	// reported is set once a run has failed because the lease was lost.
	reported atomic.Bool
}

// takeLease returns when all hosts have accepted it.
func (h hosts) takeLease(ctx context.Context, request control.LeaseRequest, lock *os.File) (*lease, error) {
	held, err := control.TakeLease(ctx, h.target(Streams{}), request, lock)
	switch {
	case err == nil:
		return &lease{held: held, product: h.product}, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	}
	return nil, fmt.Errorf("the %s cluster was not started: %w", h.product, err)
}

// outlast keeps the nodes for a program that uses them, in case this process is killed.
func (l *lease) outlast(pid int) {
	if l != nil {
		l.held.Outlast(pid)
	}
}

// lost returns an error if the lease has ended.
func (l *lease) lost() error {
	if l == nil || l.held.Err() == nil {
		return nil
	}
	return fmt.Errorf("lost control of the %s cluster, so its hosts stop it: %w", l.product, l.held.Err())
}

func (l *lease) end() {
	if l != nil {
		l.held.End()
	}
}
