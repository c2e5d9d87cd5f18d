package target

import (
	"cmp"
	"encoding/json"
	"os"
	"slices"
	"strings"

	"raftrig/internal/cluster"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/record"
)

// Reported returns what the nodes report about the cluster, as a record has it.
func (t *Target) Reported(nodes []loadgen.NodeStatus) record.Cluster {
	c := record.Cluster{Topology: t.topology, Emulated: t.topology == "netns", Foreign: loadgen.Foreign(nodes) != nil}
	if !c.Foreign {
		_ = json.Unmarshal([]byte(os.Getenv("RAFTRIG_SERVER_OPTIONS")), &c.Options) // unknown unless fleet sets it
	}
	var durable []string
	for _, n := range nodes {
		if n.Durable != "" {
			durable = append(durable, n.Durable)
		}
		node := record.Node{ID: n.Node, Addr: n.Addr, Version: n.Version, Settings: secret.Settings(n.Settings), Build: n.Build}
		if n.Err != nil {
			node.Err = secret.Quoted(n.Err.Error())
		}
		c.Nodes = append(c.Nodes, node)
	}
	slices.Sort(durable)
	c.Durable = strings.Join(slices.Compact(durable), " and ")
	if l := loadgen.Leading(nodes); l != nil {
		c.LeaderBefore, c.TermBefore = cluster.Recorded(nodes)
		c.LeaderAfter, c.TermAfter = c.LeaderBefore, c.TermBefore
		c.Log = l.Log
		if l.Version != "" {
			c.Versions = map[string]string{t.Product.Name: l.Version}
		}
	}
	return c
}

// Describe is Reported with what the fleet knows. hosts is the number of Hosts.
func (t *Target) Describe(nodes []loadgen.NodeStatus, hosts int) (c record.Cluster, err error) {
	c = t.Reported(nodes)
	if c.Existing() {
		c.ID = cluster.ID(nodes)
	}
	if err := t.DescribeNodes(c.Nodes, hosts); err != nil || t.rtt == "" {
		return c, err
	}
	c.RTT = new(record.RTT)
	if err := json.Unmarshal([]byte(t.rtt), c.RTT); err != nil {
		return c, loadgen.Usagef("-rtt %q: not what raftrig node-rtt FORMAT=json prints: %v", t.rtt, err)
	}
	return c, nil
}

// Zones returns the fleet's zone of each host, or nil if none is known.
func (t *Target) Zones() []string {
	if t.zones == "" {
		return nil
	}
	return strings.Split(t.zones, ",")
}

// DescribeNodes adds each node's role, zone and host.
func (t *Target) DescribeNodes(nodes []record.Node, hosts int) error {
	for i, n := range nodes {
		nodes[i].NonVoter = slices.Contains(t.Roster.NonVoters(), n.ID)
	}
	if zones := t.Zones(); zones != nil {
		if len(zones) != hosts {
			return loadgen.Usagef("-zones %q: expected one zone per node, separated by commas", t.zones)
		}
		for i, n := range nodes {
			nodes[i].Zone = zones[n.ID-1]
		}
	}
	if t.machines != "" {
		var machines []*record.Environment
		if err := json.Unmarshal([]byte(t.machines), &machines); err != nil || len(machines) != hosts {
			return loadgen.Usagef("-machines: expected an array with the output of fleet host for each node")
		}
		for i, n := range nodes {
			nodes[i].Host = cmp.Or(machines[n.ID-1], new(record.Environment))
		}
	}
	return nil
}
