package rig

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// removeDisks unmounts the tmpfs that NODE_DISK or a private fleet has made of each local node's
// folder, because a mount point cannot be removed.
func (c *call) removeDisks() error {
	dir := filepath.Join(c.Root, "run", c.Name)
	entries, _ := os.ReadDir(dir) // none if no node has run here
	for _, entry := range entries {
		var (
			folder       = filepath.Join(dir, entry.Name())
			outer, inner unix.Stat_t
			fs           unix.Statfs_t
		)
		mounted := unix.Stat(dir, &outer) == nil && unix.Lstat(folder, &inner) == nil && inner.Dev != outer.Dev
		if !mounted || !strings.HasPrefix(entry.Name(), "node") || unix.Statfs(folder, &fs) != nil || fs.Type != unix.TMPFS_MAGIC {
			continue
		}
		if err := unix.Unmount(folder, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW); err != nil {
			return fmt.Errorf("unmount %s: %w: run clean as root", folder, err)
		}
	}
	return nil
}
