package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/fleet"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/started"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/owned"
	"raftrig/internal/system/parallel"
)

// StartRequest is the command of a product's nodes. Its commands and folders may have the
// placeholders that fleet help lists.
type StartRequest struct {
	Command []string
	// Env are NAME=value pairs that are added to the nodes' environment.
	Env []string
	// Setup is the configuration and the declarations of an unmodified server, or nil.
	Setup *started.Setup
	// Ready runs on the client's host, and returns when the cluster is ready. It may be nil.
	Ready []string
	// Settle is how long a node is watched for an early exit. The default is wire.DefaultSettle.
	Settle time.Duration
	// Port, unless it is 0, ends that watch once the node listens on it.
	Port int
	// Data is the nodes' data folder, if their membership outlives a stop.
	Data string
	// Claim is a data folder to mark for clean, unless it already has files.
	Claim string
	// Options is record.Cluster.Options as JSON.
	Options string
	// Sidecar names the product's process on the clients' hosts. A failed start that leaves no node
	// stops it too.
	Sidecar string
}

func (r StartRequest) launch() inventory.Launch {
	return inventory.Launch{Argv: r.Command, Env: r.Env, Data: r.Data, Options: r.Options, Setup: r.Setup}
}

// ErrInterrupted is the error of a request that has cleaned up after its context ended.
var ErrInterrupted = errors.New("interrupted")

// Start starts the nodes that do not run, and waits until they are ready. If that fails or is
// interrupted, or this process is killed, the nodes that it has started are stopped again, and no others.
func (t Target) Start(ctx context.Context, req StartRequest) error {
	c, err := t.connect(currentCluster)
	if err != nil {
		return err
	}
	// What runs only on the clients' hosts is no cluster.
	isCluster := c.selected == nil || slices.Max(c.selected) != clientsID
	joinsRunning := isCluster && c.running(ctx) > 0
	if isCluster && !joinsRunning {
		if err := c.begin(req.launch()); err != nil {
			return err
		}
	}
	if isCluster && t.Nodes == AllNodes { // only a fault script starts spares
		c.selected = nil
	}
	for _, id := range c.selected {
		if err := c.inv.MayStart(id); isCluster && err != nil {
			return exit.UsageError{Err: err}
		}
	}
	nodes := c.selection(c.members)
	nodes.Notes = t.stderr()

	defer t.undoIfKilled(undoRequest{Stop: withoutProcess(ctx, nodes), Sidecar: req.Sidecar})()
	launched, err := t.launch(ctx, c, nodes, req)
	if err == nil && joinsRunning { // only now, or a spare would start with a command that was refused
		_, err = c.inv.BeginWith(c.stateDir, req.launch(), false)
	}
	if err == nil && len(req.Ready) > 0 {
		err = t.awaitReady(ctx, c, nodes, req.Ready)
	}
	if ctx.Err() != nil {
		err = ErrInterrupted
	}
	if err == nil {
		return nil
	}
	if left := t.undoStart(context.WithoutCancel(ctx), c, launched, req.Sidecar); left != nil {
		return fmt.Errorf("%w; what was started could not be stopped again: %v", err, left)
	}
	return err
}

// begin records how a new cluster is started. Its members are those that its data has.
func (c *cluster) begin(launch inventory.Launch) (err error) {
	if c.inv, err = c.inv.BeginWith(c.stateDir, launch, true); err != nil {
		return exit.UsageError{Err: err}
	}
	c.members, err = c.open(c.runDir)
	return err
}

// running counts the members that have a process. A host that does not answer has none.
func (c *cluster) running(ctx context.Context) (count int) {
	statuses, _ := c.members.Status(ctx)
	for _, status := range statuses {
		if status.Alive() {
			count++
		}
	}
	return count
}

// withoutProcess returns the numbers of the nodes that are known not to run.
func withoutProcess(ctx context.Context, nodes *fleet.Fleet) (ids []int) {
	statuses, _ := nodes.Status(ctx) // the start reports a host that is down
	for i, status := range statuses {
		if status.State != "" && !status.Alive() {
			ids = append(ids, nodes.Nodes[i].ID)
		}
	}
	return ids
}

