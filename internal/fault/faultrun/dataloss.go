package faultrun

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/fault/outage"
	"raftrig/internal/system/wait"
)

// startTime is how long nodes may take to start, before their election timeouts begin.
const startTime = 5 * time.Second

// seed returns the seed of the nth step of a kind. Other kinds of steps do not affect it, so it
// stays the same while a script is reduced.
func (r *Run) seed(n int) uint64 { return rand.NewPCG(r.Seed, uint64(n)).Uint64() }

// powerOff makes the nth power failure of the run, counted from 0.
func (r *Run) powerOff(ctx context.Context, f fault.Fault, n, leader int) (func(context.Context) error, error) {
	round := outage.Among(n, f.Nodes, r.Roster.Voters(), leader)
	f.Stalled, f.Delay, f.Share, f.Seed = round.Stall, outage.LastSyncs, round.Share, r.seed(n)
	undo, err := r.Maker.Begin(ctx, f)
	if err != nil || round.First == nil {
		return undo, err
	}
	// A further fault keeps the nodes down that could supply what the first have lost.
	undoRest, err := r.Maker.Begin(ctx, fault.Fault{Kind: fault.Kill, Nodes: fault.Without(f.Nodes, round.First)})
	if err != nil {
		return undo, nil // the power has failed all the same
	}
	return func(ctx context.Context) error {
		err := undo(ctx)
		electing, cancel := context.WithTimeout(r.running, min(r.within(startTime)+3*r.Phase, r.making()/2))
		defer cancel()
		for err == nil && wait.Sleep(electing, askForCalm) && r.leader(r.within(calmTimeout)).Node == 0 {
		}
		return errors.Join(err, undoRest(ctx))
	}, nil
}

// corrupt makes the nth corruption of the run. Damage can stay unnoticed, so the nodes of the
// earlier ones still count.
func (r *Run) corrupt(ctx context.Context, f fault.Fault, n int, earlier []int) (undo func(context.Context) error, damage []string, err error) {
	if err := fault.CorruptsMinority(r.Roster.Voters(), slices.Concat(earlier, f.Nodes)); err != nil {
		return nil, nil, err
	}
	r.news <- func() { // a step that fails may have damaged some of its nodes
		r.corrupted = slices.Concat(r.corrupted, f.Nodes)
		r.excuse(f.Nodes)
	}
	f.Seed = r.seed(n)
	undo, err = r.Maker.Begin(ctx, f)
	if err == nil {
		for _, id := range f.Nodes {
			damage = append(damage, fmt.Sprintf("node %d: %s", id, r.Maker.Damage(ctx, id)))
		}
	}
	return undo, damage, err
}

// excuse notes that nodes have lost data which they rely on, and may refuse to serve.
func (r *Run) excuse(nodes []int) {
	r.excused = slices.Concat(r.excused, fault.Without(nodes, r.excused))
	r.Down = slices.Concat(r.Down, fault.Without(nodes, r.Down))
}

// calmLimit is how long the script waits for steady state, which need not return once a
// majority is excused.
func (r *Run) calmLimit() time.Duration {
	if fault.CorruptsMinority(r.Roster.Voters(), r.excused) != nil {
		return min(r.limit(), r.within(startTime)+3*r.Phase+2*r.within(settled))
	}
	if r.Untimed && r.now()-r.since() >= r.limit() && r.now()-r.unacked < r.within(lingering) { // an outage can only be judged under load
		return min(max(r.limit()+r.postponed, r.timing().Allowance(r.since(), r.now())), r.limit()+maxExtension)
	}
	return r.limit() + r.postponed
}
