package rig

import (
	"context"

	"raftrig/internal/fleet/control"
	"raftrig/rig/internal/describe"
)

// sidecar controls the process that some products keep on the client's host while the nodes run.
// For other products its methods do nothing.
type sidecar struct {
	desc  describe.Sidecar
	hosts hosts
}

// newSidecar takes the hosts of the sidecar's product.
func newSidecar(desc describe.Sidecar, h hosts) sidecar {
	return sidecar{desc: desc, hosts: h.of(desc.Name).only(control.Clients)}
}

func (c sidecar) start(ctx context.Context, s Streams) error {
	if c.desc.Name == "" {
		return nil
	}
	return c.hosts.start(ctx, s.quiet(), nil, func(r *control.StartRequest) { r.Command, r.Ready = c.desc.Command, c.desc.Ready })
}

func (c sidecar) stop(ctx context.Context, s Streams) error {
	if c.desc.Name == "" {
		return nil
	}
	return c.hosts.stop(ctx, s.quiet(), control.StopRequest{})
}

func (c sidecar) logs(ctx context.Context, s Streams, lines int) error {
	if c.desc.Name == "" {
		return nil
	}
	s.printf("%s:\n", c.desc.Name)
	return c.hosts.logs(ctx, s, lines)
}

func (c sidecar) removeLeftovers(ctx context.Context, s Streams) error {
	if c.desc.Name == "" || c.desc.Leftovers == nil {
		return nil
	}
	return c.hosts.exec(ctx, s, append([]string{"rm", "-rf"}, c.desc.Leftovers...)...)
}
