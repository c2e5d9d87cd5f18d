package rig

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fleet"
	"raftrig/internal/fleet/control"
	"raftrig/internal/option"
)

// push copies the programs to the hosts that lack them.
func (c *call) push() error {
	if err := c.pushTo(c.aside(), control.Selection(c.options.OrDefault(option.NODES)), c.desc.Server.Files...); err != nil {
		return err
	}
	return c.pushTo(c.aside(), control.Clients, c.desc.Client.Files...)
}

func (c *call) pushTo(s Streams, nodes control.Selection, files ...string) error {
	if err := c.checkLogin(); err != nil {
		return err
	}
	key := append([]string{"push", string(nodes), c.options.Text(option.CLUSTER), c.options.Text(option.CLIENTS)}, files...)
	_, err := c.once(strings.Join(key, "\x00"), func() (string, error) { return "", c.hosts().only(nodes).push(c.ctx, s, files) })
	return err
}

func (c *call) start() error {
	if form := strings.Join(c.desc.Client.Form, " "); form != "" {
		err := c.startThen(c.aside())
		if err == nil && c.desc.HTTP {
			c.printf("the nodes have started: up would also wait for a leader\n")
		} else if err == nil {
			c.printf("the nodes are not a cluster yet: run %s, or use up instead of start\n", form)
		}
		return err
	}
	ready := slices.Concat([]string{"leader"}, c.desc.Client.ClusterFlags, c.options.Args(option.NODES), []string{"-wait", "60s"})
	if c.options.From().Int(option.LEADER) > 1 { // the run then needs no transfer
		ready = append(ready, c.options.From().Args(option.LEADER)...)
	}
	return c.withNonVoters(func(s Streams) error { return c.startThen(s, ready...) })
}

func (c *call) up() error {
	if c.desc.Client.Form == nil {
		return nil
	}
	return c.withNonVoters(func(s Streams) error {
		return c.startThen(s, slices.Concat(c.desc.Client.Form, []string{"-hosts", "{peers}"}, c.desc.Client.Flags)...)
	})
}

// startThen starts the nodes and runs a verb of the client that returns when they are
// ready. If either fails, fleet stops what it has started.
func (c *call) startThen(s Streams, ready ...string) error {
	if _, err := c.template(); err != nil {
		return err
	}
	if err := c.refuseUntaken(); err != nil {
		return err
	}
	if c.line().Int(option.SPARES) != 0 {
		if err := c.changesMembers(); err != nil {
			return err
		}
	}
	if err := c.Supports(c.ctx); err != nil {
		return err
	}
	if why := c.desc.Missing; why != "" {
		return fmt.Errorf("no %s server: %s", c.Name, why)
	}
	if why := cmp.Or(c.LacksMemory(c.ctx), c.LacksRoomForGroups(c.ctx)); why != "" {
		return fmt.Errorf("the nodes cannot start: %s", why)
	}
	setup, err := c.setup()
	if err != nil {
		return err
	}
	server, err := c.prepareData()
	if err == nil {
		err = c.startBeside()
	}
	if err != nil {
		return err
	}
	c.warnOfIgnored()
	if note := c.desc.Server.StartNote; note != "" {
		c.note("%s", note)
	}
	data := c.dataOf(server)
	if setup != nil {
		server = c.takeEnvironment(server, setup)
	}
	return c.nodes().start(c.ctx, s, c.desc.Server.StartFlags, func(r *control.StartRequest) {
		r.Command, r.Setup, r.Options = server, setup, c.serverOptions()
		r.Data, r.Sidecar = cmp.Or(data, r.Data), cmp.Or(c.desc.Sidecar.Name, r.Sidecar)
		if len(ready) > 0 {
			r.Ready = append([]string{c.desc.Client.Program}, ready...)
		}
		// A node on empty data seldom fails once it has its port, and the wait for a leader notices that too.
		if c.options.Has(fresh) && len(ready) > 0 && c.builtIn() {
			r.Port = cmp.Or(c.desc.Server.Port, r.Port)
		}
		if c.lists(ifMarked+c.desc.Server.Data) && !c.options.Has(fresh) {
			r.Claim = c.desc.Server.Data
		}
	})
}

// dataOf returns the data folder in a server's command, or "" if its log is in memory.
func (c *call) dataOf(server []string) string {
	suffix := c.line().Text(fresh)
	data := c.desc.Server.Data + suffix
	if c.managedData() == data || slices.ContainsFunc(server, func(word string) bool { return word == data || strings.HasSuffix(word, "="+data) }) {
		return data
	}
	return ""
}

func (c *call) stop() error {
	request := control.StopRequest{KeepSize: c.options.Has(again), Last: c.leaderLast()}
	if !request.KeepSize && c.disposable() {
		request.Grace = time.Second
	}
	err := c.nodes().stop(c.ctx, c.Streams, request)
	if !c.options.Has(option.NODES) { // otherwise the remaining nodes need it
		err = cmp.Or(err, c.stopBeside())
	}
	if after := c.desc.Server.AfterStop; err == nil && after != nil {
		err = c.hosts().only(control.Selection(c.options.OrDefault(option.NODES))).exec(c.ctx, c.Streams, after...)
	}
	return err
}

