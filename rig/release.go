package rig

import (
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
)

// checkRelease refuses to measure a running cluster that has another version than SERVER_VERSION.
func (c *call) checkRelease(name string) error {
	version, _ := option.Release(c.Name, c.options.Text(option.SERVER_VERSION)) // the build reports a bad one
	measures := slices.Contains(append([]string{"client", "agree", "stall", "conformance"}, option.OnRunningCluster...), name)
	if version == "" || !measures || c.existing() || c.options.Has(fresh) {
		return nil
	}
	nodes, _ := c.processes()
	want := c.serverFile(c.desc.Server.Command)
	for _, n := range nodes {
		if runs := c.serverFile(n.Argv); n.Alive() && runs != want {
			return exit.Usagef("%s: node %d runs another build: stop the cluster, and give the option to up", option.SERVER_VERSION.Is(version), n.Node)
		}
	}
	return nil
}

// serverFile returns the name of the program or jar in a node's command, which has the version.
func (c *call) serverFile(argv []string) string {
	for _, word := range argv {
		if name := filepath.Base(word); strings.HasPrefix(name, c.Name+"-server") {
			return name
		}
	}
	return ""
}