// launch starts the processes, and returns the numbers of the new ones, also with an error. A node
// that already runs the same command is no failure.
func (t Target) launch(ctx context.Context, c *cluster, nodes *fleet.Fleet, req StartRequest) (launched []int, err error) {
	settle := cmp.Or(req.Settle, wire.DefaultSettle)
	ctx, cancel := context.WithTimeout(ctx, requestTimeout+settle)
	defer cancel()
	if req.Claim != "" {
		// By default the spares get their folders too. The start reports a host that is down.
		_, _ = c.selection(c.members.Everywhere()).OnData(ctx, owned.ClaimData, req.Claim)
	}
	statuses, err := nodes.Start(ctx, wire.Command{Argv: req.Command, Env: req.Env, Settle: settle, Port: req.Port, Setup: req.Setup})
	for i, status := range statuses {
		if status.PID != 0 {
			t.printf("%s started (pid %d)\n", inventory.Title(status.Node), status.PID)
			launched = append(launched, nodes.Nodes[i].ID)
		}
	}
	byNode := fleet.NodeErrors(err)
	if byNode == nil {
		return launched, err
	}
	var failures []error
	for _, failure := range byNode {
		if running, ok := errors.AsType[*wire.RunningError](failure); ok && running.Differs == "" {
			t.printf("%s runs already (pid %d)\n", inventory.Title(failure.Node), running.PID)
		} else {
			failures = append(failures, failure)
		}
	}
	return launched, errors.Join(failures...)
}

// failureLogLines of each node's log are shown when a cluster does not become ready.
const failureLogLines = 5

// awaitReady runs the command that returns when the nodes are ready.
func (t Target) awaitReady(ctx context.Context, c *cluster, nodes *fleet.Fleet, command []string) error {
	if t.Nodes != "" && !slices.Contains(c.selected, clientsID) {
		// Nodes may be started one by one, and the first have nobody to elect them.
		running, members := c.running(ctx), len(c.members.Nodes)
		if quorum := members/2 + 1; running < quorum {
			t.printf("%d of %d nodes run: no leader before %d do\n", running, members, quorum)
			return nil
		}
	}
	out, err := nodes.Wait(ctx, command)
	if err == nil {
		_, _ = t.stdout().Write(out) // the nodes are ready even if nobody reads it
		return nil
	}
	explained := ctx.Err() != nil || errors.As(err, new(exit.UsageError)) || fleet.NodeErrors(err) != nil
	if !explained {
		_ = nodes.Logs(ctx, failureLogLines, t.stderr())
	}
	return err
}

// undoStart stops some nodes. If none is left, it ends the cluster and stops its sidecar.
func (t Target) undoStart(ctx context.Context, c *cluster, ids []int, sidecar string) error {
	if _, err := c.members.Only(ids...).Stop(ctx, 0); err != nil {
		return err
	}
	for _, id := range ids {
		t.printf("%s stopped again\n", inventory.Title(id))
	}
	if c.running(ctx) > 0 {
		return nil
	}
	if err := c.inv.End(c.stateDir); err != nil || sidecar == "" {
		return err
	}
	sidecars, err := c.sidecar(sidecar)
	if err == nil {
		_, err = sidecars.Stop(ctx, 0)
	}
	return err
}

// Restart stops the nodes and starts each again with the command that it was running, and with the
// environment and setup of the cluster's start. It does not wait for a leader.
func (t Target) Restart(ctx context.Context) error {
	c, err := t.connect(lastCluster)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*requestTimeout)
	defer cancel()
	nodes := c.selection(c.members)
	statuses, err := nodes.Status(ctx)
	if err != nil {
		return err
	}
	for _, status := range statuses {
		if status.Argv == nil {
			return fmt.Errorf("%s was not started from here, so it cannot be restarted", inventory.Title(status.Node))
		}
	}
	_, launch, err := c.inv.Reload()
	if err != nil {
		return err
	}
	if _, err := nodes.Stop(ctx, 0); err != nil {
		return err
	}
	_, errs := parallel.Try(statuses, func(status wire.Status) ([]wire.Status, error) {
		return nodes.Only(status.Node).Start(ctx, wire.Command{Argv: status.Argv, Env: launch.Env, Setup: launch.Setup})
	})
	return errors.Join(errs...)
}
