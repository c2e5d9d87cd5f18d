package raftrigcmd

import (
	"time"

	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/rig"
)

// onFleet makes a request about the network. bin/fleet is built
// first, because it is the hosts' agent and the router between namespaces.
func (s *session) onFleet(streams rig.Streams, nodes control.Selection, request func(control.Controller) error) error {
	if err := s.Build(s.ctx, s.Streams, "fleet"); err != nil {
		return err
	}
	return s.OnFleet(s.ctx, streams, s.passed(), nodes, request)
}

func (s *session) nodeRTT() error {
	return s.onFleet(s.ToResult(), "", func(hosts control.Controller) error { return hosts.MeasureRTT(s.ctx, s.Result != nil) })
}

func (s *session) partition() error {
	nodes := control.Selection(s.options.Text(option.NODE))
	return s.onFleet(s.Streams, nodes, func(hosts control.Controller) error { return hosts.Partition(s.ctx) })
}

func (s *session) heal() error {
	nodes := control.Selection(s.options.Text(option.NODE))
	return s.onFleet(s.Streams, nodes, func(hosts control.Controller) error { return hosts.Heal(s.ctx) })
}

func (s *session) netnsUp() error {
	return s.onFleet(s.Streams, "", func(hosts control.Controller) error {
		request := control.NetnsRequest{Name: s.options.Text(option.NETNS)}
		if text := s.options.Text(option.RTT); text != "" {
			rtt, err := time.ParseDuration(text)
			if err != nil {
				return exit.Usagef("RTT=%s: expected one round-trip time with its unit, such as 390us", text)
			}
			request.RTT = &rtt
		}
		return hosts.NetnsUp(s.ctx, request)
	})
}

func (s *session) netnsDown() error {
	request := control.NetnsRequest{Name: s.options.Text(option.NETNS)}
	return s.onFleet(s.Streams, "", func(hosts control.Controller) error { return hosts.NetnsDown(s.ctx, request) })
}
