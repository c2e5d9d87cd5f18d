package rig

import (
	"os"
	"path/filepath"
	"slices"

	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/record"
)

func (c *call) common() bool { return c.desc.Capabilities.Frontend == record.Common }

var errNotCommon = exit.Usagef("conformance tests the common front end of a library: give FRONTEND=common to up and to conformance")

func (c *call) checkConformance() error {
	switch described := c.desc.HTTP; {
	case !described && c.desc.Capabilities.DefaultReads == "":
		return exit.Usagef("conformance does not apply to %s, which has a client of its own: it tests only the common front end and HTTP descriptions", c.Name)
	case !described && !c.common():
		return errNotCommon
	case described && c.options.Has(option.RULES):
		return exit.Usagef("RULES applies to the common front end only: omit it")
	case described && c.existing():
		return exit.Usagef("conformance writes, so it tests only a cluster that up has started: omit ENDPOINTS")
	}
	return nil
}

// conformance tests the running cluster against the rules of the common front end, or against
// the description of its API.
func (c *call) conformance() error {
	if err := c.checkConformance(); err != nil {
		return err
	}
	return c.onClient(slices.Concat([]string{"conformance", "-hosts", "{peers}"}, c.options.Args(option.RULES), c.IfJSON(resultFlag), c.desc.Client.Flags))
}

// connecting commands use the running cluster's client port.
var connecting = append([]string{"status", "leader", "transfer-leader", "client", "diagnose", "verify", "agree", "stall"}, option.OnRunningCluster...)

func (c *call) frontendMarker() string {
	return filepath.Join(c.runFolder(), "common-frontend")
}

// trackFrontend remembers from start to stop that the cluster has the common front end,
// and refuses commands that omit it: a native client would only see closed connections.
// It precedes the command, which may replace this process.
func (c *call) trackFrontend(command string) error {
	marker := c.frontendMarker()
	starts, whole := command == "start" || command == "up", !c.options.Has(option.NODES)
	switch {
	case starts && c.common():
		if err := os.MkdirAll(filepath.Dir(marker), 0o755); err != nil {
			return err
		}
		return os.WriteFile(marker, nil, 0o644)
	case !osfile.Exists(marker):
	case whole && (starts || command == "stop"):
		return os.Remove(marker)
	case !c.common() && (starts || slices.Contains(connecting, command)):
		return exit.Usagef("the %s cluster runs with FRONTEND=common: give that option to %s too, or stop the cluster", c.Name, command)
	}
	return nil
}
