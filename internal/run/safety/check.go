package safety

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/results/proof"
	"raftrig/internal/system/wait"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

const (
	// settleTimeout is how long the nodes may take to reach one index, and a new leader
	// to commit what its predecessor acknowledged.
	settleTimeout = 10 * time.Second
	// recoveryTimeout bounds the retries on a cluster that is recovering from a fault.
	recoveryTimeout = 3 * settleTimeout
	// catchUpTimeout bounds the wait for a node that is fast enough to catch up by then.
	catchUpTimeout = 3 * time.Minute
)

// Options of a Check.
type Options struct {
	// Skip checks nothing (HISTORY=0).
	Skip bool
	// Inspect allows downloading the data of an existing cluster.
	Inspect bool
	// Members are the nodes to check; nil is all hosts.
	Members []int
	// Levels are the product's [Levels]. Without an Inspector, its keys are read back.
	Levels []loadgen.Consistency
	// Thorough gives the read-back as much time as in a fault run.
	Thorough bool
}

// Result of a Check.
type Result struct {
	record.Proof
	// Behind describes, by node, those that did not catch up or stayed silent.
	Behind map[int]string
	// Err is the usage error with which the product's client gave up. Nothing is checked then.
	Err error
}

// Misconfigured is the result of a run whose client gave up with a usage error. It may have
// misread any reply, so nothing can be held against the servers.
func Misconfigured() record.Proof {
	p := notChecked("the client's configuration is wrong")
	return combine(p, p, p)
}

// Check compares what a run was told with what the nodes hold now. It appends the nodes'
// final values to h, which is nil if the run kept no history.
func Check(ctx context.Context, sys loadgen.System, h *history.History, run *record.Run, o Options) Result {
	if o.Skip {
		p := notChecked("HISTORY=0")
		return Result{Proof: combine(p, p, p)}
	}
	c := &checker{can: loadgen.CapabilitiesOf(sys), h: h, run: run, inspect: o.Inspect, levels: o.Levels, began: time.Now()}
	c.thorough = o.Thorough || run.Script != "" || run.Knobs.History == loadgen.WholeHistory.String()
	c.cluster = cluster.Cluster{System: sys, Members: func() []int { return o.Members }}
	if h != nil {
		c.over = h.End()
	}
	f, r := c.askNodes(ctx)
	if c.readsBack() {
		r = c.readBack(ctx, f)
	}
	if explain := c.can.Safety.FailedWriteRead; explain != nil && h != nil && readsFailedWrite(h) {
		if err := explain(); err != nil {
			return Result{Proof: Misconfigured(), Err: err}
		}
	}
	return r
}

// readsFailedWrite reports whether a read returned one of the run's values that was not to be applied.
func readsFailedWrite(h *history.History) bool {
	floor := max(h.First, h.Acked.Floor(), h.Unknown.Floor())
	return slices.ContainsFunc(h.Ops, func(op history.Op) bool {
		return op.Kind != history.Write && op.Value > floor && op.Value <= h.Last && !h.Acked.Has(op.Value) && !h.Unknown.Has(op.Value)
	})
}

