package follow

import (
	"fmt"

	"raftrig/loadgen"
)

// stalled reports whether n has left its writes, or its reads, unanswered for
// StallTime. The kinds are timed separately because a deposed leader may still serve
// local reads.
func (n *node) stalled(now int64) bool {
	return n.silent(loadgen.Write, now, StallTime) || n.silent(loadgen.Read, now, StallTime)
}

// silent reports whether n has left its requests of a kind unanswered for so long.
func (n *node) silent(kind loadgen.Kind, now, limit int64) bool {
	return n.pending[kind] > 0 && now-n.progressAt[kind] >= limit
}

// watch keeps the client from adding to a failover. It polls the nodes while the leader
// is stalled, and reclaims slots from stalled former leaders when the new one needs them.
func (c *Client) watch() {
	c.watchAt = c.at + AskEvery
	if c.groups != nil {
		c.watchGroups()
	}
	if c.target == nil {
		return // tick polls
	}
	if c.target.stalled(c.at) {
		c.askAll()
	} else {
		c.silent = 0
	}
	needed := 2*(c.held-c.target.held) > len(c.slots)
	if c.watchReaders(needed); !needed {
		return
	}
	for _, n := range c.nodes {
		if n != c.target && (n.silent(loadgen.Write, c.at, StallTime) || !n.reads && n.stalled(c.at)) {
			c.cut(n, fmt.Sprintf("its %d unanswered requests held slots that the new leader needs", n.held))
		}
	}
}

// retryDelay is how long to wait before reconnecting to n. Without a working leader the
// backoff stays short, because n may be the next one.
func (c *Client) retryDelay(n *node) int64 {
	if c.found > 0 && (c.target == nil || c.target.stalled(c.at)) {
		return min(n.backoff, failoverBackoff)
	}
	return n.backoff
}