// leaderLast returns the leader if it must stop after its followers, because it would otherwise try for
// seconds to hand over to nodes that are ending. It is 0 if not, or if the cluster names no leader in time.
func (c *call) leaderLast() int {
	if !c.desc.Server.HandsOver || c.existing() || c.options.Has(option.NODES) || len(c.liveNodes()) < 2 {
		return 0
	}
	ctx, cancel := context.WithTimeout(c.ctx, cluster.AskTimeout)
	defer cancel()
	probe := *c
	probe.ctx = ctx
	for _, n := range probe.answers() {
		if n.Leads {
			return n.Node
		}
	}
	return 0
}

// disposable reports whether a stop need not wait for a clean shutdown, because all that the nodes
// leave is removed next. A user's own server may have more to clean up.
func (c *call) disposable() bool {
	suffix := c.line().Text(fresh)
	return suffix != "" && !c.options.Has(option.NODES) && c.uses == nil && c.desc.Server.Leftovers == nil
}

// stopAll ignores NODES.
func (c *call) stopAll() error {
	p, err := c.With("NODES=")
	if err != nil {
		return err
	}
	return p.Step(c.ctx, c.aside(), "stop")
}

// sidecar returns the hosts of the process that the product keeps beside its clients, if it has one.
func (c *call) sidecar() (_ hosts, ok bool) {
	return c.hosts().of(c.desc.Sidecar.Name).only(control.Clients), c.desc.Sidecar.Name != ""
}

func (c *call) startBeside() error {
	sidecar, ok := c.sidecar()
	if !ok {
		return nil
	}
	return sidecar.start(c.ctx, c.quiet(), nil, func(r *control.StartRequest) { r.Command = c.desc.Sidecar.Command })
}

func (c *call) stopBeside() error {
	sidecar, ok := c.sidecar()
	if !ok {
		return nil
	}
	return sidecar.stop(c.ctx, c.quiet(), control.StopRequest{})
}

// logLines is how many lines of each log are shown. A negative N shows all.
func (c *call) logLines() int {
	lines, _ := strconv.Atoi(c.options.OrDefault(option.N)) // the option's row has checked it
	return lines
}

func (c *call) logsBeside() error {
	sidecar, ok := c.sidecar()
	if !ok {
		return nil
	}
	c.printf("%s:\n", sidecar.product)
	return sidecar.logs(c.ctx, c.Streams, c.logLines())
}

func (c *call) logs() error {
	if !c.options.Has(option.NODES) {
		if err := c.logsBeside(); err != nil {
			return err
		}
	}
	return c.nodes().logs(c.ctx, c.Streams, c.logLines())
}

func (c *call) signal() error {
	return c.nodes().do(c.ctx, c.Streams, func(nodes control.Controller) error {
		sig, err := fleet.ParseSignal(c.options.Text(option.SIG))
		if err != nil {
			return UsageError{Err: err}
		}
		return nodes.Signal(c.ctx, sig)
	})
}

func (c *call) pull() error {
	return c.hosts().of("").do(c.ctx, c.Streams, func(client control.Controller) error { return client.Pull(c.ctx, c.out()) })
}

func (c *call) status() error {
	if c.options.On(option.JSON) || c.Result != nil {
		return c.answer("status", "-json")
	}
	if !c.options.On(option.FOREIGN) && !c.existing() {
		if err := c.pushTo(c.quiet(), control.AllNodes, c.Bin("fleet")); err != nil {
			return err
		}
		// Status 1 means that a node is down, which the client explains.
		err := c.nodes().do(c.ctx, c.Streams, func(nodes control.Controller) error { return nodes.PrintStatus(c.ctx) })
		if err != nil && err != ExitError(1) {
			return err
		}
	}
	return c.query("status")
}

// query runs a verb of the client that is about the cluster.
func (c *call) query(verb string, args ...string) error {
	return c.onClient(slices.Concat([]string{verb}, c.desc.Client.ClusterFlags, args))
}

// onClient runs the client on its host, to which it is pushed first. It then fetches the files
// that the client has written to the paths in pull.
func (c *call) onClient(args []string, pull ...string) error {
	if err := c.pushTo(c.quiet(), control.Clients, c.desc.Client.Files...); err != nil {
		return err
	}
	streams := c.Streams
	if slices.Contains(args, resultFlag) {
		streams = c.ToResult()
	}
	return c.hosts().client(c.ctx, streams, control.ClientRequest{
		Command: append([]string{c.desc.Client.Program}, args...),
		Pull:    pull,
		Leased:  pull != nil && c.options.Has(fresh),
	})
}
