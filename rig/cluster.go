package rig

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fleet"
	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/rig/internal/describe"
)

// ownCluster starts, stops and removes the nodes that raftrig runs for a product. This file has the
// commands for running nodes; see also start.go and clean.go.
type ownCluster struct {
	product identity
	desc    *describe.Description
	options option.Set

	hosts   hosts
	pusher  pusher
	client  client
	sidecar sidecar
	// stopAll carries out the command stop without NODES.
	stopAll func(context.Context, Streams) error
}

// selected returns the hosts of the nodes in NODES.
func (c ownCluster) selected() hosts {
	return c.hosts.only(control.Selection(c.options.Text(option.NODES)))
}

func (c ownCluster) onAllNodes(ctx context.Context, s Streams, argv []string) error {
	return c.hosts.only(control.AllNodes).exec(ctx, s, argv...)
}

// push copies the servers and the client to the hosts that lack them.
func (c ownCluster) push(ctx context.Context, s Streams) error {
	nodes := control.Selection(c.options.OrDefault(option.NODES))
	if err := c.pusher.push(ctx, s.aside(), nodes, c.desc.Server.Files...); err != nil {
		return err
	}
	return c.client.push(ctx, s.aside())
}

func (c ownCluster) stop(ctx context.Context, s Streams) error {
	request := control.StopRequest{KeepSize: c.options.Has(restarting), Last: c.leaderToStopLast(ctx)}
	if !request.KeepSize && c.disposable() {
		request.Grace = time.Second
	}
	err := c.selected().stop(ctx, s, request)
	if !c.options.Has(option.NODES) { // otherwise the remaining nodes need it
		err = cmp.Or(err, c.sidecar.stop(ctx, s))
	}
	if after := c.desc.Server.AfterStop; err == nil && after != nil {
		err = c.hosts.only(control.Selection(c.options.OrDefault(option.NODES))).exec(ctx, s, after...)
	}
	return err
}

// leaderToStopLast returns the leader if it must stop after its followers, because it would otherwise try
// for seconds to hand over to nodes that are ending. It is 0 if not, or if the cluster names no leader in time.
func (c ownCluster) leaderToStopLast(ctx context.Context) int {
	if !c.desc.Server.HandsOver || existingCluster(c.options) || c.options.Has(option.NODES) || len(c.hosts.liveNodes(ctx)) < 2 {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, cluster.AskTimeout)
	defer cancel()
	for _, reply := range c.client.askNodes(ctx) {
		if reply.Leads {
			return reply.Node
		}
	}
	return 0
}

// disposable reports whether a stop need not wait for a clean shutdown, because all that the nodes
// leave is removed next. A user's own server may have more to clean up.
func (c ownCluster) disposable() bool {
	return freshSuffixOf(c.options) != "" && !c.options.Has(option.NODES) && c.product.uses == nil && c.desc.Server.Leftovers == nil
}

func (c ownCluster) signal(ctx context.Context, s Streams) error {
	return c.selected().do(ctx, s, func(nodes control.Controller) error {
		sig, err := fleet.ParseSignal(c.options.Text(option.SIG))
		if err != nil {
			return UsageError{Err: err}
		}
		return nodes.Signal(ctx, sig)
	})
}

// logLines is how many lines of each log are shown. A negative N shows all.
func logLines(options option.Set) (int, error) {
	if err := options.Get(option.N).Err; err != nil { // only the environment's values are unchecked
		return 0, UsageError{Err: option.About(option.N, err)}
	}
	return strconv.Atoi(options.OrDefault(option.N))
}

func (c ownCluster) logs(ctx context.Context, s Streams) error {
	lines, err := logLines(c.options)
	if err != nil {
		return err
	}
	if !c.options.Has(option.NODES) {
		if err := c.sidecar.logs(ctx, s, lines); err != nil {
			return err
		}
	}
	return c.selected().logs(ctx, s, lines)
}

// status prints the nodes' processes, and then what the nodes say about themselves.
func (c ownCluster) status(ctx context.Context, s Streams) error {
	if c.options.On(option.JSON) || s.Result != nil {
		return c.client.queryResult(ctx, s, "status", "-json")
	}
	if !c.options.On(option.FOREIGN) && !existingCluster(c.options) {
		if err := c.pusher.pushAgent(ctx, s); err != nil {
			return err
		}
		// Status 1 means that a node is down, which the client explains.
		err := c.selected().do(ctx, s, func(nodes control.Controller) error { return nodes.PrintStatus(ctx) })
		if err != nil && err != ExitError(1) {
			return err
		}
	}
	return c.client.query(ctx, s, "status")
}

// neverStarted reports whether there is certainly no cluster. In doubt, the run reports what is wrong.
func (c ownCluster) neverStarted(ctx context.Context, s Streams) (bool, error) {
	if nodes, ok := c.hosts.processes(ctx); !ok || slices.ContainsFunc(nodes, started) {
		return false, nil
	}
	// Servers that were started by hand have no PID file, and may be paused or require a login. Client
	// libraries such as gRPC keep only the kernel's words for a refused connection, and not its number.
	mayListen := func(r nodeReply) bool { return !strings.Contains(r.Err, syscall.ECONNREFUSED.Error()) }
	if replies := c.client.askNodes(ctx); len(replies) == 0 || slices.ContainsFunc(replies, mayListen) {
		return false, nil
	}
	// A host with the agent of another release may not have answered.
	if err := c.pusher.pushAgent(ctx, s); err != nil {
		return false, err
	}
	nodes, _ := c.hosts.processes(ctx)
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, started), nil
}

// checkCurrent fails if a node runs a program that has been rebuilt since its start.
func (c ownCluster) checkCurrent(ctx context.Context, s Streams) error {
	if existingCluster(c.options) || c.options.Has(freshSuffix) { // a plan checks the build in each record
		return nil
	}
	return c.hosts.do(ctx, s, func(nodes control.Controller) error { return nodes.CheckCurrent(ctx) })
}

// measuring commands take figures or verdicts from the running cluster.
var measuring = append([]string{"client", "agree", "stall", "conformance"}, option.OnRunningCluster...)

// checkRelease refuses to measure a running cluster that has another version than SERVER_VERSION.
func (c ownCluster) checkRelease(ctx context.Context) error {
	version, _ := option.Release(c.product.name, c.options.Text(option.SERVER_VERSION)) // the build reports a bad one
	if version == "" || !slices.Contains(measuring, c.options.Command()) || existingCluster(c.options) || c.options.Has(freshSuffix) {
		return nil
	}
	nodes, _ := c.hosts.processes(ctx)
	want := serverFile(c.product.name, c.desc.Server.Command)
	for _, n := range nodes {
		if n.Alive() && serverFile(c.product.name, n.Argv) != want {
			return option.About(option.SERVER_VERSION, exit.Usagef("%s: node %d runs another build: stop the cluster, and give the option to up", option.SERVER_VERSION.Is(version), n.Node))
		}
	}
	return nil
}

// serverFile returns the name of the program or jar in a node's command, which has the version.
func serverFile(product string, argv []string) string {
	for _, word := range argv {
		if name := filepath.Base(word); strings.HasPrefix(name, product+"-server") {
			return name
		}
	}
	return ""
}
