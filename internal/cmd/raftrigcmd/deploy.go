package raftrigcmd

import (
	"slices"

	"raftrig/internal/option"
)

const netns = "netns"

// deploy runs a command of the fleet's life, on EC2 or in namespaces.
func (s *session) deploy(command string) error {
	if s.value("TOPOLOGY") == netns {
		switch command {
		case "env":
			return s.tool("fleet", append([]string{"netns", "up"}, s.flags("rtt", "RTT", "name", "NETNS")...)...)
		case "destroy":
			return s.tool("fleet", append([]string{"netns", "down"}, s.flags("name", "NETNS")...)...)
		}
		return usagef("TOPOLOGY=netns has no %s: use env, or TOPOLOGY=multi_az for EC2", command)
	}
	// For the shape of the fleet, the terraform state is authoritative and .env is not.
	s.file = slices.DeleteFunc(slices.Clone(s.file), func(v option.Var) bool {
		return v.Name == "TOPOLOGY" || v.Name == "CLUSTER" || v.Name == "SPARES" || v.Name == "CLIENTS"
	})
	switches, err := s.switches("yes", "YES", "json", "JSON")
	if err != nil {
		return err
	}
	if err := s.Build(s.ctx, s.Streams, "fleet"); err != nil {
		return err
	}
	run := s.tool
	if command == "plan" {
		run, switches = s.resultOf, append(switches, s.IfJSON("-json")...)
	}
	return run("deploy", slices.Concat([]string{command}, switches, s.flags(
		"topology", "TOPOLOGY", "nodes", "CLUSTER", "spares", "SPARES", "clients", "CLIENTS", "ttl", "TTL", "replace", "REPLACE",
		"key", "SSH_KEY", "cidr", "SSH_CIDR", "node-type", "NODE_TYPE", "client-type", "CLIENT_TYPE", "wait", "WAIT",
		"user", "SSH_USER", "ssh-opts", "SSH_OPTS", "remote-dir", "REMOTE_DIR", "dir", "DEPLOY_DIR"))...)
}
