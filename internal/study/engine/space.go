package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"raftrig/internal/render/terminal"
	"raftrig/internal/run/clienterror"
	"raftrig/rig"
)

// oneWithSpace runs a point. If the client refuses or ends it because earlier runs have filled
// /dev/shm, the nodes are restarted with the same commands, and it is tried once more.
func (e *Engine) oneWithSpace(ctx context.Context, p *Point) (Result, error) {
	r, err := e.one(ctx, p)
	if !errors.Is(err, clienterror.ErrNoSpace) {
		return r, err
	}
	terminal.Step("restarting the cluster to free /dev/shm")
	if failed := e.restartNodes(ctx); failed != nil {
		return r, fmt.Errorf("%w; the restart failed: %v", err, failed)
	}
	defer func(settle time.Duration) { e.Settle = settle }(e.Settle)
	e.Settle += time.Minute // what start allows for the first election
	return e.one(ctx, p)
}

func (e *Engine) restartNodes(ctx context.Context) error {
	nodes, err := e.Fleet(ctx, rig.Streams{}, "")
	if err != nil {
		return err
	}
	return nodes.Restart(ctx)
}
