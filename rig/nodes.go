package rig

import (
	"context"
	"net"
	"slices"

	"raftrig/internal/fleet"
	"raftrig/internal/host/wire"
)

// processes returns the state of the nodes whose hosts answer, or false if the hosts could not be asked.
func (h hosts) processes(ctx context.Context) (nodes []wire.Status, ok bool) {
	nodes, err := h.silent().Status(ctx)
	return nodes, ctx.Err() == nil && (err == nil || fleet.NodeErrors(err) != nil)
}

// liveNodes returns the nodes that have a process. The client alone would overlook one that is
// paused, or that was started with another front end or port.
func (h hosts) liveNodes(ctx context.Context) []wire.Status {
	nodes, _ := h.processes(ctx) // a new host cannot answer, and runs nothing
	return slices.DeleteFunc(nodes, func(n wire.Status) bool { return n.Node <= 0 || !n.Alive() })
}

// started reports whether a node was started and not stopped, or is one of an existing cluster.
func started(n wire.Status) bool {
	_, _, noPort := net.SplitHostPort(n.Host)
	return n.State != wire.Down || noPort == nil
}
