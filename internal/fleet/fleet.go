package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/fleet/agent"
	"raftrig/internal/fleet/ssh"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/output"
	"raftrig/internal/host/proc"
	"raftrig/internal/host/wire"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/parallel"
	"raftrig/internal/system/wait"
	"raftrig/internal/text/secret"
)

// probeTimeout is how long the hosts may take to say what a run's record or
// its check wants to know of them.
const probeTimeout = 5 * time.Second

// NodeError is a failure on one node, or on the client's host (0).
type NodeError struct {
	Node int
	Err  error
}

func (e *NodeError) Error() string { return fmt.Sprintf("%s: %v", inventory.Title(e.Node), e.Err) }

func (e *NodeError) Unwrap() error { return e.Err }

// Fleet is the nodes of one product and the verbs over them. A verb runs on
// all nodes at once. It returns what each node gave, in the order of Nodes,
// and an error that joins a *NodeError for each node that failed.
type Fleet struct {
	// Nodes are the nodes that the verbs act on: by default the current members.
	Nodes []inventory.Node
	// Notes, if set, is told why nodes may have failed to start, or are not ready yet.
	Notes io.Writer
	// Last, unless it is 0, is a node that Stop signals lastDelay after the others.
	Last int

	inv  inventory.Inventory
	env  proc.Environment
	root string
	here *agent.Host    // does the work when it is this host's
	ssh  *ssh.Transport // has other hosts do it; nil with TRANSPORT=local
}

// Open gives the fleet of an inventory. root is raftrig's folder on this host,
// dir the run directory of one product, below the root of each host where it is
// relative; start creates it.
func Open(inv inventory.Inventory, root, dir string) (*Fleet, error) {
	return OpenIn(proc.Environment{}, inv, root, dir)
}

// OpenIn is Open for a command whose programs inherit env.
func OpenIn(env proc.Environment, inv inventory.Inventory, root, dir string) (*Fleet, error) {
	f := &Fleet{Nodes: inv.MemberNodes(), inv: inv, env: env, root: root}
	var err error
	if inv.Transport == inventory.TransportSSH {
		f.ssh, err = ssh.New(env, inv, root, dir)
	} else {
		if f.here, err = agent.NewHost(root, dir, inv.Namespaces()); err == nil {
			f.here.Disk, f.here.Env = inv.NodeDisk, env
		}
	}
	return f, err
}

// do does one thing on a host.
func (f *Fleet) do(ctx context.Context, n inventory.Node, req wire.Request) (wire.Reply, error) {
	req.Inv, req.Node = f.inv, n
	if f.ssh != nil {
		return f.ssh.Call(ctx, req)
	}
	return f.here.Do(ctx, req)
}

// Client is the client's host.
func (f *Fleet) Client() inventory.Node { return inventory.Node{Host: f.inv.Client} }

// Disconnect ends the connections that ssh keeps for the next command, to the
// nodes of f and to the client's host.
func (f *Fleet) Disconnect(ctx context.Context) error {
	if f.ssh == nil {
		return nil
	}
	f.ssh.Dismiss()
	_, err := each(append(f.clientHosts(), f.Nodes...), func(n inventory.Node) (wire.Reply, error) { return wire.Reply{}, f.ssh.Close(ctx, n) })
	return err
}

// clientHosts are the hosts of all clients, each once.
func (f *Fleet) clientHosts() (hosts []inventory.Node) {
	for _, n := range f.inv.Clients {
		if !slices.ContainsFunc(hosts, func(o inventory.Node) bool { return o.Addr == n.Addr }) {
			hosts = append(hosts, n)
		}
	}
	return hosts
}

// on gives a fleet whose verbs act on these hosts.
func (f *Fleet) on(hosts []inventory.Node) *Fleet {
	g := *f
	g.Nodes = hosts
	return &g
}

// Everywhere gives a fleet whose verbs act on all hosts, the clients' too.
func (f *Fleet) Everywhere() *Fleet { return f.on(slices.Concat(f.inv.Nodes, f.clientHosts())) }

// Clients gives a fleet whose verbs act on the hosts of all clients, for what a load
// generator needs there.
func (f *Fleet) Clients() *Fleet { return f.on(f.clientHosts()) }

