package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"raftrig/internal/load/jit"
	"raftrig/internal/text/terminal"
	"raftrig/internal/text/typed"
	"raftrig/loadgen"
	"raftrig/record"
)

// autoBool is a flag that takes auto or a boolean.
type autoBool struct{ given, on bool }

func (b *autoBool) String() string {
	if b == nil || !b.given {
		return "auto"
	}
	return fmt.Sprint(b.on)
}

func (b *autoBool) Set(text string) (err error) {
	if b.given = !strings.EqualFold(text, "auto"); b.given {
		if b.on, err = typed.Bool(text); err != nil {
			return errors.New("expected auto, 1 or 0")
		}
	}
	return nil
}

// compilers follows the servers' JIT compilers through a run.
type compilers struct {
	members []loadgen.NodeStatus
	result  record.JIT

	mu    sync.Mutex
	early []loadgen.NodeStatus // jit.Window before the measured window
	// opened and closed are the status at the ends of the measured window.
	opened, closed []loadgen.NodeStatus
}

func newCompilers(nodes []loadgen.NodeStatus) *compilers {
	return &compilers{members: nodes, result: record.JIT{Cold: jit.Disabled(nodes)}}
}

// undecided reports that it is not yet known whether the servers are warm.
func (j *compilers) undecided() bool { return jit.Present(j.members) && j.result == record.JIT{} }

// observe reads the counters during a fixed warm-up that begins now.
func (j *compilers) observe(ctx context.Context, warmup time.Duration, ask func() []loadgen.NodeStatus) {
	if !j.undecided() || warmup < jit.Window {
		return
	}
	timer := time.AfterFunc(warmup-jit.Window, func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.early = ask()
	})
	context.AfterFunc(ctx, func() { timer.Stop() })
}

func (j *compilers) judge(run *record.Run, warmup time.Duration) *record.JIT {
	if !jit.Present(j.members) {
		return nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	last := jit.Span{From: j.early, To: j.opened, Length: min(warmup, jit.Window)}
	if lacks := last.Unsettled(j.members, run.Warmup.OK); j.undecided() && lacks != "" {
		j.result.Cold = fmt.Sprintf("a warm-up of %v did not show that JIT compilation had settled (%s): use WARM_JIT=1", warmup, lacks)
	}
	return jit.Judge(j.result, jit.Span{From: j.opened, To: j.closed, Length: time.Duration(run.MeasuredS * 1e9)}, run.Script != "")
}

// warm applies the run's load until compilation has settled, and returns the nodes' new status.
// fits checks that the nodes have room for that many more requests.
func (c *command) warm(ctx context.Context, sys loadgen.System, k *knobs, j *compilers, fits func(float64) error, asJSON bool) (_ []loadgen.NodeStatus, err error) {
	const step, noteEvery = "JIT warm-up", 30 * time.Second
	defer terminal.Begin(step)()
	out := live{out: c.stderr, product: c.product.Name}
	note := func(text string) {
		if asJSON {
			out.progress(record.Progress{Line: c.product.Name + ": " + step + text})
		} else {
			out.note(step + text)
		}
	}
	note(" until compilation settles, which can take minutes; WARM_JIT=0 measures cold")
	var full error
	j.result, err = jit.Warmup{
		Load: func() (int64, error) {
			// After an election, the node that will lead the run must still warm up as the leader.
			if now, _ := leader(c.ask(ctx, sys)); now != k.leader && loadgen.StatusOf(j.members, k.leader).Leads {
				_, _ = c.lead(ctx, sys, k.leader) // prepare reports a lasting failure
			}
			return c.round(ctx, sys, jit.RoundOf(k.Config))
		},
		Status: func() []loadgen.NodeStatus { return c.ask(ctx, sys) },
		Room: func(answered, last int64) error {
			ahead := jit.Round + k.Warmup + k.Measure
			planned := 1.5 * float64(last) * float64(ahead) / float64(jit.Round) // a closed loop is still speeding up
			if k.Mode == loadgen.Open {
				planned = k.Scheduled(0, ahead)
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
	}.Run(ctx, j.members)
	if err != nil {
		return nil, err
	}
	if l := loadgen.Leading(j.members); full != nil && l != nil && l.Count > 0 {
		return nil, full // earlier runs took the room, and a plan then restarts the cluster
	}
	// An overloaded round leaves writes behind, which must not count as the run's.
	var count uint64
	c.await(ctx, sys, transferTimeout, func(nodes []loadgen.NodeStatus) bool {
		before, l := count, loadgen.Leading(nodes)
		if l != nil {
			count = l.Count
		}
		return l != nil && count == before
	})
	return c.prepare(ctx, sys, k)
}

// round runs a load that is not recorded, and returns how many requests were answered.
func (c *command) round(ctx context.Context, sys loadgen.System, load loadgen.Config) (int64, error) {
	load.First = firstWrite(time.Now())
	rig, err := loadgen.New(load, c.membersOnly(sys.Dial), loadgen.Options{})
	if err != nil {
		return 0, err
	}
	defer context.AfterFunc(ctx, rig.Abort)()
	res, err := rig.Run()
	if err != nil {
		return 0, err
	}
	if fault := res.Run.Rig.Fault; fault != "" {
		return 0, errors.New(fault)
	}
	return res.Run.Measured.OK, nil
}
