package cluster

import (
	"cmp"
	"context"
	"maps"

	"raftrig/internal/started"
	"raftrig/loadgen"
)

type request = func(context.Context) []loadgen.NodeStatus

// withDeclared completes a request's answers. A node that raftrig has started is not Foreign,
// and what it does not report is as declared at its start.
func withDeclared(ask request) request {
	return func(ctx context.Context) []loadgen.NodeStatus {
		nodes := ask(ctx)
		for i := range nodes {
			n := &nodes[i]
			d, own := started.Find(n.Node, n.Addr)
			if !own {
				continue
			}
			if n.Foreign = false; n.Err != nil {
				continue
			}
			n.Durable = cmp.Or(n.Durable, d.Durable)
			if len(n.Settings) == 0 || len(n.Settings) == 1 && n.Settings["protocol"] != "" { // which is the client's
				n.Settings = withDefaults(n.Settings, d.Command)
			}
			n.Settings = withDefaults(n.Settings, d.Settings)
			if d.Program != "" {
				n.Build = withDefaults(n.Build, map[string]string{"program": d.Program})
			}
		}
		inferLeader(nodes)
		return nodes
	}
}

// inferLeader completes a status that only says which node leads. If even the leader names no
// leader, the nodes of its term are taken to follow it.
func inferLeader(nodes []loadgen.NodeStatus) {
	leader := loadgen.Leading(nodes)
	if leader == nil || leader.Leader != 0 {
		return
	}
	for i := range nodes {
		switch n := &nodes[i]; {
		case n.Err != nil || n.Leader != 0:
		case n.Leads:
			n.Leader = n.Node
		case n.Term == leader.Term:
			n.Leader = leader.Node
		}
	}
}

// withDefaults does not change reported, which a client may share between its answers.
func withDefaults(reported, defaults map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, reported)
	for name, value := range defaults {
		all[name] = cmp.Or(all[name], value)
	}
	return all
}
