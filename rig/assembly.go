package rig

import (
	"context"

	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
)

// shared is the state of the Products that With derives from each other.
type shared struct {
	describer describer
	builder   builder
	// pushed has the copies to hosts that need no repetition until the next build.
	pushed memo[struct{}]
	// knobNames has the knobs of each client program.
	knobNames memo[[]string]
}

func newShared(product identity) *shared {
	s := &shared{describer: describer{product: product}}
	s.builder.rebuilt = func() {
		s.describer.forget()
		s.pushed.forget()
	}
	return s
}

// assembly creates the parts that carry out a command, and gives each what it needs. It does no
// work itself, and no part refers to it.
type assembly struct {
	product   *Product
	described *described
}

// assemble describes the product for a command, or for none in particular if that is "".
func (p *Product) assemble(ctx context.Context, command string) (assembly, error) {
	d, err := p.describe(ctx)
	if err != nil {
		return assembly{}, err
	}
	return assembly{p, d.forCommand(command)}, nil
}

// of returns the parts for the same product with other options.
func (a assembly) of(d *described) assembly {
	product := *a.product
	product.line = d.line
	return assembly{&product, d}
}

func (a assembly) build(ctx context.Context, s Streams, target string) error {
	return a.product.shared.builder.build(ctx, s, a.described, target)
}

// runTarget leaves a command to the Makefile.
func (a assembly) runTarget(ctx context.Context, s Streams, target string) error {
	return a.product.shared.builder.runTarget(ctx, s, a.described, target, a.product.held)
}

func (a assembly) hosts() hosts {
	d := a.described
	return hosts{root: d.workspace.Root, product: d.name, env: d.env(), reporter: control.Reporter{Origins: d.origins()}, lease: a.product.held}
}

func (a assembly) pusher() pusher {
	return pusher{product: a.described.identity, options: a.described.options, hosts: a.hosts(), pushed: &a.product.shared.pushed}
}

func (a assembly) knobs() knobReader {
	d := a.described
	return knobReader{product: d.identity, program: d.desc.Client.Program, line: d.line, options: d.options, names: &a.product.shared.knobNames}
}

func (a assembly) client() client {
	d, pusher := a.described, a.pusher()
	return client{desc: d.desc.Client, options: d.options, out: d.outFolder(), hosts: pusher.hosts, pusher: pusher}
}

func (a assembly) cluster() ownCluster {
	d, client := a.described, a.client()
	return ownCluster{
		product: d.identity, desc: d.desc, options: d.options,
		hosts: client.hosts, pusher: client.pusher, client: client, sidecar: newSidecar(d.desc.Sidecar, client.hosts),
		stopAll: func(ctx context.Context, s Streams) error {
			all, err := a.product.With(option.NODES.Is(""))
			if err != nil {
				return err
			}
			return all.Step(ctx, s.aside(), "stop")
		},
	}
}

func (a assembly) reserver() reserver {
	d := a.described
	return reserver{
		product: d.identity, desc: d.desc, options: d.options, hosts: a.hosts(),
		previous: func() (pusher, error) {
			// Without these options, fleet uses the size that it has kept for the running cluster.
			line, err := d.line.with(d.forOptions(), "CLUSTER=", "SPARES=", "NON_VOTERS=", "CLIENTS=")
			if err != nil {
				return pusher{}, err
			}
			return a.of(d.withLine(line)).pusher(), nil
		},
	}
}

func (a assembly) planner() planner {
	return planner{product: a.product, options: a.described.options, tuning: newTuning(a.described), knobs: a.knobs(), runTarget: a.runTarget}
}