// Only gives a fleet whose verbs act on the nodes of these numbers, which there have to be;
// 0 is the client's host, and -2 that of client 2. {peers} and {hosts} stay those of the
// whole cluster.
func (f *Fleet) Only(ids ...int) *Fleet {
	var hosts []inventory.Node
	for _, id := range ids {
		switch {
		case id == 0:
			hosts = append(hosts, f.Client())
		case inventory.Node{ID: id}.IsClient():
			hosts = append(hosts, f.inv.Clients[-id-1])
		default:
			hosts = append(hosts, f.inv.Nodes[id-1])
		}
	}
	return f.on(hosts)
}

// each runs f for every node at once.
func each[T any](nodes []inventory.Node, f func(inventory.Node) (T, error)) ([]T, error) {
	results, errs := parallel.Try(nodes, func(n inventory.Node) (T, error) {
		result, err := f(n)
		return result, onNode(n.ID, err)
	})
	return results, errors.Join(errs...)
}

// onNode returns an error as a *NodeError, and nil as it is.
func onNode(node int, err error) error {
	if err == nil {
		return nil
	}
	return &NodeError{node, err}
}

// NodeErrors lists the failures that a verb's error joins.
func NodeErrors(err error) (list []*NodeError) {
	if one, ok := err.(*NodeError); ok {
		return []*NodeError{one}
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range joined.Unwrap() {
			list = append(list, NodeErrors(e)...)
		}
	}
	return list
}

// Start starts the command on each node. A node that runs is a *RunningError;
// a process that ends within Settle is an *ExitError, and the node is then
// dead. Other nodes stay as they are.
func (f *Fleet) Start(ctx context.Context, c wire.Command) ([]wire.Status, error) {
	nodes, err := f.start(ctx, c, false)
	f.explainExit(ctx, err)
	return nodes, err
}

func (f *Fleet) start(ctx context.Context, c wire.Command, dieWithParent bool) ([]wire.Status, error) {
	if len(c.Argv) == 0 {
		return nil, errors.New("start: no command")
	}
	c.Settle = cmp.Or(c.Settle, wire.DefaultSettle)
	ordered, founded := f.hasFounder(c), make(chan struct{})
	return each(f.Nodes, func(n inventory.Node) (wire.Status, error) {
		if ordered && n.ID == 1 {
			defer close(founded)
			defer f.awaitPort(ctx, n, c.Setup.Port)
		} else if ordered {
			<-founded
		}
		if inventory.HasPort(n.Addr) {
			return wire.Status{}, fmt.Errorf("%s has a port, so it is a server that runs already: name the host alone to start one", n.Addr)
		}
		r, err := f.do(ctx, n, wire.Request{Verb: "start", Command: c, DieWithParent: dieWithParent})
		if running, ok := errors.AsType[*wire.RunningError](err); ok {
			running.Product = f.inv.Product
		}
		return r.Status, err
	})
}

// lastDelay lets the other nodes leave the cluster. It does not last until they have ended, because
// they may wait for the last node's connections to close.
const lastDelay = 200 * time.Millisecond

// Stop ends each node's process and what it started: SIGTERM to all of
// them (and SIGCONT, in case SIGSTOP holds them), after grace SIGKILL. It returns when all have ended. A grace of 0 means
// DefaultGrace. A node that does not run is no error.
func (f *Fleet) Stop(ctx context.Context, grace time.Duration) ([]proc.StopResult, error) {
	return each(f.Nodes, func(n inventory.Node) (proc.StopResult, error) {
		if f.Last > 0 && n.ID == f.Last {
			wait.Sleep(ctx, lastDelay)
		}
		r, err := f.do(ctx, n, wire.Request{Verb: "stop", Grace: cmp.Or(grace, wire.DefaultGrace)})
		return r.Stop, err
	})
}

// Status looks at each node. That of a node that failed has no State.
func (f *Fleet) Status(ctx context.Context) ([]wire.Status, error) {
	return each(f.Nodes, func(n inventory.Node) (wire.Status, error) {
		r, err := f.do(ctx, n, wire.Request{Verb: "status"})
		if err != nil {
			return wire.Status{}, err
		}
		return r.Status, nil
	})
}

// Signal sends a signal to each node's process and what it started. After SIGKILL it returns
// when the process has ended, after SIGSTOP when it stands still. A node
// without a process is an error.
func (f *Fleet) Signal(ctx context.Context, sig unix.Signal) error {
	_, err := each(f.Nodes, func(n inventory.Node) (wire.Reply, error) {
		return f.do(ctx, n, wire.Request{Verb: "signal", Signal: sig})
	})
	return err
}

