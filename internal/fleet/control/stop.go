package control

import (
	"cmp"
	"context"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/wire"
)

// StopRequest says how nodes are stopped.
type StopRequest struct {
	// Grace is the time between SIGTERM and SIGKILL. The default is wire.DefaultGrace.
	Grace time.Duration
	// KeepSize has the next start use the same nodes, as in a restart.
	KeepSize bool
	// Last, unless it is 0, is a node that is signaled a moment after the others.
	Last int
}

// Stop ends the nodes and their child processes, by default also the spares.
func (t Target) Stop(ctx context.Context, req StopRequest) error {
	c, err := t.connect(lastCluster)
	if err != nil {
		return err
	}
	grace := cmp.Or(req.Grace, wire.DefaultGrace)
	ctx, cancel := context.WithTimeout(ctx, requestTimeout+grace)
	defer cancel()
	nodes := c.selection(c.members.WithSpares())
	nodes.Last = req.Last
	results, err := nodes.Stop(ctx, grace)
	for i, result := range results {
		id := nodes.Nodes[i].ID
		switch {
		case slices.ContainsFunc(fleet.NodeErrors(err), func(e *fleet.NodeError) bool { return e.Node == id }):
		case result.Killed:
			t.printf("%s stopped by SIGKILL: it had not ended after %v\n", inventory.Title(id), grace)
		case result.WasRunning:
			t.printf("%s stopped\n", inventory.Title(id))
		case c.inv.MayStart(id) == nil: // an unused spare is not worth a line
			t.printf("%s not running\n", inventory.Title(id))
		}
	}
	if err != nil || c.selected != nil || req.KeepSize {
		return err
	}
	return c.inv.End(c.stateDir)
}

// Signal sends a signal to the nodes and their child processes.
func (t Target) Signal(ctx context.Context, sig unix.Signal) error {
	c, err := t.connect(lastCluster)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return c.selection(c.members).Signal(ctx, sig)
}

// Pause suspends the nodes for d, and returns how long each was suspended. They also resume if ctx
// ends or this process is killed.
func (t Target) Pause(ctx context.Context, d time.Duration) ([]time.Duration, error) {
	c, err := t.connect(lastCluster)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout+d)
	defer cancel()
	if c.inv.Transport == inventory.TransportLocal { // an agent resumes its node when it loses the connection
		defer t.undoIfKilled(undoRequest{Resume: true})()
	}
	return c.selection(c.members).Pause(ctx, d)
}
