package cluster

import (
	"cmp"
	"context"
	"maps"

	"raftrig/internal/host/started"
	"raftrig/loadgen"
)

type request = func(context.Context) []loadgen.NodeStatus

// withDeclared completes a request's answers. A node that raftrig has started is not Foreign,
// and what it does not report is as declared at its start.
func withDeclared(ask request) request {
	return func(ctx context.Context) []loadgen.NodeStatus {
		nodes := ask(ctx)
		sumGroups(nodes)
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
		return nodes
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
