package faultrun

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"raftrig/internal/fault"
	"raftrig/internal/fault/outage"
	"raftrig/internal/system/wait"
	"raftrig/loadgen"
)

// dataLoss lists the nodes that need not recover. Its slices are replaced and never modified, so a
// worker may keep one that the loop has given it.
type dataLoss struct {
	corrupted []int // by a corrupt step
	damaged   []int // those and any others that have lost data which they rely on, and may refuse to serve
	exempt    []int // those and the nodes that were down before the run
}

func (d *dataLoss) noteDamaged(nodes []int) {
	d.damaged = slices.Concat(d.damaged, fault.Without(nodes, d.damaged))
	d.exempt = slices.Concat(d.exempt, fault.Without(nodes, d.exempt))
}

func (d *dataLoss) noteCorrupted(nodes []int) {
	d.corrupted = slices.Concat(d.corrupted, nodes)
	d.noteDamaged(nodes)
}

// destructiveFaults injects the faults that destroy data. It is safe for concurrent use, and its methods block.
type destructiveFaults struct {
	maker   fault.Maker
	status  *statusClient
	limits  *limits
	roster  *Roster
	running context.Context // ends when the script stops
	seed    uint64
}

// seedOf returns the seed of the nth step of a kind. Other kinds of steps do not affect it, so it
// stays the same while a script is reduced.
func (d *destructiveFaults) seedOf(n int) uint64 { return rand.NewPCG(d.seed, uint64(n)).Uint64() }

// powerOff injects the nth power failure of the run, counted from 0.
func (d *destructiveFaults) powerOff(ctx context.Context, f fault.Fault, n, leader int) (undoFunc, error) {
	round := outage.Among(n, f.Nodes, d.roster.Voters(), leader)
	f.Stalled, f.Delay, f.Share, f.Seed = round.Stall, outage.LastSyncs, round.Share, d.seedOf(n)
	powerOn, err := d.maker.Begin(ctx, f)
	if err != nil || round.First == nil {
		return powerOn, err
	}
	// A further fault keeps the nodes down that could supply what the first have lost.
	startRest, err := d.maker.Begin(ctx, fault.Fault{Kind: fault.Kill, Nodes: fault.Without(f.Nodes, round.First)})
	if err != nil {
		return powerOn, nil // the power has failed all the same
	}
	return func(ctx context.Context) error {
		err := powerOn(ctx)
		if err == nil {
			d.awaitLeader()
		}
		return errors.Join(err, startRest(ctx))
	}, nil
}

// awaitLeader waits for an election among restarted nodes. It leaves half of the operation's time
// for starting the others.
func (d *destructiveFaults) awaitLeader() {
	ctx, cancel := context.WithTimeout(d.running, min(d.limits.coldStart(), d.limits.operation()/2))
	defer cancel()
	for wait.Sleep(ctx, pollPeriod) {
		if loadgen.Leading(d.status.pollWithin(context.Background(), d.limits.extend(pollTimeout))) != nil {
			return
		}
	}
}

// corrupt injects the nth corruption of the run, and describes the damage. Damage can stay unnoticed,
// so the earlier corruptions' nodes still count toward the minority that may be hit. announce is called
// before any damage is done, because a step that fails may have damaged some of its nodes.
func (d *destructiveFaults) corrupt(ctx context.Context, f fault.Fault, n int, earlier []int, announce func()) (undo undoFunc, damage []string, err error) {
	if err := fault.CorruptsMinority(d.roster.Voters(), slices.Concat(earlier, f.Nodes)); err != nil {
		return nil, nil, err
	}
	announce()
	f.Seed = d.seedOf(n)
	undo, err = d.maker.Begin(ctx, f)
	if err == nil {
		for _, id := range f.Nodes {
			damage = append(damage, fmt.Sprintf("node %d: %s", id, d.maker.Damage(ctx, id)))
		}
	}
	return undo, damage, err
}