// askNodes examines the nodes until the result can no longer change.
func (c *checker) askNodes(ctx context.Context) (findings, Result) {
	run := c.run
	// The run's own leader has applied all that it acknowledged. A later one may not have
	// yet, so what it lacks only counts once it has led for settleTimeout.
	term, elected := run.Cluster.TermBefore, time.Time{}
	var short string // the writes that an attempt has found missing
	for began, attempt := time.Now(), 1; ; attempt++ {
		f, err := c.examine(ctx)
		if f.short {
			short = f.writes.Text
		}
		if f.term != term || f.term == 0 && attempt == 1 { // without terms, any leader may be new
			term, elected = f.term, time.Now()
		}
		if err == nil {
			r := c.conclude(f)
			if r.State != record.Violated || time.Since(elected) > settleTimeout || !c.mayResolve(f, r) {
				return f, r
			}
			if time.Since(began) > 2*recoveryTimeout { // leaders keep changing
				err = errors.New("no leader lasted long enough to catch up")
			} else {
				c.dropFinalValues()
				if wait.Sleep(ctx, time.Second) {
					continue
				}
			}
		} else if r, ok := c.violationDespite(err, f); ok && (time.Since(elected) > settleTimeout || !c.mayResolve(f, r)) {
			return f, r
		}
		c.dropFinalValues()
		// Only a cluster that is recovering is worth more than one retry.
		recovering := !elected.IsZero() || f.degraded || run.Script != ""
		hopeless := run.Unrecovered() != nil && !cluster.HasLeader(c.cluster.Ask(ctx)) // the script has waited already
		if hopeless || !recovering && attempt > 1 || time.Since(began) > recoveryTimeout || !wait.Sleep(ctx, time.Second) {
			if ctx.Err() != nil {
				err = errors.New("interrupted")
			}
			f.writes = notChecked(err.Error())
			f.replicas = cmp.Or(f.replicas, f.writes)
			if f.lost = 0; short != "" {
				f.writes = suspected(fmt.Sprintf("%v; before that, %s", err, short))
			}
			return f, c.conclude(f)
		}
	}
}

// checker holds the inputs of one Check.
type checker struct {
	cluster  cluster.Cluster
	can      loadgen.Capabilities
	h        *history.History
	run      *record.Run
	inspect  bool
	levels   []loadgen.Consistency
	thorough bool
	began    time.Time
	over     int64    // when the run's last operation ended
	outdated []uint32 // keys whose local reads have stayed outdated, or differ between the nodes
}

// dropFinalValues removes what examine appended to the history.
func (c *checker) dropFinalValues() {
	if c.h != nil {
		c.h.Cut(c.over)
	}
}

// violationDespite returns the violation that examine had found before it failed with err,
// which a further attempt might not find again.
func (c *checker) violationDespite(err error, f findings) (Result, bool) {
	found := f.writes.Result == record.Failed || f.replicas.Result == record.Failed
	if !found && (c.h == nil || c.h.End() <= c.over) {
		return Result{}, false
	}
	f.writes = cmp.Or(f.writes, notChecked(err.Error()))
	f.replicas = cmp.Or(f.replicas, notChecked(err.Error()))
	r := c.conclude(f)
	return r, found || c.finalValuesConflict(r)
}

// mayResolve reports whether a violation could disappear as a new leader applies more.
func (c *checker) mayResolve(f findings, r Result) bool {
	if f.surplus || f.replicas.Result == record.Failed {
		return false
	}
	return f.short || c.finalValuesConflict(r)
}

// finalValuesConflict reports whether the history fails only because of the final values.
func (c *checker) finalValuesConflict(r Result) bool {
	if r.History.Result != record.Failed || c.h.Disorder != "" {
		return false
	}
	during := &history.History{Header: c.h.Header, Ops: slices.Clone(c.h.Ops)}
	during.Cut(c.over)
	_, v := during.Check()
	return v == nil
}

// conclude checks the history and combines the three properties.
func (c *checker) conclude(f findings) Result {
	linearizable, keys := c.linearizable()
	r := Result{Proof: combine(f.writes, f.replicas, linearizable), Behind: f.behind}
	r.Keys, r.Lost = keys, f.lost
	if c.h != nil {
		r.Operations, r.Staleness = len(c.h.Ops), staleness(c.h)
	}
	return r
}

