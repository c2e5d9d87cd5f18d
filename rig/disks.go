package rig

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"raftrig/internal/fault"
	"raftrig/internal/fleet/control"
	"raftrig/internal/host/diskctl"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
)

// faultDisks returns the kind of private fleet, and the default of DURABLE, that FAULTS requires.
func (c *call) faultDisks() (private control.AloneRequest, durable string, err error) {
	script := c.Script(c.options)
	for _, kind := range []fault.Kind{fault.PowerOff, fault.Corrupt} {
		if script.Has(kind) && c.movesData() {
			return private, "", exit.Usagef("FAULTS: %s requires a log on the temporary disks of local nodes: remove the servers' own data directory or configuration file", kind)
		}
		if script.Has(kind) && (c.options.Has(option.DATA_DIR) || c.options.Text(option.DURABLE) == "memory") {
			return private, "", exit.Usagef("FAULTS: %s requires a log on the temporary disks of local nodes: remove DATA_DIR and DURABLE=memory", kind)
		}
	}
	if script.Has(fault.PowerOff) {
		return control.AloneRequest{PowerDisks: true}, "synced", nil
	}
	// Otherwise a single node keeps the host's disk, whose syncs are real.
	return control.AloneRequest{Single: c.searches() || c.options.Has(option.FAIL_ON)}, "written", nil
}

// removeDisks unmounts the disk that NODE_DISK or a private fleet has made of each local node's
// folder, because a mount point cannot be removed.
func (c *call) removeDisks() error {
	dir := c.runFolder()
	entries, _ := os.ReadDir(dir) // none if no node has run here
	for _, entry := range entries {
		var (
			folder       = filepath.Join(dir, entry.Name())
			outer, inner unix.Stat_t
			fs           unix.Statfs_t
		)
		mounted := unix.Stat(dir, &outer) == nil && unix.Lstat(folder, &inner) == nil && inner.Dev != outer.Dev
		if !mounted || !strings.HasPrefix(entry.Name(), "node") || unix.Statfs(folder, &fs) != nil ||
			fs.Type != unix.TMPFS_MAGIC && !diskctl.Disks(c.Root).Served() {
			continue
		}
		if err := unix.Unmount(folder, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW); err != nil {
			return fmt.Errorf("unmount %s: %w: run clean as root", folder, err)
		}
	}
	return nil
}
