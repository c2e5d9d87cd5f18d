// Package engine builds, starts and loads one product for the runner in package study. It makes
// one run at a time, each on a settled cluster.
package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render/terminal"
	"raftrig/internal/run/clienterror"
	"raftrig/internal/system/wait"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/rig"
	"raftrig/sweep/ladder"
)

// Engine is one product with the options of a command.
type Engine struct {
	// Product lacks Knobs and Started. The engine's own methods add them.
	*rig.Product
	// Out is the folder of the records.
	Out string
	// Knobs are variables of every run, NAME=value.
	Knobs []string
	// Started is how the nodes were started, apart from Knobs.
	Started spec.Servers
	// Settle is the time that a cluster gets to become healthy before a run, and Rest the idle
	// time between two runs on one cluster.
	Settle, Rest time.Duration
	// Notes receives the warnings of the servers and the notices of the client.
	Notes io.Writer
	// Again tells that the user does not want to wait for a run that has been
	// interrupted; it may be nil.
	Again <-chan struct{}

	// pace of the first run, which the others keep: what a host has to spare just
	// then must not decide between them.
	pace spec.Value[loadgen.Pace]
	// used is set once the current cluster has had a run, after which it gets a pause.
	used   bool
	warned []string
	// sides are the variables that Variant has returned, which are the user's.
	sides []option.Var
}

// Point is one setting of the load, run once.
type Point struct {
	// Load overrides the knobs of all runs. Ready may still change it.
	Load spec.Load
	// Name goes before what is wrong with the run.
	Name string
	// Down are nodes that are stopped before the run, and stay down.
	Down []int
	// Ready sees the nodes when the cluster is settled; its error ends all.
	Ready func([]Node) error
	// Second hears each second of the run as it ends.
	Second func(record.Second)
	// Waited, if not nil, is increased by the time that the client waits for the host's lock.
	Waited *time.Duration
}

// Result of a point: its record, also as a row, which has the record's path.
type Result struct {
	*record.Run
	Row ladder.Row
}

// ErrInterrupted: ctx ended.
var ErrInterrupted = errors.New("interrupted")

// New returns the engine of a product, with the defaults of SETTLE and PAUSE.
func New(p *rig.Product, knobs []string) (*Engine, error) {
	_, err := p.With(knobs...)
	return &Engine{
		Product: p, Out: filepath.Join(p.Root, "results", p.Name), Knobs: knobs,
		Settle: 30 * time.Second, Rest: 2 * time.Second, Notes: io.Discard,
	}, err
}

// Options returns those of all runs, from all sources.
func (e *Engine) Options() option.Set { return e.Product.Options().With(e.Knobs...) }

// One runs a point on the current cluster. With an error, the result may still have the
// record of a run that ended early.
func (e *Engine) One(ctx context.Context, p *Point) (Result, error) {
	defer terminal.Begin("waiting for a healthy cluster")()
	if e.used {
		wait.Sleep(ctx, e.Rest)
	}
	r, err := e.oneWithSpace(ctx, p)
	e.used = true
	if err != nil && ctx.Err() != nil {
		err = ErrInterrupted
	}
	return r, err
}

func (e *Engine) one(ctx context.Context, p *Point) (Result, error) {
	nodes, err := e.settled(ctx, p.Down != nil || e.Options().On(option.DEGRADED))
	if err == nil && p.Ready != nil {
		err = p.Ready(nodes)
	}
	load := p.Load
	if err == nil && p.Down != nil {
		load.Degraded.Set(true)
		err = e.failOver(ctx, p.Down)
	}
	if err != nil {
		return Result{}, err
	}
	var waiting time.Time
	run, path, err := e.client(ctx, load, func(x record.Progress) {
		if x.Second == nil {
			fmt.Fprintln(e.Notes, x.Line)
			waiting = cmp.Or(waiting, time.Now()) // a wait may have several notices
			return
		}
		if !waiting.IsZero() && p.Waited != nil { // the wait ended before this first second
			*p.Waited += max(0, time.Since(waiting)-time.Second)
			waiting = time.Time{}
		}
		if p.Second != nil {
			p.Second(*x.Second)
		}
	})
	r := Result{Run: run}
	if err == nil {
		if r.Row = ladder.FromRun(run); r.Row.Interrupted() {
			err = fmt.Errorf("the client was interrupted: %s", path)
		}
		r.Row.Record = path
	}
	if run != nil && strings.HasPrefix(run.Rig.Fault, clienterror.ErrNoSpace.Error()) { // the same error as for a run that was refused
		return r, clienterror.New(clienterror.Code(clienterror.ErrNoSpace), run.Rig.Fault)
	}
	if err != nil && p.Name != "" {
		err = fmt.Errorf("%s: %w", p.Name, err)
	}
	return r, err
}