// ParseSignal reads STOP, CONT, TERM, KILL, INT, QUIT or HUP, in either case,
// with or without SIG.
func ParseSignal(name string) (unix.Signal, error) {
	sig, ok := wire.Signals[strings.TrimPrefix(strings.ToUpper(name), "SIG")]
	if !ok {
		return 0, fmt.Errorf("signal %q: expected STOP, CONT, TERM, KILL, INT, QUIT or HUP", name)
	}
	return sig, nil
}

// Logs writes the last tail lines of each node's log (all when negative), node
// after node, each line behind "nodeN | ".
func (f *Fleet) Logs(ctx context.Context, tail int, w io.Writer) error {
	var errs []error
	for _, n := range f.Nodes {
		p := output.NewPrefixer(w, new(sync.Mutex), n.Name())
		errs = append(errs, onNode(n.ID, errors.Join(f.log(ctx, n, tail, p), p.Flush())))
	}
	return errors.Join(errs...)
}

// log writes one node's log without secrets.
func (f *Fleet) log(ctx context.Context, n inventory.Node, tail int, w io.Writer) error {
	lines := strconv.Itoa(tail)
	if tail < 0 {
		lines = "+1"
	}
	return f.printLog(ctx, n, []string{"tail", "-n", lines, "{dir}.log"}, w)
}

// printLog runs a command that prints a node's log, and masks its secrets.
func (f *Fleet) printLog(ctx context.Context, n inventory.Node, argv []string, w io.Writer) error {
	_, launch, _ := f.inv.Reload() // without it, secrets are recognized by their names
	if launch.Setup != nil {
		secret.Learn(launch.Setup.Secrets...)
	}
	filtered := secret.ForServer(f.env.Environ(), slices.Concat(launch.Env, launch.Argv)).Writer(w)
	r, err := f.do(ctx, n, wire.Request{Verb: "run", Command: wire.Command{Argv: argv}, Stdout: filtered})
	err = cmp.Or(err, filtered.Close())
	if err == nil && r.ExitStatus != 0 {
		return errors.New("no log: it was not started")
	}
	return err
}

// Wait runs a command on the client's host whose end says that the cluster is
// ready, as one that waits for a leader, and returns what it printed. It ends it
// when the context ends, and at once when a node is not running or ends
// meanwhile; the error then carries the end of that node's log.
func (f *Fleet) Wait(ctx context.Context, argv []string) ([]byte, error) {
	if len(argv) == 0 {
		return nil, errors.New("wait: no command")
	}
	ports := f.ports(ctx)
	if hint, certain := ports.hint(f.Nodes); certain { // the command may write to what listens there
		return nil, errors.New(hint)
	}
	watch, stopWatch := context.WithCancelCause(ctx)
	var wg sync.WaitGroup
	for _, n := range f.Nodes {
		wg.Go(func() {
			_, err := f.do(watch, n, wire.Request{Verb: "exited"})
			if watch.Err() == nil {
				stopWatch(&NodeError{n.ID, err})
			}
		})
	}
	var hint string
	var certain bool
	wg.Go(func() {
		if hint, certain = f.watchPorts(watch); certain {
			stopWatch(nil)
		}
	})
	stdout, stderr := &output.Tail{}, &output.Tail{}
	r, err := f.do(watch, f.Client(), wire.Request{Verb: "run", Command: wire.Command{Argv: argv, Env: ports.env()}, Stdout: stdout, Stderr: stderr})
	stopWatch(nil)
	wg.Wait()
	if cause := context.Cause(watch); len(NodeErrors(cause)) > 0 {
		f.explainExit(ctx, cause)
		return nil, cause
	} else if certain {
		return nil, errors.New(hint)
	}
	if err == nil && r.ExitStatus != 0 {
		status := fmt.Sprintf("%s: exit status %d", output.Shorten(argv[0]), r.ExitStatus)
		err = errors.New(cmp.Or(output.LastLine(stderr.Bytes()), status))
		if hint != "" {
			err = fmt.Errorf("%w; %s", err, hint)
		}
		if r.ExitStatus == 2 && ports.Setup != nil {
			err = exit.UsageError{Err: err} // the client has found a mistake in the Makefile
		}
	}
	return stdout.Bytes(), err
}
