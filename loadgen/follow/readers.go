package follow

import (
	"fmt"

	"raftrig/internal/text/about"
	"raftrig/loadgen"
)

// setReaders takes the nodes that serve reads from the Wiring.
func (c *Client) setReaders() error {
	if c.w.ReadFrom == loadgen.FromLeader {
		return nil
	}
	if !c.options.FollowerReads || c.options.OneRequest {
		return about.Option("READ_FROM", loadgen.Usagef("READ_FROM=%v: this client reads only from the leader: omit READ_FROM, or run a library with FRONTEND=common", c.w.ReadFrom))
	}
	for _, id := range c.w.Readers.Nodes() {
		if id < 1 || id > len(c.nodes) {
			return fmt.Errorf("reads from node %d: the cluster has nodes 1 to %d", id, len(c.nodes))
		}
		c.nodes[id-1].reads = true
		c.readers = append(c.readers, c.nodes[id-1])
	}
	if c.w.ReadFrom == loadgen.FromAll && c.readers != nil {
		c.turn = c.w.Lane % len(c.readers)
	}
	return nil
}

// readersHeard reports whether each reader has answered or is known to be down. Until then,
// the reads of a distant one would go to others.
func (c *Client) readersHeard() bool {
	for _, n := range c.readers {
		if n.up == 0 && !n.told {
			return false
		}
	}
	return true
}

// reader returns the node for the next read, and the turn that follows it.
func (c *Client) reader() (n *node, turn int) {
	for i := range c.readers {
		at := (c.turn + i) % len(c.readers)
		n := c.readers[at]
		if !n.knows || n.leaving || c.at < max(n.barred, n.shunned) || n.silent(loadgen.Read, c.at, Grace) {
			continue
		}
		if c.w.ReadFrom == loadgen.FromAll {
			turn = at + 1
		}
		return n, turn
	}
	return c.target, c.turn
}

// ReadsWithoutLeader implements loadgen.LeaderlessReader. A follower asks the leader for any read but a local one.
func (c *Client) ReadsWithoutLeader() bool {
	n, _ := c.reader()
	return c.w.Consistency == loadgen.Local && c.opened && !c.closed && n != nil && n.reads
}

// stranded is how many requests n holds that only a leader would answer.
func (n *node) stranded() int {
	if n.reads && !n.leaving {
		return n.pending[loadgen.Write]
	}
	return n.held
}

// watchReaders disconnects followers that have stopped answering reads: after Patience, or
// after Grace if the slots are needed. A follower's read may take several long round trips, so
// StallTime would be too short.
func (c *Client) watchReaders(needed bool) {
	limit := int64(Patience)
	if needed {
		limit = Grace
	}
	for _, n := range c.readers {
		if n != c.target && n.silent(loadgen.Read, c.at, limit) {
			c.cut(n, fmt.Sprintf("it left %d reads unanswered for %d s", n.pending[loadgen.Read], limit/1e9))
		}
	}
}
