package fleetcmd

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/secret"
)

// defaultTarget is the target before any flag.
func defaultTarget() (control.Target, error) {
	root, err := findRoot()
	if err != nil {
		return control.Target{}, err
	}
	self, err := os.Executable()
	return control.Target{Root: root, Program: self, Stdout: os.Stdout, Stderr: os.Stderr}, err
}

// findRoot gives the folder above this one that holds bin/fleet, or this one, so
// that a product's own folder shares the root's .env and run/.
func findRoot() (string, error) {
	wd, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for dir := wd; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if osfile.Exists(filepath.Join(dir, "bin/fleet")) {
			return dir, nil
		}
	}
	return wd, nil
}

// checkInventory looks at the part of the target's file that names no hosts. Mistakes there are
// only warnings, because they must not keep fleet from stopping nodes.
func checkInventory(target *control.Target) {
	file := cmp.Or(target.Inventory, control.InventoryFile(target.Root))
	target.ForeignInventory = option.ForeignEnv(file)
	if os.Getenv(terminal.OriginsEnv) != "" { // raftrig has warned
		return
	}
	stored, readErr := option.Read(file)
	_, warnings, err := stored.For(option.Product{})
	if err := cmp.Or(readErr, err); err != nil {
		warnings = []string{secret.Message(err.Error())}
	}
	for _, warning := range warnings {
		fmt.Fprintln(os.Stderr, "fleet: warning:", warning)
	}
}