// linearizable checks the history, and returns how many keys it covers.
func (c *checker) linearizable() (record.Property, int) {
	h := c.h
	if h == nil {
		return notChecked(c.noHistory()), 0
	}
	keys, v := h.Check()
	switch {
	case h.Disorder != "":
		return failed(h.Disorder), keys
	case v != nil:
		text := h.Verdict(keys, v)
		if level := cmp.Or(c.run.Knobs.Consistency, h.Probe.Consistency); level == loadgen.Lease.String() || level == loadgen.VerifyLeader.String() {
			text += fmt.Sprintf(" (%s reads can be stale after a pause or a partition: see docs/safety.md)", level)
		} else if level == loadgen.Local.String() && c.run.Knobs.CheckReads != "" {
			text += " (local reads were judged as linearizable, as CHECK_READS asks)"
		}
		return failed(text), keys
	case h.Keys == 0:
		return inapplicable("the product has no keys to read"), 0
	case keys == 0 && h.Thin == 0:
		return notChecked("no operation completed"), 0
	case keys == 0:
		return notChecked(h.Verdict(keys, nil)), 0
	}
	var reads, local, final int
	for _, op := range h.Ops {
		switch {
		case op.Kind == history.Write:
		case op.Node > 0 && int64(op.Key) < h.Keys || op.Call > c.over:
			final++
		case op.Kind == history.StaleRead:
			local++
		default:
			reads++
		}
	}
	if reads+local+final == 0 {
		return notChecked("the run had no reads, and the nodes' final values are unknown"), keys
	}
	text := h.Verdict(keys, nil)
	switch {
	case local > 0 && final == 0:
		return notChecked(fmt.Sprintf("%d local reads returned written values, but promise no order", local)), keys
	case reads+local == 0:
		text += " (no reads, only writes and final values)"
	}
	if p := h.Probe; p.Keys > 0 {
		text += fmt.Sprintf("; includes the per-node probe's %d reads and %d writes", p.Reads, p.Writes)
	} else if len(c.run.Faults) > 0 {
		text += "; " + proof.NoProbe
	}
	return record.Property{Result: record.Passed, Text: text}, keys
}

// noHistory explains why the run has none.
func (c *checker) noHistory() string {
	if i := slices.IndexFunc(c.run.Clients, func(c record.Client) bool { return c.Err != "" }); i >= 0 {
		return fmt.Sprintf("client %d did not report its writes", c.run.Clients[i].Number)
	}
	if c.can.Safety.Inspector == nil && len(c.levels) == 0 && c.run.Knobs.Reads == 0 {
		return "the run had no reads, and the nodes cannot list their writes"
	}
	if c.run.Knobs.Size >= probeSize { // as in verify, after HISTORY=0
		return "the run kept no history"
	}
	return "no history was kept, because SIZE has no room for a write's number"
}

func combine(writes, replicas, linearizable record.Property) record.Proof {
	p := record.Proof{Writes: writes, Replicas: replicas, History: linearizable}
	proof.Conclude(&p)
	return p
}

// Excuse turns a violation into "not checked" where the servers' configuration permits it
// from a time in the run on. A violation in h before that time stands. h may be nil.
func Excuse(p *record.Proof, h *history.History, from time.Duration, why string) {
	defer proof.Conclude(p)
	for _, x := range []*record.Property{&p.Writes, &p.Replicas, &p.History} {
		if x.Result == record.Failed {
			*x = notChecked(why + ": " + x.Text)
		}
	}
	if h == nil {
		return
	}
	before := &history.History{Header: h.Header}
	for _, op := range h.Ops {
		if op.Return >= int64(from) {
			if op.Kind != history.Write || op.Call >= int64(from) {
				continue
			}
			op.Return = history.Never // an earlier read may have seen it
		}
		before.Ops = append(before.Ops, op)
	}
	if keys, v := before.Check(); v != nil {
		p.History = failed(before.Verdict(keys, v))
	}
}

func notChecked(why string) record.Property {
	return record.Property{Result: record.NotChecked, Text: why}
}

func inapplicable(why string) record.Property {
	return record.Property{Result: record.NotChecked, Text: why, Inapplicable: true}
}

func unobservable(why string) record.Property {
	return record.Property{Result: record.NotChecked, Text: why, Code: proof.Unobservable}
}

func suspected(why string) record.Property { return coded(notChecked(why), proof.Suspected) }

func failed(what ...string) record.Property {
	return record.Property{Result: record.Failed, Text: strings.Join(what, "; ")}
}
