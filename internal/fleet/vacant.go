package fleet

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"raftrig/internal/host/inventory"
	"raftrig/internal/host/wire"
	"raftrig/internal/text/about"
)

// Vacant returns an error if a command that starts its own cluster on the
// inventory's hosts could reach one that is already running: one started from
// root, one that the inventory names by port, or one that listens on a node's
// address on this host.
func Vacant(ctx context.Context, inv inventory.Inventory, root string) error {
	dirs, err := os.ReadDir(filepath.Join(root, "run"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, d := range dirs {
		dir := filepath.Join("run", d.Name())
		if !d.IsDir() {
			continue
		}
		sized, err := inv.SizedAs(filepath.Join(root, dir), 0, false)
		if err != nil {
			return err
		}
		f, err := Open(sized, root, dir)
		if err != nil {
			return err
		}
		statuses, _ := f.WithSpares().Status(ctx) // a fresh host has no agent, and runs nothing
		if i := slices.IndexFunc(statuses, wire.Status.Alive); i >= 0 {
			return fmt.Errorf("%s of %s is running: stop it first (raftrig %[2]s stop)", inventory.Title(statuses[i].Node), d.Name())
		}
	}
	if i := slices.IndexFunc(inv.Hosts(), inventory.HasPort); i >= 0 {
		return about.Option("NODE", fmt.Errorf("NODE%d=%s is an existing cluster: remove it from the inventory", i+1, inv.Hosts()[i]))
	}
	if inv.Transport != inventory.TransportLocal {
		return nil
	}
	for _, family := range []uint8{unix.AF_INET, unix.AF_INET6} {
		sockets, _ := netlink.SocketDiagTCP(family)
		for _, s := range sockets {
			if addr := s.ID.Source.String(); s.State == netlink.TCP_LISTEN && slices.Contains(inv.PrivateHosts(), addr) {
				return fmt.Errorf("a server is listening on %s: stop it first", inventory.HostPort(addr, int(s.ID.SourcePort)))
			}
		}
	}
	return nil
}
