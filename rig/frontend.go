package rig

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"raftrig/record"
)

func (c *call) common() bool { return c.word("frontend") == record.Common }

// conformance tests the running cluster against the rules of the common front end.
func (c *call) conformance() error {
	if !c.common() {
		return usagef("conformance tests the common front end of a library: give FRONTEND=common to up and to conformance")
	}
	return c.onClient(nil, slices.Concat([]string{"conformance", "-hosts", "{peers}"}, c.fields["client-flags"]))
}

// connecting commands use the running cluster's client port.
var connecting = []string{"status", "leader", "transfer-leader", "client", "verify", "sweep", "edge", "agree", "stall"}

// withFrontend runs a command, and remembers from start to stop that the cluster has the
// common front end. A native client could only report that its connections are closed.
func (c *call) withFrontend(command string, run func(*call) error) error {
	marker := filepath.Join(c.Root, "run", c.Name, "common-frontend")
	starts, whole := command == "start" || command == "up", c.value("NODES") == ""
	if !c.common() && (slices.Contains(connecting, command) || starts && !whole) && exists(marker) {
		return usagef("the %s cluster runs with FRONTEND=common: give that option to %s too, or stop the cluster", c.Name, command)
	}
	err := run(c)
	switch {
	case err != nil:
	case starts && c.common():
		if err = os.MkdirAll(filepath.Dir(marker), 0o755); err == nil {
			err = os.WriteFile(marker, nil, 0o644)
		}
	case whole && (starts || command == "stop"):
		if err = os.Remove(marker); errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
	}
	return err
}
