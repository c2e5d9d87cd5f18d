package dragonboat

import (
	"slices"
	"sync"

	"raftrig/gateway"
	"raftrig/gateway/serve"
)

// startGroups runs several Raft groups on one NodeHost.
func startGroups(o serve.Options, groups []serve.Options, s settings) (serve.Groups, error) {
	p, err := startHost(o, groups, s)
	if err != nil {
		return serve.Groups{}, err
	}
	all := serve.Groups{Close: p.close, DiskLog: "pebble"}
	for _, n := range p.nodes {
		all.Replicas = append(all.Replicas, &groupNode{node: n})
	}
	return all, nil
}

// groupNode is a node whose Propose never waits, because it would delay the other groups.
type groupNode struct {
	*node

	mu sync.Mutex
	// spilled have found the library's queue full. The gateway bounds them, like all proposals without an end.
	spilled []spill
}

type spill struct {
	batch []gateway.Proposal
	sink  gateway.Sink
}

// Propose implements gateway.Replica.
func (g *groupNode) Propose(batch []gateway.Proposal, sink gateway.Sink) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.spilled == nil {
		if batch = g.propose(batch, sink); len(batch) == 0 {
			return
		}
		go g.proposeSpilled()
	}
	g.spilled = append(g.spilled, spill{slices.Clone(batch), sink})
}

func (g *groupNode) proposeSpilled() {
	for {
		g.mu.Lock()
		taken := g.spilled
		if g.spilled = taken[len(taken):]; len(taken) == 0 {
			g.spilled = nil
		}
		g.mu.Unlock()
		if len(taken) == 0 {
			return
		}
		for _, s := range taken {
			g.node.Propose(s.batch, s.sink)
		}
	}
}

// Close implements gateway.Replica. The NodeHost is closed after all groups.
func (g *groupNode) Close() error {
	g.stopProposing()
	return nil
}
