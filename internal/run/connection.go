package run

import (
	"context"

	"raftrig/internal/cluster"
	"raftrig/internal/run/safety"
	"raftrig/internal/run/target"
	"raftrig/loadgen"
	"raftrig/record"
)

// connection is a client's connection to the cluster under test.
type connection struct {
	target  *target.Target
	hosts   []string // of all nodes, spares included
	cluster *cluster.Cluster
	can     loadgen.Capabilities
}

// connect opens the target, whose nodes are on hosts. The caller closes the cluster's System.
func connect(ctx context.Context, t *target.Target, hosts []string) (*connection, error) {
	c, err := t.Open(ctx)
	if err != nil {
		return nil, err
	}
	return &connection{target: t, hosts: hosts, cluster: c, can: loadgen.CapabilitiesOf(c.System)}, nil
}

// closeAfterLoad closes the connection. A failure matters only after a workload or a load on an
// existing cluster, because it then leaves something behind.
func (c *connection) closeAfterLoad(load loadgen.Config, console *console) {
	if err := c.cluster.System.Close(); err != nil && (load.Workload != "" || load.Foreign) {
		console.note(err.Error())
	}
}

// dial connects a lane. It hides the events that a spare or a removed node is down, and that a new
// member is up, because neither is a failure or a recovery.
func (c *connection) dial(w loadgen.Wiring) (loadgen.Client, error) {
	pass := w.Event
	var hidden uint64 // a bit for each node whose Down event was hidden
	w.Event = func(e record.Event) {
		bit := uint64(1) << uint(e.Node)
		switch {
		case e.Kind == record.Down && !c.target.Roster.Has(e.Node):
			hidden |= bit
		case e.Kind == record.Up && hidden&bit != 0:
			hidden &^= bit
		default:
			pass(e)
		}
	}
	return c.cluster.System.Dial(w)
}

// selfTest has the product test its own client with the load's settings, if it can.
func (c *connection) selfTest(ctx context.Context, load loadgen.Config, withProbe bool) error {
	if c.can.Safety.SelfTest == nil {
		return nil
	}
	if withProbe {
		load.Conns += safety.ProbeConns
	}
	return c.can.Safety.SelfTest(ctx, load)
}

// reserve refuses a load that does not fit the cluster's storage, if the product can tell. It notes
// the product's estimate.
func (c *connection) reserve(ctx context.Context, load loadgen.Config, note func(string)) error {
	if c.can.Storage.Reserver == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, target.AdminTimeout)
	defer cancel()
	estimate, err := c.can.Storage.Reserver.Reserve(ctx, load)
	if estimate != "" {
		note(estimate)
	}
	return err
}

// described reports whether the client works from a description of an unmodified server, which it
// therefore has to test.
func (c *connection) described() bool {
	return c.can.Safety.SelfTest != nil && c.can.Safety.Inspector == nil
}

// keyless reports whether the writes ignore the keys of their operations.
func (c *connection) keyless() bool { return c.target.Product.Keyless || c.can.IgnoresKeys }

// canCheckHistory reports whether anything could contradict the load's history: the nodes' data, or a read.
func (c *connection) canCheckHistory(load loadgen.Config) bool {
	return c.can.Safety.Inspector != nil || load.Reads != 0 || len(safety.Levels(c.target.Product)) > 0
}

// serversAreLocal reports whether raftrig has started the nodes on this host, and can therefore
// read their processes.
func (c *connection) serversAreLocal(nodes []loadgen.NodeStatus) bool {
	return !c.target.IsExisting(nodes) && !c.target.OnFleet()
}
