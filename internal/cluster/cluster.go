// Package cluster asks the nodes of a running cluster for their status: once, until a condition
// holds, or periodically throughout a run. It also defines the conditions under which a cluster
// counts as settled; see settled.go. All status requests of a run go through this package.
package cluster

import (
	"context"
	"fmt"
	"time"

	"raftrig/internal/system/wait"
	"raftrig/loadgen"
)

const (
	// AskTimeout bounds one status request to all nodes.
	AskTimeout = 2 * time.Second
	// RetryEvery is the longest pause between two requests while a condition is awaited.
	RetryEvery = 50 * time.Millisecond
	// firstRetry is the shortest.
	firstRetry = 5 * time.Millisecond
	// ChangeTimeout bounds an election, a leadership transfer or a similar change, and the wait
	// until the nodes report it.
	ChangeTimeout = 10 * time.Second
)

// Cluster is a System with the hosts that are its members.
type Cluster struct {
	System loadgen.System
	// Members returns the current members. If it is nil or returns nil, all hosts are members.
	Members func() []int
	// OnStatus, if set, is given each answer and the time at which its request began.
	OnStatus func(began time.Time, nodes []loadgen.NodeStatus)
}

// Status asks the members once, and waits for as long as ctx allows.
func (c *Cluster) Status(ctx context.Context) []loadgen.NodeStatus {
	began := time.Now()
	nodes := withDeclared(c.System.Status)(ctx)
	if c.Members != nil { // after the request, during which a member may have left
		nodes = loadgen.Among(nodes, c.Members())
	}
	if c.OnStatus != nil {
		c.OnStatus(began, nodes)
	}
	return nodes
}

// Ask is Status within AskTimeout.
func (c *Cluster) Ask(ctx context.Context) []loadgen.NodeStatus {
	ctx, cancel := context.WithTimeout(ctx, AskTimeout)
	defer cancel()
	return c.Status(ctx)
}

// Await asks until the condition holds, the limit has passed or ctx ends. It returns the last
// answer, and whether the condition holds for it.
func (c *Cluster) Await(ctx context.Context, limit time.Duration, condition func([]loadgen.NodeStatus) bool) ([]loadgen.NodeStatus, bool) {
	began := time.Now()
	for {
		nodes := c.Ask(ctx)
		if condition(nodes) {
			return nodes, true
		}
		if ctx.Err() != nil || time.Since(began) > limit {
			return nodes, false
		}
		wait.Sleep(ctx, RetryAfter(began))
	}
}

// RetryAfter returns the pause before the next request of a wait. It adds at most a quarter to
// all but the shortest waits.
func RetryAfter(began time.Time) time.Duration {
	return min(max(time.Since(began)/4, firstRetry), RetryEvery)
}

// Transfer makes a node the leader, waits until every node that answers follows it, and returns
// its status.
func (c *Cluster) Transfer(ctx context.Context, node int) (*loadgen.NodeStatus, error) {
	bounded, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	if err := c.System.TransferLeader(bounded, node); err != nil {
		return nil, err
	}
	nodes, ok := c.Await(ctx, ChangeTimeout, func(nodes []loadgen.NodeStatus) bool {
		return LeaderAgreed(nodes) && loadgen.Leading(nodes).Node == node
	})
	if !ok {
		return nil, fmt.Errorf("node %d does not lead %v after the transfer: see the servers' logs", node, ChangeTimeout)
	}
	return loadgen.Leading(nodes), nil
}

// FirstError returns the error of the first node that did not answer, or nil.
func FirstError(nodes []loadgen.NodeStatus) error {
	for _, n := range nodes {
		if n.Err != nil {
			return n.Err
		}
	}
	return nil
}

// AllAnswer reports whether every node has answered.
func AllAnswer(nodes []loadgen.NodeStatus) bool { return FirstError(nodes) == nil }

// HasLeader reports whether some node says that it leads.
func HasLeader(nodes []loadgen.NodeStatus) bool { return loadgen.Leading(nodes) != nil }

// Leader returns the leader's number and term, or zeros if no node leads.
func Leader(nodes []loadgen.NodeStatus) (node int, term uint64) {
	if l := loadgen.Leading(nodes); l != nil {
		return l.Node, l.Term
	}
	return 0, 0
}

// Numbers returns the nodes' numbers.
func Numbers(nodes []loadgen.NodeStatus) (numbers []int) {
	for _, n := range nodes {
		numbers = append(numbers, n.Node)
	}
	return numbers
}
