package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/render/terminal"
	"raftrig/internal/run/jit"
	"raftrig/loadgen"
	"raftrig/record"
)

// compilers follows the servers' JIT compilers through a run.
type compilers struct {
	members []loadgen.NodeStatus // before any warm-up
	result  record.JIT

	mu    sync.Mutex
	early []loadgen.NodeStatus // the status jit.Window before the measured window
}

// undecided reports that the servers have compilers, and that it is not yet known whether they are warm.
func (c *compilers) undecided() bool { return jit.Present(c.members) && c.result == record.JIT{} }

// warmCompilers applies the run's load until compilation has settled, if that is wanted.
func (r *Run) warmCompilers(ctx context.Context) (err error) {
	r.jit = &compilers{members: r.nodes, result: record.JIT{Cold: jit.Disabled(r.nodes)}}
	// A plan may have restarted the nodes since that run, to empty their logs.
	if l := loadgen.Leading(r.nodes); r.knobs.StillWarm && r.jit.undecided() && l != nil && l.Count > 0 {
		r.jit.result.Continued = true
	}
	if !r.knobs.Settle || !r.jit.undecided() {
		return nil
	}
	const step, noteEvery = "JIT warm-up", 30 * time.Second
	k, fits := r.knobs, r.logSpace()
	defer terminal.Begin(step)()
	note := func(text string) {
		if r.console.json {
			r.console.progress(record.Progress{Line: r.product + ": " + step + text})
		} else {
			r.console.note(step + text)
		}
	}
	note(" until compilation settles, which can take minutes; WARM_JIT=0 measures cold")
	roundAfter := func(answered int64) loadgen.Config {
		return jit.Within(jit.RoundOf(k.Config), func(requests float64) error {
			return fits(float64(answered) + requests + k.Scheduled(0, k.Warmup+k.Measure))
		})
	}
	round := roundAfter(0)
	var full error
	r.jit.result, err = jit.Warmup{
		Priming: r.primingRequests(),
		Load:    func(priming bool) (int64, error) { return r.warmUpRound(ctx, round, priming) },
		Status:  func() []loadgen.NodeStatus { return r.cluster.Ask(ctx) },
		Room: func(answered, last int64) error {
			ahead := jit.Round + k.Warmup + k.Measure
			planned := 1.5 * float64(last) * float64(ahead) / float64(jit.Round) // a closed loop is still speeding up
			if k.Mode == loadgen.Open {
				round = roundAfter(answered)
				planned = round.Scheduled(0, jit.Round) + k.Scheduled(0, k.Warmup+k.Measure)
			}
			full = fits(float64(answered) + planned)
			return full
		},
		Progress: func(loaded time.Duration, lacks string) {
			terminal.Show(terminal.Status{Text: step, Clock: fmt.Sprintf("%.0fs", loaded.Seconds()), Figures: []string{lacks}})
			if !terminal.Live() && loaded%noteEvery == 0 {
				note(fmt.Sprintf(", %.0f s: %s", loaded.Seconds(), lacks))
			}
		},
	}.Run(ctx, r.jit.members)
	if err != nil {
		return err
	}
	if l := loadgen.Leading(r.jit.members); full != nil && l != nil && l.Count > 0 {
		return full // earlier runs took the room, and a plan then restarts the cluster
	}
	r.awaitLastWrites(ctx)
	return r.awaitLeader(ctx)
}

// primingRequests returns how many requests the cluster still lacks to have run its rare code.
func (r *Run) primingRequests() int64 {
	leader := loadgen.Leading(r.nodes)
	if r.can.PrimingRequests == nil || leader == nil {
		return 0
	}
	return r.can.PrimingRequests(r.knobs.MeanSize()) - int64(leader.Count)
}

// warmUpRound applies a load that is not recorded, and returns how many requests were answered.
func (r *Run) warmUpRound(ctx context.Context, load loadgen.Config, priming bool) (int64, error) {
	// After an election, the node that will lead the run must still warm up as the leader.
	want := r.knobs.Leader
	if now, _ := cluster.Leader(r.cluster.Ask(ctx)); now != want && loadgen.StatusOf(r.jit.members, want).Leads {
		_, _ = r.cluster.Transfer(ctx, want) // awaitLeader reports a lasting failure
	}
	if priming {
		load = jit.PrimingOf(load, r.primingRequests(), cmp.Or(r.emulation.conditions, new(record.Conditions)).BitsPerS)
	}
	load.First = firstWrite(time.Now())
	rig, err := loadgen.New(load, r.dialMembers, loadgen.Options{})
	if err != nil {
		return 0, err
	}
	defer context.AfterFunc(ctx, rig.Abort)()
	watch := r.watchSpace(ctx, rig.Stop)
	res, err := rig.Run()
	if err = cmp.Or(err, watch.end()); err != nil {
		return 0, err
	}
	if fault := res.Run.Rig.Fault; fault != "" {
		return 0, errors.New(fault)
	}
	return res.Run.Measured.OK, nil
}

// awaitLastWrites waits until the leader's count stands still. An overloaded round leaves writes
// behind, which must not count as the run's.
func (r *Run) awaitLastWrites(ctx context.Context) {
	var count uint64
	r.cluster.Await(ctx, cluster.ChangeTimeout, func(nodes []loadgen.NodeStatus) bool {
		before, l := count, loadgen.Leading(nodes)
		if l != nil {
			count = l.Count
		}
		return l != nil && count == before
	})
}

// observeCompilers reads the compilers' counters during a warm-up of fixed length.
func (r *Run) observeCompilers(context.Context) (observer, error) {
	c, warmup := r.jit, r.knobs.Warmup
	if !c.undecided() || warmup < jit.Window {
		return observer{}, nil
	}
	return observer{begin: func(time.Time) {
		timer := time.AfterFunc(warmup-jit.Window, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.early = r.cluster.Ask(r.loading)
		})
		context.AfterFunc(r.loading, func() { timer.Stop() })
	}}, nil
}

// judgeCompilers records whether the servers were warm.
func (r *Run) judgeCompilers(_ context.Context, run *record.Run) {
	c, warmup := r.jit, r.knobs.Warmup
	if !jit.Present(c.members) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	last := jit.Span{From: c.early, To: r.window.opened, Length: min(warmup, jit.Window)}
	if lacks := last.Unsettled(c.members, run.Warmup.OK); c.undecided() && lacks != "" {
		c.result.Cold = fmt.Sprintf("a warm-up of %v did not show that JIT compilation had settled (%s): use WARM_JIT=1", warmup, lacks)
	}
	measured := jit.Span{From: r.window.opened, To: r.window.closed, Length: time.Duration(run.MeasuredS * 1e9)}
	run.JIT = jit.Judge(c.result, measured, r.window.late, run.Script != "")
}
