package run

import (
	"context"
	"fmt"
	"slices"

	"raftrig/internal/cluster"
	"raftrig/loadgen"
	"raftrig/record"
)

// observeStatusAtOpening records who leads as the measured window opens, and who is absent.
func (r *Run) observeStatusAtOpening(context.Context) (observer, error) {
	return observer{windowOpens: func() {
		nodes := r.cluster.Ask(context.Background()) // an interrupted run has a window too
		r.mu.Lock()
		defer r.mu.Unlock()
		r.window.opened = nodes
		r.base.Cluster.LeaderBefore, r.base.Cluster.TermBefore = cluster.Recorded(nodes)
		markAbsent(&r.base.Cluster, nodes, nil)
	}}, nil
}

// observeStatusAtClosing does the same when the window has closed.
func (r *Run) observeStatusAtClosing(context.Context) (observer, error) {
	return observer{windowCloses: func() {
		nodes := r.cluster.Ask(context.Background())
		r.mu.Lock()
		defer r.mu.Unlock()
		r.window.closed = nodes
		r.base.Cluster.LeaderAfter, r.base.Cluster.TermAfter = cluster.Recorded(nodes)
		markAbsent(&r.base.Cluster, nodes, loadgen.Leading(r.window.opened))
	}}, nil
}

// markAbsent marks the nodes that answered before the run but take no part in it. Such a node does
// not answer now, or has applied less than half of the window's entries. opened is the leader's
// status when the window opened, and nil while it is still opening.
func markAbsent(c *record.Cluster, nodes []loadgen.NodeStatus, opened *loadgen.NodeStatus) {
	const inTransit = 10            // entries that a follower may not have received yet, however few there are
	c.Nodes = slices.Clone(c.Nodes) // partial records share the old ones
	highest := cluster.HighestIndex(nodes)
	for _, n := range nodes {
		switch was := c.Node(n.Node); {
		case was == nil || was.Err != "" || was.Absent != "":
		case n.Err != nil:
			was.Absent = n.Err.Error()
		case opened != nil && !n.Foreign && (n.Applied < opened.Applied || 2*(n.Applied+inTransit) < opened.Applied+highest):
			was.Absent = fmt.Sprintf("node %d had applied the log up to %d when the window closed, and the leader up to %d, or %d when it opened",
				n.Node, n.Applied, highest, opened.Applied)
		}
	}
}
