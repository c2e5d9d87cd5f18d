package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/render/terminal"
	"raftrig/internal/run/jit"
	"raftrig/loadgen"
	"raftrig/record"
)

// jitWarmer applies the run's load in rounds that are not recorded, until the servers' JIT
// compilers have settled.
type jitWarmer struct {
	conn       *connection
	leaders    *leadership
	console    *console
	space      logSpace
	load       loadgen.Config     // of the measured run
	wantLeader int                // 0 for any
	conditions *record.Conditions // nil if none are emulated
}

const (
	jitStep = "JIT warm-up"
	// jitNoteEvery spaces the notes on the warm-up's progress where no terminal shows it.
	jitNoteEvery = 30 * time.Second
	// closedLoopSpeedUp is how much faster a closed loop may still become while it warms up.
	closedLoopSpeedUp = 1.5
)

// run warms up the cluster, and establishes its leader again afterwards.
func (w jitWarmer) run(ctx context.Context) (record.JIT, error) {
	before, fits := w.leaders.nodes, w.space.limit()
	defer terminal.Begin(jitStep)()
	w.note(" until compilation settles, which can take minutes; WARM_JIT=0 measures cold")

	// A round must leave enough room in the nodes' logs for the measured run.
	runLength := w.load.Warmup + w.load.Measure
	roundAfter := func(answered int64) loadgen.Config {
		return jit.Within(jit.RoundOf(w.load), func(requests float64) error {
			return fits(float64(answered) + requests + w.load.Scheduled(0, runLength))
		})
	}
	round := roundAfter(0)
	var errNoRoom error
	load := func(priming bool) (int64, error) {
		answered, shortest, err := w.applyRound(ctx, round, priming)
		if product := w.conn.target.Product; round.Mode == loadgen.Closed && !product.OneRequest && answered > 0 {
			round.Threads = min(jit.Threads(w.load, shortest), cmp.Or(product.MaxInflight, loadgen.MaxSlots))
		}
		return answered, err
	}
	result, err := jit.Warmup{
		Priming: w.primingRequests(),
		Load:    load,
		Status:  func() []loadgen.NodeStatus { return w.conn.cluster.Ask(ctx) },
		Room: func(answered, inLastRound int64) error {
			planned := closedLoopSpeedUp * float64(inLastRound) * float64(jit.Round+runLength) / float64(jit.Round)
			if w.load.Mode == loadgen.Open {
				round = roundAfter(answered)
				planned = round.Scheduled(0, jit.Round) + w.load.Scheduled(0, runLength)
			}
			errNoRoom = fits(float64(answered) + planned)
			return errNoRoom
		},
		Progress: w.showProgress,
	}.Run(ctx, before)
	if err != nil {
		return result, err
	}
	if leader := loadgen.Leading(before); errNoRoom != nil && leader != nil && leader.Count > 0 {
		return result, errNoRoom // earlier runs took the room, and a plan then restarts the cluster
	}
	awaitLastWrites(ctx, w.conn.cluster)
	return result, w.leaders.establish(ctx)
}

// note prints the name of the step, followed by text.
func (w jitWarmer) note(text string) {
	if w.console.json {
		w.console.progress(record.Progress{Line: w.console.product + ": " + jitStep + text})
	} else {
		w.console.note(jitStep + text)
	}
}

func (w jitWarmer) showProgress(elapsed time.Duration, unsettled string) {
	terminal.Show(terminal.Status{Text: jitStep, Clock: fmt.Sprintf("%.0fs", elapsed.Seconds()), Figures: []string{unsettled}})
	if !terminal.Live() && elapsed%jitNoteEvery == 0 {
		w.note(fmt.Sprintf(", %.0f s: %s", elapsed.Seconds(), unsettled))
	}
}

// primingRequests returns how many more requests the cluster needs to have run its rarely used code.
func (w jitWarmer) primingRequests() int64 {
	leader := loadgen.Leading(w.leaders.nodes)
	if w.conn.can.PrimingRequests == nil || leader == nil {
		return 0
	}
	return w.conn.can.PrimingRequests(w.load.MeanSize()) - int64(leader.Count)
}

// applyRound applies one round of load, and returns how many requests were answered, and their shortest latency.
func (w jitWarmer) applyRound(ctx context.Context, round loadgen.Config, priming bool) (answered int64, shortest time.Duration, _ error) {
	// After an election, the node that will lead the run must still warm up as the leader.
	leader, _ := cluster.Leader(w.conn.cluster.Ask(ctx))
	if leader != w.wantLeader && loadgen.StatusOf(w.leaders.nodes, w.wantLeader).Leads {
		_, _ = w.conn.cluster.Transfer(ctx, w.wantLeader) // run reports a lasting failure at its end
	}
	if priming {
		round = jit.PrimingOf(round, w.primingRequests(), cmp.Or(w.conditions, new(record.Conditions)).BitsPerS)
	}
	round.First = firstWrite(time.Now())
	dial := func(lane loadgen.Wiring) (loadgen.Client, error) {
		lane.WarmupWrites = jit.SparesWrites(w.leaders.nodes)
		return w.conn.dial(lane)
	}
	rig, err := loadgen.New(round, dial, loadgen.Options{})
	if err != nil {
		return 0, 0, err
	}
	defer context.AfterFunc(ctx, rig.Abort)()
	watch := w.space.watch(ctx, rig.Stop)
	res, err := rig.Run()
	if err = cmp.Or(err, watch.end()); err != nil {
		return 0, 0, err
	}
	if fault := res.Run.Rig.Fault; fault != "" {
		return 0, 0, errors.New(fault)
	}
	return res.Run.Measured.OK, shortestWrite(&res.Run), nil
}

// shortestWrite returns the shortest latency of a round's writes, or of its reads if it has no writes.
func shortestWrite(run *record.Run) time.Duration {
	latency, writes := run.Writes()
	if writes == 0 {
		latency = run.Latency
	}
	h, err := latency.Decode()
	if err != nil {
		return 0
	}
	return time.Duration(h.Min())
}

// awaitLastWrites waits until the leader's count stands still. An overloaded round leaves writes
// behind, which must not count as the run's.
func awaitLastWrites(ctx context.Context, c *cluster.Cluster) {
	var count uint64
	c.Await(ctx, cluster.ChangeTimeout, func(nodes []loadgen.NodeStatus) bool {
		before, l := count, loadgen.Leading(nodes)
		if l != nil {
			count = l.Count
		}
		return l != nil && count == before
	})
}
