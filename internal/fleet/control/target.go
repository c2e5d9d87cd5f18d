package control

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"raftrig/internal/fleet"
	"raftrig/internal/fleet/ssh"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/netem"
	"raftrig/internal/host/proc"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/osfile"
	"raftrig/internal/text/about"
	"raftrig/internal/text/hint"
)

// Target is the hosts that a request acts on, and the circumstances of its caller.
type Target struct {
	// Root is the absolute path of the folder with .env, bin/ and run/.
	Root string
	// Product names the run directory, run/PRODUCT. It is empty for a request about the hosts alone.
	Product string
	// RunDir, if set, replaces that directory.
	RunDir string
	Nodes  Selection
	// Inventory is the file that names the hosts. The default is InventoryFile(Root).
	Inventory string
	// ForeignInventory means that the file is another application's, and names no hosts.
	ForeignInventory bool
	// Program is the path of fleet itself. The default is bin/fleet in the root. It is not the
	// running program, which may be any that imports rig.
	Program string

	// Env is what local nodes and programs inherit. It also has the options that override the
	// inventory, such as NODE1 and CLUSTER.
	Env proc.Environment
	// Stdout receives what was done, and Stderr progress and hints. Either may be nil.
	Stdout, Stderr io.Writer
}

// InventoryFile returns the file that names a root's hosts: that of the private fleet in which
// this process runs, or else .env.
func InventoryFile(root string) string {
	if private := filepath.Join(root, netem.AloneEnv); osfile.Exists(private) {
		return private
	}
	return filepath.Join(root, ".env")
}

func (t Target) inventoryFile() string {
	if t.Inventory == "" {
		return InventoryFile(t.Root)
	}
	return osfile.From(t.Env.Dir, t.Inventory)
}

func (t Target) program() string   { return cmp.Or(t.Program, filepath.Join(t.Root, ssh.AgentFile)) }
func (t Target) stdout() io.Writer { return cmp.Or(t.Stdout, io.Discard) }
func (t Target) stderr() io.Writer { return cmp.Or(t.Stderr, io.Discard) }

func (t Target) printf(format string, args ...any) { fmt.Fprintf(t.stdout(), format, args...) }

// loadInventory reads the inventory, with the environment's overrides.
func (t Target) loadInventory() (inventory.Inventory, error) {
	file, getenv := t.inventoryFile(), t.Env.Getenv
	switch {
	case t.ForeignInventory:
		file = os.DevNull
	case strings.HasSuffix("/"+file, "/"+netem.AloneEnv): // a private fleet has only its own hosts
		getenv = nil
	}
	inv, err := inventory.LoadWith(file, getenv)
	inv.Product = hint.Product(t.Env.Getenv(hint.ProductEnv))
	return inv, err
}

// sizes are the options that say how many of the inventory's hosts a cluster has.
type sizes struct {
	voters, clients   int // 0 if not given
	spares, nonVoters int // -1 if not given, because 0 overrides the inventory's
}

func (t Target) sizes() (sizes, error) {
	s := sizes{spares: -1, nonVoters: -1}
	for _, option := range []struct {
		name  string
		value *int
		parse func(string) (int, error)
	}{
		{"CLUSTER", &s.voters, inventory.ParseSize},
		{"NON_VOTERS", &s.nonVoters, inventory.ParseNonVoters},
		{"SPARES", &s.spares, inventory.ParseSpares},
		{"CLIENTS", &s.clients, inventory.ParseClients},
	} {
		text := t.Env.Getenv(option.name)
		if text == "" {
			continue
		}
		n, err := option.parse(text)
		if err != nil {
			return s, about.Option(option.name, exit.Usagef("%s=%s: %w", option.name, text, err))
		}
		*option.value = n
	}
	return s, nil
}

// scope says how many of the inventory's hosts a request covers.
type scope int

const (
	// allHosts are those of the inventory, whatever was started on them.
	allHosts scope = iota
	// lastCluster is the product's cluster as it was started, even if it has been stopped since.
	lastCluster
	// lastNodes is lastCluster for a request that uses no client, so that CLIENTS need not fit the inventory.
	lastNodes
	// currentCluster is the one that runs, or else the one that a start would create.
	currentCluster
)

// cluster is a Target whose inventory has been read.
type cluster struct {
	inv inventory.Inventory
	// runDir is the run directory on each host, and stateDir the folder on this host that keeps the
	// cluster's size and command.
	runDir, stateDir string
	// selected are the hosts that Target.Nodes names, with 0 for all clients. It is nil by default.
	selected []int

	// members is the whole cluster. It is nil until connect.
	members *fleet.Fleet
	root    string
	env     proc.Environment
}

// resolve reads the inventory, and narrows it to the scope.
func (t Target) resolve(within scope) (*cluster, error) {
	inv, err := t.loadInventory()
	if err != nil {
		return nil, err
	}
	given, err := t.sizes()
	if err != nil {
		return nil, err
	}
	c := &cluster{runDir: cmp.Or(t.RunDir, filepath.Join("run", t.Product)), root: t.Root, env: t.Env}
	c.stateDir = filepath.Join(t.Root, c.runDir)
	if t.RunDir != "" && inv.Transport == inventory.TransportLocal {
		if c.runDir, err = t.Env.Abs(t.RunDir); err != nil {
			return nil, err
		}
		c.stateDir = c.runDir
	}
	if given.clients > 0 && within != lastNodes {
		inv, err = inv.WithClients(given.clients)
	}
	if err == nil && within != allHosts {
		inv, err = inv.SizedWithNonVoters(c.stateDir, given.voters, given.spares, given.nonVoters, within == currentCluster)
	}
	if err != nil {
		return nil, exit.UsageError{Err: err}
	}
	c.inv = inv
	c.selected, err = t.Nodes.ids(len(inv.Nodes), true)
	return c, err
}

// connect is resolve for a request that has the hosts do something.
func (t Target) connect(within scope) (*cluster, error) {
	c, err := t.resolve(within)
	if err != nil {
		return nil, err
	}
	if c.inv.Transport == inventory.TransportSSH {
		if _, err := os.Stat(t.program()); err != nil { // the hosts may need it as their agent
			return nil, err
		}
	}
	c.members, err = c.open(c.runDir)
	return c, err
}

func (c *cluster) open(runDir string) (*fleet.Fleet, error) {
	return fleet.OpenIn(c.env, c.inv, c.root, runDir)
}

// sidecar returns the fleet of the process that a product keeps on the clients' hosts.
func (c *cluster) sidecar(name string) (*fleet.Fleet, error) {
	f, err := c.open(filepath.Join("run", name))
	if err != nil {
		return nil, err
	}
	return f.Clients(), nil
}

// selection returns the selected hosts, or byDefault if the target selects none.
func (c *cluster) selection(byDefault *fleet.Fleet) *fleet.Fleet {
	if c.selected == nil {
		return byDefault
	}
	var nodes, clients []int
	for _, id := range c.selected {
		if id != clientsID {
			nodes = append(nodes, id)
			continue
		}
		for _, client := range c.members.Clients().Nodes {
			clients = append(clients, client.ID)
		}
	}
	return c.members.Only(append(nodes, clients...)...)
}
