package run

import (
	"context"
	"fmt"
	"sync"
	"time"

	"raftrig/internal/cluster"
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

// newCompilers starts from the members' status before any warm-up. stillWarm says that the cluster's
// previous run had the same load, and was warm.
func newCompilers(members []loadgen.NodeStatus, stillWarm bool) *compilers {
	c := &compilers{members: members, result: record.JIT{Cold: jit.Disabled(members)}}
	// A plan may have restarted the nodes since that run, to empty their logs.
	if leader := loadgen.Leading(members); stillWarm && c.undecided() && leader != nil && leader.Count > 0 {
		c.result.Continued = true
	}
	return c
}

// undecided reports that the servers have compilers, and that it is not yet known whether they are warm.
func (c *compilers) undecided() bool { return jit.Present(c.members) && c.result == record.JIT{} }

// knownCold reports that the servers will be measured cold, whatever the warm-up does.
func (c *compilers) knownCold() bool { return c.result.Cold != "" }

// observer reads the compilers' counters during a warm-up of fixed length, so that judge can tell
// whether they had settled by its end.
func (c *compilers) observer(loading context.Context, servers *cluster.Cluster, warmup time.Duration) observer {
	if !c.undecided() || warmup < jit.Window {
		return observer{}
	}
	return observer{begin: func(time.Time) {
		timer := time.AfterFunc(warmup-jit.Window, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.early = servers.Ask(loading)
		})
		context.AfterFunc(loading, func() { timer.Stop() })
	}}
}

// judge records whether the servers were warm.
func (c *compilers) judge(run *record.Run, w windowStatus, warmup time.Duration) {
	if !jit.Present(c.members) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	endOfWarmup := jit.Span{From: c.early, To: w.opened, Length: min(warmup, jit.Window)}
	if unsettled := endOfWarmup.Unsettled(c.members, run.Warmup.OK); c.undecided() && unsettled != "" {
		c.result.Cold = fmt.Sprintf("a warm-up of %v did not show that JIT compilation had settled (%s): use WARM_JIT=1", warmup, unsettled)
	}
	measured := jit.Span{From: w.opened, To: w.closed, Length: time.Duration(run.MeasuredS * 1e9)}
	run.JIT = jit.Judge(c.result, measured, w.late, run.Script != "")
}
