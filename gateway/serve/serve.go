package serve

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"runtime/pprof"
	"runtime/trace"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"raftrig/gateway"
	"raftrig/gateway/kv"
	"raftrig/record"
)

// stopTimeout bounds how long a server that was told to stop waits for the
// proposals of its clients.
const stopTimeout = 3 * time.Second

// Program is a product's server, for Main. The functions belong together: Start
// reads what Flags has registered, so each Program serves one Main.
type Program struct {
	// Name of the product; the program is Name-server.
	Name string
	// Port and RaftPort are the defaults of -port and -raft-port.
	Port, RaftPort int
	// Library is the name of the Raft library, and Module its module's path.
	Library, Module string
	// MemoryLog says where the log is in memory, and DiskLog names what keeps it on
	// disk; where that is empty, the only word for -durable is memory.
	MemoryLog, DiskLog string
	// Stock describes -profile stock; if it is nil, that profile is refused.
	Stock *Stock
	// Flags registers the product's own flags. It may be nil.
	Flags func(*flag.FlagSet)
	// OptIn names those that are no setting of a run while they have their default, so that
	// runs stay comparable with those of a server that lacks them.
	OptIn []string
	// Check says what is wrong with their values, by name; that is a usage
	// error. It may be nil.
	Check func(Options) error
	// State makes the state machine; nil is kv.New. Tests have one that is faulty.
	State func() kv.Machine
	// Start runs a node until its Close. Where its log is in memory it has to
	// start without a state, whatever an earlier process left behind.
	Start func(Options) (gateway.Replica, error)
	// StartGroups is Start for -raft-groups above 1, which is refused if it is nil. It gets the
	// node's options, without a State, and those of each group.
	StartGroups func(node Options, groups []Options) (Groups, error)
	// GroupState is State for one of so many groups; nil is kv.NewGroup.
	GroupState func(groups int) kv.Machine
}

// Options are what a node has to know, whatever the library.
type Options struct {
	// ID is this node's number, from 1; Peers has it too.
	ID int
	// Peers are all nodes, by number, with the host:port of their Raft
	// transport. It includes the spares, is the same on every node and does not change.
	Peers map[int]string
	// Voters is the highest number in the first configuration; the nodes above it are
	// spares. 0 means that there are none.
	Voters int
	// Groups is how many Raft groups every node has, or 0 for one. Group is which these options are of, from 0.
	Groups, Group int
	// Durable is what an acknowledged write survives, as record.Cluster has it.
	Durable string
	// Profile is record.Stock or record.Tuned.
	Profile string
	// DataDir is where the node keeps its state; empty in memory.
	DataDir string
	// ElectionTimeout is how long after the leader's last word no node stands for
	// election. A pause of the leader that is shorter does not make it step down.
	ElectionTimeout time.Duration
	// State is the state machine, empty.
	State kv.Machine
	// Stamps take when entries of the log come to the stages of a write. An adapter that
	// does not tell has runs without them.
	Stamps *gateway.Stamps
	// LogOutput takes the library's own warnings and errors, or with Verbose from level info.
	LogOutput io.Writer
	Verbose   bool
	// Fail ends the process, with the reason in one line: for a node that cannot go on, as
	// on a full disk. What is on its way then has no answer.
	Fail func(error)

	logMiB, snapshotEntries, trailingEntries int // for LogLimit
	snapshotHold                             time.Duration
	changes                                  *gateway.Changes // nil with one group
}

// Main is the program of a product's server: it runs a node and its gateway as
// args say until SIGTERM or SIGINT, and returns the exit status.
func Main(p Program, args []string, stdout, stderr io.Writer) int {
	fail := func(err error) { fmt.Fprintf(stderr, "%s-server: %v\n", p.Name, err) }
	err := run(p, args, stdout, stderr, func(err error) { fail(err); os.Exit(1) })
	if err == nil {
		return 0
	}
	fail(err)
	if errors.As(err, new(usageError)) {
		return 2
	}
	return 1
}

