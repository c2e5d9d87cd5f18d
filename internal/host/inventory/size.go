package inventory

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"raftrig/internal/host/files"
	"raftrig/internal/system/osfile"
	"raftrig/internal/system/owned"
	"raftrig/internal/text/about"
)

// ParseSize reads how many nodes a cluster is to have. An even number would
// outlive the loss of no more nodes than the odd one below it.
func ParseSize(s string) (int, error) {
	n, err := strconv.Atoi(s)
	if err != nil || n < 1 || n > MaxNodes || n%2 == 0 {
		return 0, errors.New("expected 1, 3, 5 or 7 nodes")
	}
	return n, nil
}

// ParseClients reads how many clients a run is to have.
func ParseClients(s string) (int, error) { return parseCount(s, 1, MaxClients, "clients") }

// ParseSpares parses a number of spare nodes.
func ParseSpares(s string) (int, error) { return parseCount(s, 0, MaxNodes-1, "spare nodes") }

// ParseNonVoters parses a number of non-voters.
func ParseNonVoters(s string) (int, error) { return parseCount(s, 0, MaxNodes-1, "non-voters") }

func parseCount(s string, least, most int, what string) (int, error) {
	n, err := strconv.Atoi(s)
	if err != nil || n < least || n > most {
		return 0, fmt.Errorf("expected %d to %d %s", least, most, what)
	}
	return n, nil
}

// WithClients gives an inventory with so many clients, the first that it names. On this
// host there can be more: they are further processes.
func (inv Inventory) WithClients(n int) (Inventory, error) {
	inv.Clients = slices.Clone(inv.named[:min(n, len(inv.named))])
	for id := len(inv.Clients) + 1; id <= n; id++ {
		if inv.Transport != TransportLocal || inv.Topology == TopologyNetns {
			return inv, fmt.Errorf("%d clients: the inventory names %d: add CLIENT%d=HOST, or use fewer (CLIENTS)", n, len(inv.named), id)
		}
		inv.Clients = append(inv.Clients, Node{-id, inv.Client})
	}
	return inv, nil
}

// Sized gives an inventory whose cluster has n nodes, the first that it names, and as many
// spares as before.
func (inv Inventory) Sized(n int) (Inventory, error) {
	if _, err := ParseSize(strconv.Itoa(n)); err != nil {
		return inv, about.Option("CLUSTER", fmt.Errorf("a cluster of %d nodes: %w: CLUSTER=%d uses the first of them", n, err, max(1, n-1)))
	}
	if n > len(inv.all) {
		return inv, fmt.Errorf("a cluster of %d nodes: the inventory names %d: add NODE%d=HOST, or use fewer (CLUSTER)", n, len(inv.all), len(inv.all)+1)
	}
	switch asked, hosts := SizeOptions(n, inv.Spares, inv.NonVoters), n+inv.Spares; {
	case hosts > MaxNodes:
		return inv, fmt.Errorf("%s: a cluster has at most %d nodes, including its spares", asked, MaxNodes)
	case hosts > len(inv.all):
		return inv, fmt.Errorf("missing spare: %s requires %d hosts, and the inventory names %d: add NODE%d=HOST and CLUSTER=%d to .env, or give deploy or env SPARES=%d",
			asked, hosts, len(inv.all), len(inv.all)+1, n, inv.Spares)
	}
	inv.Nodes = inv.all[:n+inv.Spares]
	return inv, nil
}

// begun is what the start of a cluster leaves in its run directory on the
// caller's host, for the verbs after it.
type begun struct {
	Nodes int `json:"nodes"`
	// On is the host of node 1: on another one it is another cluster.
	On      string `json:"on"`
	Stopped bool   `json:"stopped,omitempty"` // all of it, by stop
	Spares  int    `json:"spares,omitempty"`
	Changes []int  `json:"changes,omitempty"` // as in Inventory
	Launch
	// NonVoters are among the Spares.
	NonVoters int `json:"non_voters,omitempty"`
	// ChangesByData are the Changes that the logs in each data folder contain.
	ChangesByData map[string][]int `json:"changes_by_data,omitempty"`
}

func begunFile(dir string) string { return filepath.Join(dir, "cluster") }

