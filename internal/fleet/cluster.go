package fleet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/internal/fault"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/wire"
)

// Local is a cluster of processes on this host for a Go test. Nodes are
// numbered from 1. Its processes are killed by the kernel when this one ends,
// however it ends; call StopAll in t.Cleanup all the same, which also ends
// what they started.
//
//	c := &fleet.Local{Dir: t.TempDir(), Argv: []string{bin, "-id", "{id}", "-listen", "{addr:7000}"}}
//	t.Cleanup(func() { c.StopAll() })
//	if err := c.StartAll(); err != nil { t.Fatal(err) }
type Local struct {
	// Dir is the run directory. If it has a file netns.env with the Env of a Netns, the
	// nodes run in those namespaces, and Hosts must be nil or their addresses.
	Dir string
	// Hosts are the nodes' addresses; nil means 127.0.0.11 to 127.0.0.13. As
	// many nodes as hosts.
	Hosts []string
	// Spares is how many of Hosts are spare nodes, which only Faults starts.
	Spares int
	// Argv is the command of each node, with the placeholders of Command.
	Argv []string
	// Env are KEY=VALUE pairs added to the environment.
	Env []string
	// Settle is how long a start watches for an early end; 0 means
	// DefaultSettle.
	Settle time.Duration
	// Grace is how long a stop waits before SIGKILL; 0 means DefaultGrace.
	Grace time.Duration
}

func (l *Local) open(nodes ...int) (*Fleet, error) {
	inv, err := inventory.Load(filepath.Join(l.Dir, "netns.env"))
	if err != nil {
		return nil, err
	}
	if l.Hosts != nil {
		inv.Nodes = nil
	}
	for i, h := range l.Hosts {
		inv.Nodes = append(inv.Nodes, inventory.Node{ID: i + 1, Host: inventory.Host{Addr: h, Private: h}})
	}
	if inv.Spares = l.Spares; l.Spares > 0 {
		if inv, _, err = inv.KeptIn(l.Dir).Reload(); err != nil {
			return nil, err
		}
	}
	f, err := Open(inv, ".", l.Dir)
	if err != nil || len(nodes) == 0 {
		return f, err
	}
	return f.Only(nodes...), nil
}

// StartAll starts all nodes; see Fleet.Start for its errors.
func (l *Local) StartAll() error { return l.start() }

// Start starts node i.
func (l *Local) Start(i int) error { return l.start(i) }

func (l *Local) start(nodes ...int) error {
	f, err := l.open(nodes...)
	if err == nil && l.Spares > 0 {
		_, err = f.inv.BeginWith(l.Dir, inventory.Launch{Argv: l.Argv, Env: l.Env}, false)
	}
	if err == nil {
		_, err = f.start(context.Background(), wire.Command{Argv: l.Argv, Env: l.Env, Settle: l.Settle}, true)
	}
	return err
}

// StopAll stops all nodes and what they started. It may be called at any time.
func (l *Local) StopAll() error { return l.stop() }

// Stop stops node i.
func (l *Local) Stop(i int) error { return l.stop(i) }

func (l *Local) stop(nodes ...int) error {
	f, err := l.open(nodes...)
	if err == nil {
		_, err = f.Stop(context.Background(), l.Grace)
	}
	return err
}

// Kill ends node i by SIGKILL and returns when it has ended; Start starts it
// again.
func (l *Local) Kill(i int) error { return l.Signal(i, unix.SIGKILL) }

// Signal sends a signal to node i; see Fleet.Signal.
func (l *Local) Signal(i int, sig unix.Signal) error {
	f, err := l.open(i)
	if err == nil {
		err = f.Signal(context.Background(), sig)
	}
	return err
}

// Status looks at node i.
func (l *Local) Status(i int) (wire.Status, error) {
	f, err := l.open(i)
	if err != nil {
		return wire.Status{}, err
	}
	st, err := f.Status(context.Background())
	return st[0], err
}

// Faults makes faults on the nodes. Those of the network need root, and only part
// nodes that send from their own addresses or run in namespaces (see Dir).
func (l *Local) Faults() (fault.Hosts, error) {
	f, err := l.open()
	return maker{f, true, nil, new(exits), new(sync.Map)}, err
}

// Exited returns nil when node i has no process any more, or the context's
// error.
func (l *Local) Exited(ctx context.Context, i int) error {
	f, err := l.open(i)
	if err == nil {
		_, err = f.do(ctx, f.Nodes[0], wire.Request{Verb: "exited"})
	}
	if errors.As(err, new(*wire.ExitError)) {
		return nil
	}
	return err
}

// Log returns the last tail lines of node i's log, all when negative.
func (l *Local) Log(i, tail int) ([]byte, error) {
	f, err := l.open(i)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	err = f.log(context.Background(), f.Nodes[0], tail, &b)
	return b.Bytes(), err
}

// FreePorts chooses n TCP ports, each free on all hosts, which are addresses of
// this host. Nothing holds them after the return: use them soon.
func FreePorts(n int, hosts ...string) (ports []int, err error) {
	const more = 100 // tries than ports: for a host with a few hundred open ones
	for range n + more {
		port := 0
		for _, h := range hosts {
			l, err := net.Listen("tcp", net.JoinHostPort(h, strconv.Itoa(port)))
			if errors.Is(err, unix.EADDRINUSE) {
				port = 0
				break
			}
			if err != nil {
				return nil, fmt.Errorf("free ports: %w", err)
			}
			defer l.Close() // not before the end, or a port could be chosen twice
			port = l.Addr().(*net.TCPAddr).Port
		}
		if port > 0 {
			ports = append(ports, port)
		}
		if len(ports) == n {
			return ports, nil
		}
	}
	return nil, fmt.Errorf("free ports: found %d of %d on %v", len(ports), n, hosts)
}
