package run

import (
	"context"

	"raftrig/internal/cluster"
	"raftrig/internal/results/signals"
	"raftrig/internal/run/observe"
	"raftrig/loadgen"
)

// signalSources selects the sources of the signals from which a diagnosis is made.
type signalSources struct {
	conn      *connection
	nodes     []loadgen.NodeStatus // the members' status before the observation
	hosts     nodeHosts
	emulation *emulation
	polls     *polls // nil if nothing else polls the nodes
}

// list returns what can be observed of the cluster, in order of preference. stalls may be nil.
func (s signalSources) list(stalls *observe.Stalls) []signals.Source {
	t, has := s.conn.target, s.conn.can.Observation
	observed := observe.Cluster{Hosts: s.conn.hosts, Nodes: s.nodes}
	var all []signals.Source
	switch {
	case t.IsExisting(s.nodes):
		all = append(all, observe.Client(observed))
		if has.Ping != nil {
			all = append(all, observe.Replies(has.Ping, cluster.Numbers(s.nodes)))
		}
	case t.OnFleet():
		all = append(all, observe.Client(observed))
		if s.hosts.remote() {
			all = append(all, observe.Fleet(t.Product.Name, observed, s.hosts.fleet))
		}
	default:
		all = append(s.emulation.sources(), observe.Local(t.Product.Name, observed, stalls))
	}
	if has.Observe != nil {
		all = append(all, observe.Members(s.productSource(), t.Roster.Has))
	}
	if !has.ObservesStatus && !cluster.Grouped(s.nodes) { // several groups have no common leader or index
		all = append(all, observe.Members(s.statusSource(), t.Roster.Has))
	}
	return all
}

// statusSource reports the nodes' Raft state. In a run with polls, it shares their requests.
func (s signalSources) statusSource() signals.Source {
	if s.polls == nil {
		return observe.Status(s.conn.cluster.System)
	}
	return observe.SharedStatus(s.conn.cluster.System, s.polls.poller.PollForSource)
}

// productSource reports the servers' own metrics. Its readings replace the polls, if those would
// report nothing more.
func (s signalSources) productSource() signals.Source {
	has := s.conn.can.Observation
	if s.polls == nil || s.polls.long || has.Poller == nil || !has.ObservesStatus {
		return observe.Func(has.Observe)
	}
	return observe.Func(func(ctx context.Context) ([]signals.Sample, []string) {
		deliver := s.polls.poller.Substitute(ctx)
		samples, missing := has.Observe(ctx)
		if deliver != nil {
			deliver(observe.AsPoll(samples))
		}
		return samples, missing
	})
}
