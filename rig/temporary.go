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
	"time"

	"raftrig/fleet"
	"raftrig/record"
)

// OnCluster calls use with the product's cluster. If none has been started and nothing listens
// at the nodes' addresses, it starts a temporary one as Fresh does, and says so on s.Stderr.
// A cluster that has died is not replaced. check is called first, and may refuse either case.
func (p *Product) OnCluster(ctx context.Context, s Streams, check func(temporary bool) error, use func(*Product, Streams) error) error {
	all, err := p.With("NODES=")
	if err != nil {
		return err
	}
	c, err := all.call(ctx, s.aside())
	if err != nil {
		return err
	}
	turn, err := c.claimUnstarted()
	if err != nil {
		return err
	}
	if turn != nil {
		defer turn.Close()
	}
	switch err := check(turn != nil); {
	case err != nil:
		return err
	case turn == nil:
		return use(p, s)
	}
	return c.onTemporary(turn, use)
}

func (c *call) onTemporary(turn *os.File, use func(*Product, Streams) error) error {
	if c.word("missing") != "" { // the build has said what
		return fmt.Errorf("no %s cluster is running, and this host cannot build its server", c.Name)
	}
	if err := c.Supports(c.ctx); err != nil {
		return err
	}
	if _, err := turn.WriteAt([]byte("started\n"), 0); err != nil {
		return err
	}
	c.notef("no %s cluster is running: starting a temporary one on empty data (up starts one that stays)", c.Name)
	var used *Product
	var result error
	// The standard output is the run's alone, as on any other cluster.
	err := c.Fresh(c.ctx, Streams{Stderr: c.Stderr, Again: c.Again}, func(p *Product) error {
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
	return cmp.Or(result, turn.Truncate(0))
}

// notef tells the user what the command does. With JSON=1, the standard error has JSON lines.
func (c *call) notef(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	switch asJSON, _ := c.on("JSON"); {
	case c.Stderr == nil:
	case asJSON:
		_ = json.NewEncoder(c.Stderr).Encode(record.Progress{Line: text})
	default:
		fmt.Fprintln(c.Stderr, "raftrig:", text)
	}
}

// turnFile is locked by the command that has a temporary cluster. It is not empty from
// that cluster's start until it is known to have stopped.
func (c *call) turnFile() string { return filepath.Join(c.Root, "run", c.Name, "temporary") }

// claimUnstarted returns the locked turnFile if a cluster is to be started, and otherwise nil.
func (c *call) claimUnstarted() (*os.File, error) {
	if foreign, _ := c.on("FOREIGN"); foreign || c.existing() || c.fields["server"] == nil || c.ownsClient() {
		return nil, nil
	}
	if err := cmp.Or(c.build("measurer"), os.MkdirAll(filepath.Dir(c.turnFile()), 0o755)); err != nil {
		return nil, err
	}
	turn, err := os.OpenFile(c.turnFile(), os.O_CREATE|os.O_RDWR, 0o644)
	if errors.Is(err, os.ErrPermission) { // the cluster is another user's
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	c.await("another run's temporary cluster", func() bool {
		return syscall.Flock(int(turn.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != syscall.EWOULDBLOCK
	})
	if info, err := turn.Stat(); err == nil && info.Size() > 0 {
		deadline := time.Now().Add(leaseExpiry)
		c.await("the temporary cluster of an aborted run", func() bool {
			nodes, _ := c.processes()
			return !slices.ContainsFunc(nodes, started) || time.Now().After(deadline)
		})
	}
	unstarted, err := c.unstarted()
	if err = cmp.Or(c.ctx.Err(), err); err != nil || !unstarted {
		turn.Close()
		return nil, err
	}
	return turn, nil
}

// leaseExpiry is enough for a host to notice a lost connection and to stop its node.
const leaseExpiry = 30 * time.Second

// await returns when a cluster has stopped, or the command is interrupted.
func (c *call) await(cluster string, stopped func() bool) {
	for first := true; c.ctx.Err() == nil && !stopped(); first = false {
		if first {
			c.notef("waiting for %s to stop", cluster)
		}
		time.Sleep(250 * time.Millisecond)
	}
}

// ownsClient reports whether the Makefile has replaced client, or starts a cluster for it.
func (d *description) ownsClient() bool {
	seen := map[string]bool{}
	var starts func(target string) bool
	starts = func(target string) bool {
		visited := seen[target]
		seen[target] = true
		return target == "up" || target == "start" || !visited && slices.ContainsFunc(d.rules[target].prerequisites, starts)
	}
	return filepath.Base(d.rules["client"].recipeFrom) != "common.mk" || starts("client")
}

// started reports whether a node was started and not stopped, or is one of an existing cluster.
func started(n fleet.Status) bool {
	_, _, noPort := net.SplitHostPort(n.Host)
	return n.State != fleet.Down || noPort == nil
}

// unstarted reports whether there is certainly no cluster. In doubt, the run reports what is wrong.
func (c *call) unstarted() (bool, error) {
	if nodes, ok := c.processes(); !ok || slices.ContainsFunc(nodes, started) {
		return false, nil
	}
	// Servers that were started by hand have no PID file, and may be paused or require a login.
	var said Capture
	probe := *c
	probe.Streams = said.Streams(nil)
	_ = probe.query("status", "-json") // it fails if a node is down
	type answer struct{ Err string }
	var answers []answer
	if json.Unmarshal(said.Stdout.Bytes(), &answers) != nil || len(answers) == 0 ||
		slices.ContainsFunc(answers, func(a answer) bool { return !strings.Contains(a.Err, syscall.ECONNREFUSED.Error()) }) {
		return false, nil
	}
	// A host with the agent of another release may not have answered.
	if err := c.pushTo(c.quiet(), "all", c.Bin("fleet")); err != nil {
		return false, err
	}
	nodes, _ := c.processes()
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, started), nil
}
