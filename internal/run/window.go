package run

import (
	"context"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/cluster"
	"raftrig/loadgen"
	"raftrig/record"
)

// window is the nodes' status at both ends of the measured window.
type window struct {
	opens          time.Time
	opened, closed []loadgen.NodeStatus
	// known is closed when opened is set.
	known chan struct{}
	// late is how long after opens a node's status arrived, if the node had to be asked again.
	late map[int]time.Duration
}

// shortestWait is how long the hosts' counters wait for the status if the window opens without notice.
const shortestWait = 30 * time.Millisecond

// observeStatusAtOpening records who leads as the measured window opens, and who is absent. A slow
// node does not delay the later observers, whose readings must cover the window.
func (r *Run) observeStatusAtOpening(ctx context.Context) (observer, error) {
	w := &r.window
	w.known = make(chan struct{})
	return observer{
		windowDue: func(origin time.Time, warmup time.Duration) {
			r.mu.Lock()
			defer r.mu.Unlock()
			w.opens = origin.Add(warmup)
		},
		windowOpens: func() {
			go r.takeOpeningStatus(ctx)
			select {
			case <-w.known:
			case <-time.After(max(shortestWait, time.Until(w.opens)-loadgen.Notice/2)):
			}
		},
	}, nil
}

// takeOpeningStatus waits for a slow node until the window closes. One that stays silent for all of it took no part.
func (r *Run) takeOpeningStatus(ctx context.Context) {
	w := &r.window
	defer close(w.known)
	nodes, retried := r.askAtEdge(ctx, min(loadgen.Notice+r.knobs.Measure, cluster.ChangeTimeout))
	r.mu.Lock()
	defer r.mu.Unlock()
	w.opened, w.late = nodes, map[int]time.Duration{}
	for node, at := range retried {
		w.late[node] = max(0, at.Sub(w.opens))
	}
	leadership := nodes
	if len(retried) > 0 { // a late reply may already follow an election within the window
		leadership = r.nodes
	}
	r.base.Cluster.LeaderBefore, r.base.Cluster.TermBefore = cluster.Recorded(leadership)
	markAbsent(&r.base.Cluster, nodes, nil)
}

// observeStatusAtClosing does the same when the window has closed.
func (r *Run) observeStatusAtClosing(ctx context.Context) (observer, error) {
	return observer{windowCloses: func() {
		<-r.window.known
		nodes, _ := r.askAtEdge(ctx, cluster.ChangeTimeout)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.window.closed = nodes
		r.base.Cluster.LeaderAfter, r.base.Cluster.TermAfter = cluster.Recorded(nodes)
		markAbsent(&r.base.Cluster, nodes, loadgen.Leading(r.window.opened))
	}}, nil
}

// askAtEdge waits for the nodes that have taken part so far, unless the script makes nodes silent.
func (r *Run) askAtEdge(ctx context.Context, patience time.Duration) ([]loadgen.NodeStatus, map[int]time.Time) {
	return r.cluster.AskPatiently(ctx, patience, func(node int) bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		n := r.base.Cluster.Node(node)
		return n != nil && n.Err == "" && n.Absent == "" && (r.script == nil || r.script.injector == nil)
	})
}

// coveredBy returns the seconds of a run's window that follow a node's opening status.
func (w *window) coveredBy(node int, run *record.Run) float64 {
	return max(0, run.MeasuredS-w.late[node].Seconds())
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
