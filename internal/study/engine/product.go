package engine

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/system/wait"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/rig"
)

// with returns the product with the knobs of all runs, the variables that its nodes were
// started with, and vars.
func (e *Engine) with(vars ...option.Var) (*rig.Product, error) {
	return e.With(slices.Concat(e.Knobs, option.Strings(e.Started.Vars()), option.Strings(vars))...)
}

// Output carries out a command of the product and returns what it printed, which with FORMAT=json is only
// its result. When ctx ends, the command is interrupted, and again with the user's second Ctrl-C.
func (e *Engine) Output(ctx context.Context, command string, vars ...option.Var) (stdout string, err error) {
	p, err := e.with(vars...)
	if err != nil {
		return "", err
	}
	var said rig.Capture
	streams := said.Streams(e.Again)
	if slices.Contains(vars, option.FORMAT.To("json")) {
		streams.Result, streams.Stdout = streams.Stdout, io.Discard
	}
	err = p.Do(ctx, streams, command)
	return said.Stdout.String(), said.Explain(err)
}

// Make carries out a command, or any target of the product's Makefile, with further
// options. The error is its last message.
func (e *Engine) Make(ctx context.Context, target string, vars ...option.Var) error {
	_, err := e.Output(ctx, target, vars...)
	return err
}

// client runs the load and returns its record and where that lies; also one that
// was cut short because ctx ended: Rig.Interrupted tells.
func (e *Engine) client(ctx context.Context, load spec.Load, progress func(record.Progress)) (*record.Run, string, error) {
	out, err := filepath.Abs(e.Out)
	if err != nil {
		return nil, "", err
	}
	to := out // below the root it counts from there: another host has its own
	if below, err := filepath.Rel(e.Root, out); err == nil && filepath.IsLocal(below) {
		to = below
	}
	// What an outer command was given is not meant for each run, unless it is one of the knobs.
	base := spec.Load{Out: spec.Is(to), Pace: e.pace}
	base.Rate.Clear()
	base.Threads.Clear()
	base.Seed.Clear()
	base.HDROut.Clear()
	user := e.Options()
	vars := spec.Run{Load: base}.Vars(user)
	if e.pace.Inherited() {
		vars = append(vars, user.Get(option.PACE).Var)
	}
	vars = slices.Concat(vars, option.ParseVars(e.Knobs), spec.Run{Load: load, Servers: e.Started}.Vars(user))
	p, err := e.with(vars...)
	if err != nil {
		return nil, "", err
	}
	run, path, err := p.Watch(ctx, e.Again, progress)
	if err != nil {
		return nil, "", err
	}
	e.pace = spec.RecordedPace(run.Knobs.Pace)
	if filepath.Dir(path) != out {
		return nil, "", fmt.Errorf("the record is not in %s but %s: is the disk full?", out, path)
	}
	return run, path, nil
}

// Node is what a node says of itself.
type Node = loadgen.NodeStatus

// Differences of the nodes' programs and settings from those of an earlier run.
func Differences(earlier record.Identity, nodes []Node) []record.Difference {
	var run record.Run
	run.Cluster.ID, run.Cluster.Foreign = cluster.ID(nodes), earlier[record.ExistingCluster] != ""
	for _, n := range nodes {
		nonVoter := slices.ContainsFunc(nodes, func(x Node) bool { return x.Leads && !x.Foreign && slices.Contains(x.Learners, n.Node) })
		run.Cluster.Durable = cmp.Or(run.Cluster.Durable, n.Durable)
		node := record.Node{ID: n.Node, Addr: n.Addr, NonVoter: nonVoter, Settings: secret.Settings(n.Settings), Build: n.Build}
		if n.Err != nil {
			node.Err = n.Err.Error()
		}
		run.Cluster.Nodes = append(run.Cluster.Nodes, node)
	}
	now := run.Identity()
	return slices.DeleteFunc(earlier.Differences(now), func(d record.Difference) bool {
		if d.Name == record.ExistingCluster && d.B == "" { // the status has no addresses
			return true
		}
		return record.ScopeOf(d.Name)&record.OfServers == 0 || d.Column() == "host" // a status describes no host
	})
}

// Nodes asks all nodes.
func (e *Engine) Nodes(ctx context.Context) ([]Node, error) {
	stdout, err := e.Output(ctx, "status", option.JSON.To(true), option.NODES.Cleared())
	// The exit status tells whether all is well; the nodes tell what is not.
	var listed []struct {
		loadgen.NodeStatus
		Err string
	}
	if json.Unmarshal([]byte(stdout), &listed) != nil || len(listed) == 0 {
		return nil, cmp.Or(err, errors.New("status did not list the nodes"))
	}
	nodes := make([]Node, len(listed))
	for i, n := range listed {
		if nodes[i] = n.NodeStatus; n.Err != "" {
			nodes[i].Err = errors.New(n.Err)
		}
	}
	return nodes, nil
}

// Lacks says which kinds of faults cannot be made, and what is missing.
func (e *Engine) Lacks(ctx context.Context, kinds []fault.Kind) (map[fault.Kind]string, error) {
	stdout, err := e.Output(ctx, "lacks", option.KINDS.To(listing.Join(kinds, " ")))
	if err != nil {
		return nil, fmt.Errorf("lacks: %w", err)
	}
	lacks := map[fault.Kind]string{}
	for line := range strings.Lines(stdout) {
		if kind, why, ok := strings.Cut(strings.TrimSpace(line), ": "); ok {
			lacks[fault.Kind(kind)] = why
		}
	}
	return lacks, nil
}

// settled waits until every node answers, all follow one leader and all have
// applied the same. The error says what was still missing after the limit.
func (e *Engine) settled(ctx context.Context, degraded bool) ([]Node, error) {
	var reached uint64
	for began := time.Now(); ; wait.Sleep(ctx, 4*cluster.RetryAfter(began)) { // each request starts processes
		nodes, err := e.Nodes(ctx)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err == nil {
			leader, _ := cluster.Leader(nodes)
			err = cluster.ReadyForLoad(e.upTo(nodes, reached), leader, degraded)
		}
		if err == nil {
			return nodes, nil
		}
		reached = cluster.HighestIndex(nodes)
		if time.Since(began) > e.Settle {
			return nil, fmt.Errorf("the %s cluster is not healthy after %v: %v: see raftrig %s status logs", e.Name, e.Settle, err, e.Argument())
		}
	}
}

// failOver stops some nodes, and waits until the others have settled without them.
func (e *Engine) failOver(ctx context.Context, nodes []int) error {
	if err := e.Make(ctx, "stop", option.NODES.To(listing.Join(nodes, ","))); err != nil {
		return err
	}
	_, err := e.settled(ctx, true)
	return err
}

// upTo ignores what the nodes of an unmodified server have applied beyond the highest index of the
// previous poll, if there was one. Its index may move without any client.
func (e *Engine) upTo(nodes []Node, reached uint64) []Node {
	if reached == 0 || !e.Uses("DURABILITIES") {
		return nodes
	}
	nodes = slices.Clone(nodes)
	for i := range nodes {
		nodes[i].Applied = min(nodes[i].Applied, reached)
	}
	return nodes
}

// Pause suspends a node for a while, and returns for how long. The node is resumed even if ctx ends.
func (e *Engine) Pause(ctx context.Context, node int, d time.Duration) (time.Duration, error) {
	p, err := e.with()
	if err == nil {
		d, err = p.Pause(ctx, node, d)
	}
	if err != nil {
		return 0, fmt.Errorf("pause of node %d: %w", node, err)
	}
	return d, nil
}
