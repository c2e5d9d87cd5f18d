package run

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"raftrig/internal/cluster"
	"raftrig/loadgen"
	"raftrig/record"
)

// windowStatus is the nodes' status at both ends of the measured window.
type windowStatus struct {
	opened, closed []loadgen.NodeStatus
	// late is how long after the window's start a node's status arrived, if the node had to be asked again.
	late map[int]time.Duration
}

// coveredBy returns the seconds of a run's window that follow a node's opening status.
func (w windowStatus) coveredBy(node int, run *record.Run) float64 {
	return max(0, run.MeasuredS-w.late[node].Seconds())
}

// window asks the nodes for their status at both ends of the measured window, and keeps the record's
// description of the cluster current: who leads, and who is absent.
type window struct {
	cluster *cluster.Cluster
	initial []loadgen.NodeStatus // the status before the load
	length  time.Duration
	// faultsInjected says that nodes may be silent on purpose, so that waiting for them is futile.
	faultsInjected bool
	// openedKnown is closed when status.opened is set.
	openedKnown chan struct{}

	// mu guards the rest during the load, when checkpoints read it.
	mu       sync.Mutex
	opensAt  time.Time
	status   windowStatus
	recorded record.Cluster
}

// newWindow starts from the nodes' status before the load, and the description made from it.
func newWindow(c *cluster.Cluster, initial []loadgen.NodeStatus, recorded record.Cluster, length time.Duration, faultsInjected bool) *window {
	return &window{cluster: c, initial: initial, recorded: recorded, length: length, faultsInjected: faultsInjected, openedKnown: make(chan struct{})}
}

// shortestWait is how long the hosts' counters wait for the status if the window opens without notice.
const shortestWait = 30 * time.Millisecond

// openingObserver takes the status as the window opens. A slow node does not delay the later
// observers, whose readings must cover the window.
func (w *window) openingObserver(ctx context.Context) observer {
	return observer{
		windowDue: func(origin time.Time, warmup time.Duration) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.opensAt = origin.Add(warmup)
		},
		windowOpens: func() {
			go w.takeOpeningStatus(ctx)
			select {
			case <-w.openedKnown:
			case <-time.After(max(shortestWait, time.Until(w.opensAt)-loadgen.Notice/2)):
			}
		},
		// This replaces the description of the cluster from before the load.
		annotate: func(run *record.Run) {
			w.mu.Lock()
			defer w.mu.Unlock()
			run.Cluster = w.recorded
		},
	}
}

// takeOpeningStatus waits for a slow node until the window closes. One that stays silent for all of it took no part.
func (w *window) takeOpeningStatus(ctx context.Context) {
	defer close(w.openedKnown)
	nodes, retried := w.ask(ctx, min(loadgen.Notice+w.length, cluster.ChangeTimeout))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status.opened, w.status.late = nodes, map[int]time.Duration{}
	for node, at := range retried {
		w.status.late[node] = max(0, at.Sub(w.opensAt))
	}
	beforeWindow := nodes
	if len(retried) > 0 { // a late reply may already follow an election within the window
		beforeWindow = w.initial
	}
	w.recorded.LeaderBefore, w.recorded.TermBefore = cluster.Recorded(beforeWindow)
	markAbsent(&w.recorded, nodes, nil)
}

// closingObserver takes the status when the window has closed.
func (w *window) closingObserver(ctx context.Context) observer {
	return observer{windowCloses: func() {
		<-w.openedKnown
		nodes, _ := w.ask(ctx, cluster.ChangeTimeout)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.status.closed = nodes
		w.recorded.LeaderAfter, w.recorded.TermAfter = cluster.Recorded(nodes)
		markAbsent(&w.recorded, nodes, loadgen.Leading(w.status.opened))
	}}
}

// ask requests the status, and asks the nodes that have taken part so far again until patience runs
// out. It also returns when each such repeated request was answered.
func (w *window) ask(ctx context.Context, patience time.Duration) ([]loadgen.NodeStatus, map[int]time.Time) {
	return w.cluster.AskPatiently(ctx, patience, func(node int) bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		n := w.recorded.Node(node)
		return n != nil && n.Err == "" && n.Absent == "" && !w.faultsInjected
	})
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
