// Package powerloss is the command power, which simulates power failures of all nodes under load.
//
// Each node has an in-memory disk that loses whatever was not synced. With DURABLE=synced, every
// acknowledged write must survive. With DURABLE=written, some must be lost, which shows that the test
// can detect a loss. Package rig runs the command in the namespaces of power.Isolate.
package powerloss

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"raftrig/internal/fault/outage"
	"raftrig/internal/fault/power"
	"raftrig/internal/host/inventory"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/internal/system/exit"
	"raftrig/loadgen"
	"raftrig/record"
)

// What a run is, when the knobs do not say otherwise. It lasts until the nodes have
// power again, or its proof waits for them.
var load = spec.Load{
	Mode: spec.Is(loadgen.Closed), Threads: spec.Is(50), Leader: spec.Is(0),
	Warmup: spec.Is[time.Duration](0), Measure: spec.Is(4 * time.Second), DrainTimeout: spec.Is(time.Second),
}

// oneNodeRounds allows for failures that find the node waiting for the sync of another file.
const oneNodeRounds = 3

// quickRounds are the round with slow followers and the one with a slow leader.
const quickRounds = 2

// needSeveralNodes are the options that may not work with a cluster of one node.
var needSeveralNodes = []option.Key{option.CLUSTER, option.NON_VOTERS, option.LEADER, option.READ_FROM, option.FAULTS}

// trial is the power failures of one product.
type trial struct {
	subject  *study.Subject
	eng      *engine.Engine
	progress io.Writer
	runDir   string
	rounds   int
	random   *rand.Rand
	// snapshots says that a node has restarted with a snapshot.
	snapshots bool
	result
}

// Run implements [study.Func].
func Run(ctx context.Context, c *study.Command) (render.Result, error) {
	if c.Options.Given(option.SLO) && c.Options.Has(option.SLO) {
		return nil, option.About(option.SLO, exit.Usagef("SLO: power checks only for lost writes, and judges no latency: omit SLO, or use faults with a power-off step"))
	}
	t := &trial{progress: c.Progress, runDir: filepath.Join(c.Workspace.Root, "run")}
	t.rounds = c.Count(option.ROUNDS, study.Default(c, outage.Rounds, quickRounds), 1, study.MaxRuns)
	seed, size := cmp.Or(c.Seed(), rand.Uint64()), c.Count(option.CLUSTER, 3, 1, inventory.MaxNodes)
	c.Knobs = slices.Concat(spec.Run{Load: load}.Options(), c.Knobs)
	var err error
	if t.subject, err = c.Subject(); err != nil || c.Check {
		return nil, err
	}
	t.eng, t.Product = t.subject.Engine, t.subject.Product
	if t.Skipped = cmp.Or(t.subject.Missing(ctx), power.Lacks()); t.Skipped != "" {
		return &t.result, nil
	}
	t.Seed, t.random = seed, rand.New(rand.NewPCG(seed, 0))
	addsOneNode := !c.Options.Has(option.ROUNDS) && !slices.ContainsFunc(needSeveralNodes, c.Options.Has)
	if c.Quick() {
		leftOut := []string{quick.Fewer(t.rounds, outage.Rounds, "power failures")}
		if addsOneNode {
			addsOneNode, leftOut = false, append(leftOut, "the cluster of one node")
		}
		t.Quick = quick.New("a loss depends on timing, so few power failures can miss an early acknowledgement", leftOut...)
	}
	unlock, err := c.LockHost(ctx, t.subject)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if err = t.run(ctx, size, addsOneNode); err != nil {
		t.Error, err = err.Error(), fmt.Errorf("%s: %w", t.Product, err)
	}
	t.Passed = err == nil
	return &t.result, err
}

func (t *trial) run(ctx context.Context, size int, addsOneNode bool) error {
	t.eng.Out = filepath.Join(t.eng.Out, "power") // they are no results
	err := os.Setenv("TMPDIR", t.runDir)          // its clients must not wait for the command's own lock on the host
	for _, durable := range []string{record.Synced, record.Written} {
		if err == nil {
			err = (&series{trial: t, durable: durable, size: size}).run(ctx)
		}
	}
	if err == nil && addsOneNode { // no other node's sync hides an early acknowledgement
		t.rounds = oneNodeRounds
		if err = (&series{trial: t, durable: record.Synced, size: 1, extraOneNode: true}).run(ctx); err != nil {
			err = option.About(option.CLUSTER, fmt.Errorf("CLUSTER=1, %w", err))
		}
	}
	return err
}