// readBegun returns the zero value if no cluster was started.
func readBegun(dir string) (b begun, err error) {
	text, err := os.ReadFile(begunFile(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return b, nil
	}
	if err == nil && (json.Unmarshal(text, &b) != nil || b.Nodes < 0 || b.NonVoters < 0 || b.Spares < b.NonVoters) {
		err = fmt.Errorf("%s: malformed: remove it", begunFile(dir))
	}
	return b, err
}

// SizedAs gives an inventory whose cluster has as many nodes as the one that was
// started with that run directory on this host, so that what is done to it is
// done to all of it. A size that is given (0: none) and differs is an error.
//
// When there is none, or it was stopped, the size is the given one, or else what
// the inventory says. What only looks at it, or cleans up, is not anew: it then
// still goes to the nodes that were stopped, as far as the inventory has them.
func (inv Inventory) SizedAs(dir string, given int, anew bool) (Inventory, error) {
	return inv.SizedWithNonVoters(dir, given, -1, -1, anew)
}

// SizedWithNonVoters is SizedAs with given numbers of spares and of further non-voters, each -1 for
// none given. Like its size, they and the members of a started cluster cannot change.
func (inv Inventory) SizedWithNonVoters(dir string, given, spares, nonVoters int, anew bool) (Inventory, error) {
	n := cmp.Or(given, inv.Size())
	b, err := readBegun(dir)
	if err != nil {
		return inv, err
	}
	inv.kept = dir
	switch {
	case b.Nodes == 0 || b.On != inv.all[0].Addr || b.Stopped && (anew || given > 0 || spares > b.Spares-b.NonVoters || nonVoters > b.NonVoters):
		if spares < 0 {
			spares = inv.Spares - inv.NonVoters
		}
		if nonVoters >= 0 {
			inv.NonVoters = nonVoters
		}
		inv.Spares = spares + inv.NonVoters
		if given == 0 && n%2 == 0 && inv.Spares > 0 { // an even number of hosts includes a spare
			n--
		}
	case given > 0 && given != b.Nodes:
		return inv, fmt.Errorf("the cluster was started with %d nodes, not %d: leave CLUSTER out, or run %s first", b.Nodes, given, inv.Product.Command("stop"))
	case anew && spares >= 0 && spares != b.Spares-b.NonVoters:
		return inv, fmt.Errorf("the cluster was started with SPARES=%d, not %d: leave SPARES out, or run %s first", b.Spares-b.NonVoters, spares, inv.Product.Command("stop"))
	case anew && nonVoters >= 0 && nonVoters != b.NonVoters:
		return inv, fmt.Errorf("the cluster was started with NON_VOTERS=%d, not %d: leave NON_VOTERS out, or run %s first", b.NonVoters, nonVoters, inv.Product.Command("stop"))
	case anew && b.Nodes+b.Spares > len(inv.all):
		return inv, fmt.Errorf("the cluster was started with %d nodes, and the inventory names %d now: run %s first", b.Nodes+b.Spares, len(inv.all), inv.Product.Command("stop"))
	default:
		n = min(b.Nodes, len(inv.all))
		inv.Spares, inv.Changes = min(b.Spares, len(inv.all)-n), b.Changes
		inv.NonVoters = min(b.NonVoters, inv.Spares)
		if !b.Stopped {
			inv.Options = b.Options
		}
	}
	return inv.Sized(n)
}

// End notes that all of the cluster was stopped.
func (inv Inventory) End(dir string) error {
	b, err := readBegun(dir)
	if err != nil || osfile.Absent(begunFile(dir)) {
		return err
	}
	return inv.write(dir, b, true)
}

// Forget does so for all products, when their hosts are gone.
func Forget(root string) error {
	files, err := filepath.Glob(begunFile(filepath.Join(root, "run", "*")))
	for _, file := range files {
		if owned.ClusterState.At(file) {
			err = errors.Join(err, os.Remove(file))
		}
	}
	return err
}

func (inv Inventory) write(dir string, b begun, stopped bool) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	b.Nodes, b.Spares, b.Changes, b.On, b.Stopped = inv.Size(), inv.Spares, inv.Changes, inv.Nodes[0].Addr, stopped
	b.NonVoters = inv.NonVoters
	return files.Replace(begunFile(dir), 0o644, func(w io.Writer) error { return json.NewEncoder(w).Encode(b) })
}
