package rig

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/cluster"
	"raftrig/internal/option"
)

// push copies the programs to the hosts that lack them.
func (c *call) push() error {
	if err := c.pushTo(c.aside(), c.options.OrDefault(option.NODES), c.desc.Server.Files...); err != nil {
		return err
	}
	return c.pushTo(c.aside(), "client", c.desc.Client.Files...)
}

func (c *call) pushTo(s Streams, nodes string, files ...string) error {
	if err := c.checkLogin(); err != nil {
		return err
	}
	args := append([]string{"push", "-product", c.Name, "-nodes", nodes}, files...)
	_, err := c.once(strings.Join(append(args, c.options.Text(option.CLUSTER), c.options.Text(option.CLIENTS)), "\x00"), func() (string, error) { return "", c.fleet(s, args...) })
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
	args := c.desc.Server.StartFlags
	if name := c.desc.Sidecar.Name; name != "" {
		args = slices.Concat(args, []string{"-beside", name})
	}
	data := c.dataOf(server)
	if setup != nil {
		server = c.takeEnvironment(server, setup)
		file, err := c.writeSetup(setup)
		defer os.Remove(file)
		if err != nil {
			return err
		}
		s, args = s.aside(), slices.Concat(args, []string{"-setup", file})
	}
	// A node on empty data seldom fails once it has its port, and the wait for a leader notices that too.
	if port := c.desc.Server.PortText; c.options.Has(fresh) && len(ready) > 0 && c.builtIn() && port != "" {
		args = slices.Concat(args, []string{"-port", port})
	}
	if data != "" {
		args = slices.Concat(args, []string{"-data", data})
	}
	if data := c.desc.Server.Data; c.lists(ifMarked+data) && !c.options.Has(fresh) {
		args = slices.Concat(args, []string{"-claim", data})
	}
	args = slices.Concat(args, []string{"-options", c.serverOptions(), "--"}, server)
	if len(ready) > 0 {
		args = slices.Concat(args, []string{"--", c.desc.Client.Program}, ready)
	}
	return c.nodes(s, "start", args...)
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
	var args []string
	if c.options.Has(again) {
		args = []string{"-again"}
	} else if c.disposable() {
		args = []string{"-timeout", "1s"}
	}
	err := c.nodes(c.aside(), "stop", append(args, c.leaderLast()...)...)
	if !c.options.Has(option.NODES) { // otherwise the remaining nodes need it
		err = cmp.Or(err, c.stopBeside())
	}
	if after := c.desc.Server.AfterStop; err == nil && after != nil {
		err = c.fleet(c.aside(), append([]string{"exec", "-product", c.Name, "-nodes", c.options.OrDefault(option.NODES), "--"}, after...)...)
	}
	return err
}

// leaderLast returns the flag that stops the leader after its followers, if it would otherwise try for
// seconds to hand over to nodes that are ending. A cluster that names no leader in time stops all at once.
func (c *call) leaderLast() []string {
	if !c.desc.Server.HandsOver || c.existing() || c.options.Has(option.NODES) || len(c.liveNodes()) < 2 {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.ctx, cluster.AskTimeout)
	defer cancel()
	probe := *c
	probe.ctx = ctx
	for _, n := range probe.answers() {
		if n.Leads {
			return []string{"-last", strconv.Itoa(n.Node)}
		}
	}
	return nil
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

// beside runs a verb of fleet for the process that the product keeps on the client's
// host, if it has one.
func (c *call) beside(s Streams, verb string, args ...string) error {
	name := c.desc.Sidecar.Name
	if name == "" {
		return nil
	}
	return c.fleet(s, append([]string{verb, "-product", name, "-nodes", "client"}, args...)...)
}

func (c *call) startBeside() error {
	return c.beside(c.quiet(), "start", append([]string{"--"}, c.desc.Sidecar.Command...)...)
}

func (c *call) stopBeside() error { return c.beside(c.quiet(), "stop") }

func (c *call) logsBeside() error {
	if name := c.desc.Sidecar.Name; name != "" {
		c.printf("%s:\n", name)
	}
	return c.beside(c.aside(), "logs", c.options.Args(option.N)...)
}

func (c *call) logs() error {
	if !c.options.Has(option.NODES) {
		if err := c.logsBeside(); err != nil {
			return err
		}
	}
	return c.nodes(c.Streams, "logs", c.options.Args(option.N)...)
}

func (c *call) status() error {
	if c.options.On(option.JSON) || c.Result != nil {
		return c.answer("status", "-json")
	}
	if !c.options.On(option.FOREIGN) && !c.existing() {
		if err := c.pushTo(c.quiet(), "all", c.Bin("fleet")); err != nil {
			return err
		}
		// Status 1 means that a node is down, which the client explains.
		if err := c.nodes(c.aside(), "status"); err != nil && err != ExitError(1) {
			return err
		}
	}
	return c.query("status")
}

// query runs a verb of the client that is about the cluster.
func (c *call) query(verb string, args ...string) error {
	return c.onClient(nil, slices.Concat([]string{verb}, c.desc.Client.ClusterFlags, args))
}

// onClient runs the client on its host, to which it is pushed first.
func (c *call) onClient(fleetFlags, args []string) error {
	if err := c.pushTo(c.quiet(), "client", c.desc.Client.Files...); err != nil {
		return err
	}
	streams := c.Streams
	if slices.Contains(args, resultFlag) {
		streams = c.ToResult()
	}
	return c.fleet(streams, slices.Concat([]string{"client", "-product", c.Name}, fleetFlags, []string{"--", c.desc.Client.Program}, args)...)
}
