package rig

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"raftrig/internal/fleet/control"
	"raftrig/internal/host/wire"
	"raftrig/internal/text/hint"
)

// turn is the right to run a temporary cluster of a product. The kernel releases it when
// its command and that command's lease have both ended.
type turn struct {
	// file is the locked turnFile. Only the command has it.
	file *os.File
	// addresses excludes commands in other working directories that use the same nodes. It is
	// a socket with an abstract name, whose scope is that of an address: the network namespace.
	// The lease inherits it.
	addresses *os.File
	cluster   temporary
}

// temporary identifies a temporary cluster.
type temporary struct {
	Folders []string `json:"folders"`
	// Nodes are its first processes, once all have started.
	Nodes []string `json:"nodes"`
	// Owner names the command that has started it.
	Owner string `json:"owner,omitempty"`
}

func processName(n wire.Status) string { return fmt.Sprintf("%s %d", n.Host, n.PID) }

// has reports whether a node's process is known to belong to the cluster. One that a fault has
// restarted is recognized by the random suffix of its folder.
func (t temporary) has(n wire.Status) bool {
	return slices.Contains(t.Nodes, processName(n)) ||
		len(t.Folders) > 0 && strings.Contains(strings.Join(n.Argv, " ")+n.Data, filepath.Ext(t.Folders[0]))
}

// turnFile describes a temporary cluster as JSON, from its start until its
// lease has cleaned up. Otherwise it is empty.
func (c *call) turnFile() string { return filepath.Join(c.runFolder(), "temporary") }

// leaseExpiry is enough for the lease of a killed command to stop its nodes.
const leaseExpiry = 30 * time.Second

// takeTurn also removes what the previous holder has left. If another command has the turn,
// it waits or returns nil. It always waits for the lease of a killed command.
func (c *call) takeTurn(wait bool) (*turn, error) {
	if err := c.checkRunFolder(); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(c.turnFile()), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(c.turnFile(), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	socket, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		file.Close()
		return nil, os.NewSyscallError("socket", err)
	}
	name := c.turnName()
	t := &turn{file: file, addresses: os.NewFile(uintptr(socket), name)}
	for first, begun := true, time.Now(); ; first = false {
		locked := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != syscall.EWOULDBLOCK
		if locked && syscall.Bind(socket, &syscall.SockaddrUnix{Name: name}) != syscall.EADDRINUSE {
			break
		}
		ending := locked && c.hasTemporary() && time.Since(begun) < leaseExpiry
		if !wait && !ending || c.ctx.Err() != nil {
			t.close()
			return nil, c.ctx.Err()
		}
		if first {
			c.notef("waiting for another run's temporary cluster to stop")
		}
		time.Sleep(250 * time.Millisecond)
	}
	if err := c.removeLeft(t); err != nil {
		t.close()
		return nil, err
	}
	return t, nil
}

// turnName is the same for all commands whose first node has the same product and address.
func (c *call) turnName() string {
	where := c.Root
	if addresses, err := c.hosts().of("").silent().Hosts(false); err == nil { // the command itself reports a bad inventory
		where = addresses[0]
	}
	return fmt.Sprintf("@raftrig-%x", sha256.Sum256([]byte(c.Name+" "+where)))
}

// begin records that a cluster is about to start in these folders.
func (t *turn) begin(folders []string) error {
	t.cluster = temporary{Folders: folders, Owner: fmt.Sprintf("%s (process %d)", hint.Running(), os.Getpid())}
	return t.save()
}

// adopt records the processes of the cluster that p has started.
func (t *turn) adopt(ctx context.Context, p *Product, s Streams) error {
	c, err := p.call(ctx, s)
	if err != nil {
		return err
	}
	for _, n := range c.liveNodes() {
		t.cluster.Nodes = append(t.cluster.Nodes, processName(n))
	}
	return t.save()
}

func (t *turn) save() error {
	text, _ := json.Marshal(t.cluster) // strings cannot fail
	_, err := t.file.WriteAt(text, 0)
	return cmp.Or(err, t.file.Truncate(int64(len(text))))
}

func (t *turn) close() {
	if t != nil {
		t.addresses.Close()
		t.file.Close()
	}
}

// hasTemporary reports whether a temporary cluster was started and has not been cleaned up.
func (c *call) hasTemporary() bool {
	info, err := os.Stat(c.turnFile())
	return err == nil && info.Size() > 0
}

// temporaryOwner names the running command that has a temporary cluster, or returns "".
func (c *call) temporaryOwner() string {
	file, err := os.Open(c.turnFile())
	if err != nil {
		return ""
	}
	defer file.Close()
	var cluster temporary
	if json.NewDecoder(file).Decode(&cluster) != nil || syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) != syscall.EWOULDBLOCK {
		return ""
	}
	return cmp.Or(cluster.Owner, "another command")
}

// removeAbandoned removes a temporary cluster whose command and lease have both ended, as they
// do with their container. It leaves one that is in use.
func (c *call) removeAbandoned() {
	if !c.options.Has(fresh) && !c.existing() && c.hasTemporary() {
		t, _ := c.takeTurn(false) // the caller meets the same failure, and reports it
		t.close()
	}
}

// removeLeft does the work of a lease that could not finish, by taking a new one and ending it.
func (c *call) removeLeft(t *turn) error {
	text, _ := os.ReadFile(c.turnFile()) // clean may have removed it
	if len(text) == 0 {
		return nil
	}
	var aborted temporary
	_ = json.Unmarshal(text, &aborted)                                 // older releases list none
	p, err := c.With("CLUSTER=", "SPARES=", "NON_VOTERS=", "CLIENTS=") // fleet has kept that cluster's size
	if err != nil {
		return err
	}
	left := *c
	left.Product, left.options = p, p.optionsWith(c.description)
	// Another checkout may have started these since, or .env may now name other hosts.
	if live := left.liveNodes(); len(live) > 0 && !slices.ContainsFunc(live, aborted.has) {
		return nil
	}
	c.notef("removing the temporary %s cluster of an aborted run", c.Name)
	if err := left.pushTo(c.quiet(), control.AllNodes, c.Bin("fleet")); err != nil {
		return err
	}
	l, err := left.lease(t, aborted.Folders)
	if err != nil {
		return err
	}
	if l.end(); c.hasTemporary() {
		return LeftError{c.Name, l.lost()}
	}
	return nil
}