func run(p Program, args []string, stdout, stderr io.Writer, fail func(error)) (err error) {
	c, err := parse(p, args, stdout)
	if err != nil || c == nil {
		return err
	}
	if c.shared {
		if err := shareHost(args, c.Durable == record.Synced, c.applyUS > 0); err != nil {
			return err
		}
	}
	stopProfile, err := recordTo("-cpuprofile", c.cpuProfile, pprof.StartCPUProfile, pprof.StopCPUProfile)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stopProfile()) }()
	stopTrace, err := recordTo("-trace", c.trace, trace.Start, trace.Stop)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stopTrace()) }()
	c.LogOutput, c.Fail = stderr, fail
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	front, err := listen(net.JoinHostPort(c.host, strconv.Itoa(c.port)), "-port")
	if err != nil {
		return err
	}
	defer front.Close()
	stopHeapProfile, err := profileHeap(c.memProfile)
	if err != nil {
		return err
	}
	defer stopHeapProfile()
	start := c.startOne
	if c.Groups > 1 {
		start = c.startGroups
	}
	node, err := start(p, func(all states) { go limitHeap(ctx, all) })
	if err != nil {
		return err
	}
	log := c.describeLog(p, node.diskLog)
	server := node.server(gateway.ServerOptions{
		Self: c.ID, Check: kv.Check, State: c.State, Cost: c.cost, Stamps: c.Stamps,
		Version: p.Version(), Log: log, Durable: c.Durable, Settings: c.settings(p, node.first), Build: build(),
	})
	served := make(chan error, 1)
	serve := server.Serve
	if c.frontend == record.Common {
		serve = server.ServeCommon
	}
	go func() { served <- serve(front) }()
	fmt.Fprintf(stdout, "%s-server: node %d of %d ready on %v, raft on %s, %s, log %s\n",
		p.Name, c.ID, len(c.Peers), front.Addr(), c.Peers[c.ID], p.Version(), log)

	select {
	case <-ctx.Done():
	case err = <-served:
	}
	stop() // a second signal kills
	limit, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	server.Stop(limit)
	return errors.Join(err, node.close())
}

// running is a node that has started, with one group or several.
type running struct {
	first   gateway.Replica
	diskLog string // as in Groups
	server  func(gateway.ServerOptions) *gateway.Server
	close   func() error
}

// startOne starts a node with one group. watchHeap is called before the start, which may restore a snapshot.
func (c *command) startOne(p Program, watchHeap func(states)) (*running, error) {
	c.State, c.Stamps = kv.New(), new(gateway.Stamps)
	if p.State != nil {
		c.State = p.State()
	}
	if err := c.charge(states{c.State}); err != nil {
		return nil, err
	}
	watchHeap(states{c.State})
	node, err := p.Start(c.Options)
	if err != nil {
		return nil, err
	}
	if err := c.checkMembers(node); err != nil {
		return nil, errors.Join(err, node.Close())
	}
	return &running{first: node, close: node.Close, server: func(o gateway.ServerOptions) *gateway.Server { return gateway.NewServer(node, o) }}, nil
}

func (c *command) describeLog(p Program, diskLog string) string {
	if c.Durable == record.Memory {
		return p.MemoryLog
	}
	if c.IsStock() {
		diskLog = cmp.Or(diskLog, p.Stock.DiskLog)
	}
	return fmt.Sprintf("on disk, %s (%s)", c.Durable, cmp.Or(diskLog, p.DiskLog))
}

// optIn is Program.OptIn for the flags that all products have.
var optIn = []string{"verbose", GroupsFlag, record.ApplyUS}

// settings are those of the node's status.
func (c *command) settings(p Program, node gateway.Replica) map[string]string {
	reported := settings(c.flags)
	for _, name := range slices.Concat(optIn, p.OptIn) {
		if f := c.flags.Lookup(name); f != nil && f.Value.String() == f.DefValue {
			delete(reported, name)
		}
	}
	if n, ok := node.(interface{ PreVote() bool }); ok && !n.PreVote() {
		reported["pre-vote"] = "false" // the liveness check then expects returning followers to cause elections
	}
	if n, ok := node.(interface{ QuiesceAfter() time.Duration }); ok && n.QuiesceAfter() > 0 {
		reported[record.QuiesceAfter] = n.QuiesceAfter().String() // a run with idle groups then waits that long
	}
	return reported
}

// listen listens on one address. Flag is the one to change if that is taken.
func listen(addr, flag string) (net.Listener, error) {
	l, err := net.Listen("tcp", addr)
	switch {
	case err == nil:
		return l, nil
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, fmt.Errorf("listen %s: address already in use: stop what uses it, or choose another %s", addr, flag)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return nil, fmt.Errorf("listen %s: not an address of this host: -addr is where this node runs", addr)
	case errors.Is(err, os.ErrPermission):
		return nil, fmt.Errorf("listen %s: permission denied: choose a %s above 1023", addr, flag)
	}
	return nil, fmt.Errorf("listen %s: %w", addr, err)
}

// Version is the library's name and the version of it that this program was built
// with, or the name alone where the program does not know, as in tests.
func (p Program) Version() string {
	return strings.TrimSpace(p.Library + " " + modules()[p.Module])
}
