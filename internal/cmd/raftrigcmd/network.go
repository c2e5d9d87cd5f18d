package raftrigcmd

import (
	"context"
	"time"

	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/rig"
)

// fleetCommands create, measure and remove the hosts and their network, whatever product runs there.
type fleetCommands struct {
	workspace rig.Workspace
	options   option.Set
	out       console
}

// onFleet makes a request about the network. bin/fleet is built
// first, because it is the hosts' agent and the router between namespaces.
func (f fleetCommands) onFleet(ctx context.Context, streams rig.Streams, nodes control.Selection, request func(control.Controller) error) error {
	if err := f.workspace.Build(ctx, f.out.Streams, "fleet"); err != nil {
		return err
	}
	return f.workspace.OnFleet(ctx, streams, passedOn(f.options), nodes, request)
}

func (f fleetCommands) nodeRTT(ctx context.Context) error {
	return f.onFleet(ctx, f.out.ToResult(), "", func(hosts control.Controller) error { return hosts.MeasureRTT(ctx, f.out.Result != nil) })
}

func (f fleetCommands) partition(ctx context.Context) error {
	nodes := control.Selection(f.options.Text(option.NODE))
	return f.onFleet(ctx, f.out.Streams, nodes, func(hosts control.Controller) error { return hosts.Partition(ctx) })
}

func (f fleetCommands) heal(ctx context.Context) error {
	nodes := control.Selection(f.options.Text(option.NODE))
	return f.onFleet(ctx, f.out.Streams, nodes, func(hosts control.Controller) error { return hosts.Heal(ctx) })
}

func (f fleetCommands) netnsUp(ctx context.Context) error {
	return f.onFleet(ctx, f.out.Streams, "", func(hosts control.Controller) error {
		request := control.NetnsRequest{Name: f.options.Text(option.NETNS)}
		if text := f.options.Text(option.RTT); text != "" {
			rtt, err := time.ParseDuration(text)
			if err != nil {
				return exit.Usagef("RTT=%s: expected one round-trip time with its unit, such as 390us", text)
			}
			request.RTT = &rtt
		}
		return hosts.NetnsUp(ctx, request)
	})
}

func (f fleetCommands) netnsDown(ctx context.Context) error {
	request := control.NetnsRequest{Name: f.options.Text(option.NETNS)}
	return f.onFleet(ctx, f.out.Streams, "", func(hosts control.Controller) error { return hosts.NetnsDown(ctx, request) })
}
