package fleet

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/wire"
)

// headStart bounds the wait for the founding node, which on old data may itself wait for the others.
const headStart = 5 * time.Second

// hasFounder reports whether the other nodes join node 1. They may give up if it is not there yet.
func (f *Fleet) hasFounder(c wire.Command) bool {
	if c.Setup == nil || c.Setup.Port == 0 || len(f.Nodes) < 2 || f.Nodes[0].ID != 1 {
		return false
	}
	text := strings.Join(slices.Concat(c.Argv, c.Setup.Env), " ") + c.Setup.Template
	return strings.Contains(text, "{first:") || strings.Contains(text, "{rest:")
}

// awaitPort returns once a node listens on the port or has exited, or after headStart.
func (f *Fleet) awaitPort(ctx context.Context, n inventory.Node, port int) {
	for began := time.Now(); time.Since(began) < headStart; time.Sleep(50 * time.Millisecond) {
		r, err := f.do(ctx, n, wire.Request{Verb: "ports"})
		if err != nil || !r.Ports.Alive || slices.ContainsFunc(r.Ports.Own, func(a netip.AddrPort) bool { return int(a.Port()) == port }) {
			return
		}
	}
}
