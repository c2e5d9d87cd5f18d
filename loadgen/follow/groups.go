package follow

import (
	"fmt"

	"raftrig/internal/text/about"
	"raftrig/loadgen"
)

// groups routes the requests of a cluster with several Raft groups. There is no Client.target
// then, and Client.lines has a line per node, so that a full connection delays no other.
type groups struct {
	claims     [][]claim // by node and group
	leaders    []*node   // by group; nil while nobody is known to lead
	leaderless int
	// parked requests were certainly not applied, and wait for their group's leader.
	parked, spare []uint32
	parkedAt      []int64 // by id
	changed       bool    // a waiting request may have another way to go
}

// claim is who leads a group according to one node.
type claim struct {
	leader int
	term   uint64
}

// Hosts says that the node hosts several Raft groups, which hold the keys as [loadgen.GroupOf]
// says. It begins a connection, before LeadsGroup for each group and then Leads(0, 0).
func (l *Link) Hosts(count int) error {
	c := l.client
	switch {
	case c.pinned != nil:
		return nil
	case count < 2 || count > loadgen.MaxGroups:
		return fmt.Errorf("it reports %d groups: expected 2 to %d", count, loadgen.MaxGroups)
	case c.conns > 1 || c.options.OneRequest:
		err := about.Option("CONNS", loadgen.Usagef("CONNS: with RAFT_GROUPS, each lane has one connection per node: omit CONNS, or raise LANES"))
		c.w.Fail(err)
		return err
	case c.groups == nil:
		c.groups = &groups{claims: make([][]claim, len(c.nodes)), leaders: make([]*node, count), leaderless: count, parkedAt: make([]int64, len(c.slots))}
		c.lines = newLines(len(c.nodes))
	case count != len(c.groups.leaders):
		return fmt.Errorf("it reports %d groups, and another node %d: start all nodes with the same RAFT_GROUPS", count, len(c.groups.leaders))
	}
	c.groups.claims[l.Node-1] = make([]claim, count)
	return nil
}

// LeadsGroup is Leads for one of the groups. The protocol must have terms.
func (l *Link) LeadsGroup(group, leader int, term uint64) error {
	c := l.client
	switch {
	case c.pinned != nil:
		return nil
	case c.groups == nil || group < 0 || group >= len(c.groups.claims[l.Node-1]):
		return fmt.Errorf("it reports the leader of group %d, which it does not host", group)
	case leader < 0 || leader > len(c.nodes):
		return fmt.Errorf("it reports that node %d leads, of %d nodes: list all hosts of the cluster", leader, len(c.nodes))
	}
	c.groups.claims[l.Node-1][group] = claim{leader, term}
	c.electGroup(group)
	return nil
}

// ClaimsGroupOf reports whether the node says that it leads the group of request id.
func (l *Link) ClaimsGroupOf(id uint32) bool {
	c := l.client
	return c.groups != nil && c.claim(l.node, c.groups.of(c.slots[id].op.Key)).leader == l.Node
}

// LeaderFor implements loadgen.GroupRouter.
func (c *Client) LeaderFor(key uint64) int {
	leader := c.target
	if c.groups != nil {
		leader = c.groups.leaders[c.groups.of(key)]
	}
	if leader == nil {
		return 0
	}
	return leader.id
}

func (g *groups) of(key uint64) int { return loadgen.GroupOf(key, len(g.leaders)) }

// claim is empty for a node that cannot be reached.
func (c *Client) claim(n *node, group int) claim {
	if claims := c.groups.claims[n.id-1]; n.knows && claims != nil {
		return claims[group]
	}
	return claim{}
}

// electGroup is elect for one group: the highest term counts, and its leader has to agree.
func (c *Client) electGroup(group int) {
	var highest uint64
	var leader *node
	for _, n := range c.nodes {
		if says := c.claim(n, group); says.leader != 0 {
			highest = max(highest, says.term)
		}
	}
	for _, n := range c.nodes {
		if c.claim(n, group) == (claim{n.id, highest}) && !n.leaving {
			leader = n
		}
	}
	g := c.groups
	old := g.leaders[group]
	if leader == old {
		return
	}
	if old != nil {
		old.deposedAt = c.at
		g.leaderless++
	}
	if leader != nil {
		g.leaderless--
		c.found++
	}
	g.leaders[group], g.changed = leader, true
	c.opened = c.opened || g.leaderless == 0
}

// route sends a request to its group's leader, or has it wait.
func (c *Client) route(id uint32) {
	g := c.groups
	n := g.leaders[g.of(c.slots[id].op.Key)]
	switch {
	case n == nil:
		c.park(id)
	case c.slots[id].tries > 0 || c.lines[n.id-1].first != none || !c.send(n.teller, id):
		c.enqueue(&c.lines[n.id-1], id)
		c.stir(n.teller)
	}
}

// park has a request wait for Grace at most, until its group has a leader.
func (c *Client) park(id uint32) {
	g := c.groups
	if c.slots[id].place != waiting {
		g.parkedAt[id] = c.at
	}
	c.slots[id].place = waiting
	g.parked = append(g.parked, id)
	c.inLine++
	c.wake(g.parkedAt[id] + Grace)
}

// reroute gives each waiting request to its group's current leader, and fails those that have had
// none for Grace.
func (c *Client) reroute() {
	g := c.groups
	all := g.parked
	for i, line := range c.lines {
		for id := line.first; id != none; id = c.slots[id].next {
			all, g.parkedAt[id] = append(all, id), c.at
		}
		c.lines[i].first = none
	}
	g.parked, g.spare, g.changed, c.inLine = g.spare[:0], all, false, 0
	for _, id := range all {
		if c.LeaderFor(c.slots[id].op.Key) != 0 || c.at < g.parkedAt[id]+Grace {
			c.route(id)
			continue
		}
		c.w.Explain("no leader of its group was known")
		c.complete(id, loadgen.Completion{Outcome: loadgen.Failed, At: c.at})
	}
}

// watchGroups disconnects a node that has answered nothing since it lost a group. One that answers
// keeps its connection, which also carries the other groups.
func (c *Client) watchGroups() {
	for _, n := range c.nodes {
		silent := n.silent(loadgen.Write, c.at, Grace) || n.silent(loadgen.Read, c.at, Grace)
		if silent && n.deposedAt > n.answeredAt && c.at >= n.deposedAt+StallTime {
			c.cut(n, fmt.Sprintf("it left %d requests unanswered for 1 s, and another node leads one of its groups", n.held))
		}
	}
}
