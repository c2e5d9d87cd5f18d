package cluster

import (
	"context"
	"slices"
	"time"

	"raftrig/loadgen"
)

// slowRequest separates a request that timed out from one that a dead node refused.
const slowRequest = AskTimeout / 4

// AskPatiently is Ask for a status that decides a verdict. Under load, a healthy node's reply can queue
// for longer than AskTimeout. The nodes are therefore asked again while an expected one has timed out,
// until patience has passed or ctx ends. The first request is made even if ctx has ended.
//
// It returns each node's first reply, and the arrival times of those that needed a further request.
func (c *Cluster) AskPatiently(ctx context.Context, patience time.Duration, expected func(node int) bool) (nodes []loadgen.NodeStatus, retried map[int]time.Time) {
	began := time.Now()
	nodes, retried = c.Ask(context.WithoutCancel(ctx)), map[int]time.Time{}
	ctx, cancel := context.WithDeadline(ctx, began.Add(patience))
	defer cancel()
	awaited := func(n loadgen.NodeStatus) bool { return n.Err != nil && expected(n.Node) }
	for time.Since(began) >= slowRequest && ctx.Err() == nil && slices.ContainsFunc(nodes, awaited) {
		began, nodes = time.Now(), slices.Clone(nodes)
		for _, again := range c.Status(ctx) {
			i := slices.IndexFunc(nodes, func(n loadgen.NodeStatus) bool { return n.Node == again.Node })
			if i >= 0 && awaited(nodes[i]) && again.Err == nil {
				nodes[i], retried[again.Node] = again, time.Now()
			}
		}
	}
	return nodes, retried
}
