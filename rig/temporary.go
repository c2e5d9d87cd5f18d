package rig

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"raftrig/internal/fleet/control"
	"raftrig/internal/host/wire"
	"raftrig/internal/option"
	"raftrig/internal/system/osfile"
	"raftrig/record"
)

// OnCluster calls use with the product's cluster. If none has been started and nothing listens
// at the nodes' addresses, it starts a temporary one as Fresh does, and says so on s.Stderr.
// A cluster that up has started is not replaced if it has died. check is called first, and may
// refuse either case.
func (p *Product) OnCluster(ctx context.Context, s Streams, check func(temporary bool) error, use func(*Product, Streams) error) error {
	all, err := p.With("NODES=")
	if err != nil {
		return err
	}
	c, err := all.call(ctx, s.aside())
	if err == nil {
		err = cmp.Or(c.supportsApply(), c.supportsGroups()) // before the build
	}
	if err != nil {
		return err
	}
	turn, err := c.claimUnstarted()
	if err != nil {
		return err
	}
	defer turn.close()
	if turn != nil {
		if err := c.Supports(ctx); err != nil { // before the build, which check may start
			return err
		}
	}
	switch err := check(turn != nil); {
	case err != nil:
		return err
	case turn == nil:
		return use(p, s)
	}
	return c.onTemporary(turn, use)
}

func (c *call) onTemporary(turn *turn, use func(*Product, Streams) error) error {
	if c.desc.Missing != "" { // the build has said what
		return fmt.Errorf("no %s cluster is running, and this host cannot build its server", c.Name)
	}
	if c.options.From(option.PrivateFleet).Has(option.TOPOLOGY) { // it cannot see the clusters outside
		c.notef("starting a temporary %s cluster on empty data, in this command's private fleet", c.Name)
	} else {
		c.notef("no %s cluster is running: starting a temporary one on empty data (up starts one that stays)", c.Name)
	}
	var used *Product
	var result error
	// The standard output is the run's alone, as on any other cluster.
	err := c.freshInTurn(c.ctx, Streams{Stderr: c.Stderr, Again: c.Again}, turn, func(p *Product) error {
		used, result = p, use(p, c.Streams)
		return nil
	})
	if left := (LeftError{}); errors.As(err, &left) {
		return left // an exit status beside it would hide it
	}
	if used == nil || err != nil {
		return cmp.Or(c.ctx.Err(), err)
	}
	c.notef("stopped the temporary %s cluster", c.Name)
	return result
}

// notef tells the user what the command does. For a program, the standard error has JSON lines.
func (c *call) notef(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	switch {
	case c.Stderr == nil:
	case c.options.On(option.JSON):
		_ = json.NewEncoder(c.Stderr).Encode(record.Progress{Line: text})
	default:
		fmt.Fprintln(c.Stderr, "raftrig:", text)
	}
}

// claimUnstarted returns the turn if a cluster is to be started, and otherwise nil.
func (c *call) claimUnstarted() (*turn, error) {
	if c.options.On(option.FOREIGN) || c.existing() || c.desc.Server.Command == nil || c.ownsClient() {
		return nil, nil
	}
	if c.options.Has(fresh) { // a hook runs this client for the command that has the turn
		return nil, nil
	}
	if err := c.build("measurer"); err != nil {
		return nil, err
	}
	turn, err := c.takeTurn(true)
	if errors.Is(err, os.ErrPermission) && osfile.Exists(filepath.Dir(c.turnFile())) { // the cluster is another user's
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	unstarted, err := c.unstarted()
	if err = cmp.Or(c.ctx.Err(), err); err != nil || !unstarted {
		turn.close()
		return nil, err
	}
	return turn, nil
}

// ownsClient reports whether the Makefile has replaced client, or starts a cluster for it.
func (d *description) ownsClient() bool {
	seen := map[string]bool{}
	var starts func(target string) bool
	starts = func(target string) bool {
		visited := seen[target]
		seen[target] = true
		return target == "up" || target == "start" || !visited && slices.ContainsFunc(d.desc.Targets[target].Prerequisites, starts)
	}
	return !d.desc.Targets["client"].HasCommonRecipe() || starts("client")
}

// started reports whether a node was started and not stopped, or is one of an existing cluster.
func started(n wire.Status) bool {
	_, _, noPort := net.SplitHostPort(n.Host)
	return n.State != wire.Down || noPort == nil
}

// answer is part of a node's status.
type answer struct {
	Node  int
	Leads bool
	Err   string
}

// answers asks the nodes. It returns none if the client lists none.
func (c *call) answers() (all []answer) {
	var said Capture
	probe := *c
	probe.Streams = said.Streams(nil)
	_ = probe.query("status", "-json") // it fails if a node is down
	if json.Unmarshal(said.Stdout.Bytes(), &all) != nil {
		return nil
	}
	return all
}

// unstarted reports whether there is certainly no cluster. In doubt, the run reports what is wrong.
func (c *call) unstarted() (bool, error) {
	if nodes, ok := c.processes(); !ok || slices.ContainsFunc(nodes, started) {
		return false, nil
	}
	// Servers that were started by hand have no PID file, and may be paused or require a login.
	if answers := c.answers(); len(answers) == 0 ||
		slices.ContainsFunc(answers, func(a answer) bool { return !strings.Contains(a.Err, syscall.ECONNREFUSED.Error()) }) {
		return false, nil
	}
	// A host with the agent of another release may not have answered.
	if err := c.pushTo(c.quiet(), control.AllNodes, c.Bin("fleet")); err != nil {
		return false, err
	}
	nodes, _ := c.processes()
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, started), nil
}
