package safety

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"raftrig/internal/results/proof"
	"raftrig/internal/system/wait"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
)

const (
	// A thorough read-back may take longBudget. Any other may take a fifth of the measured
	// window, but at least shortBudget.
	longBudget  = time.Minute
	shortBudget = 3 * time.Second
	// rereadEvery separates the reads of a key that lacks a write.
	rereadEvery = 2 * time.Second
)

// Levels returns the levels at which a product's keys can be read back, the strongest first.
func Levels(p loadgen.Product) []loadgen.Consistency {
	all := []loadgen.Consistency{loadgen.Linearizable, loadgen.VerifyLeader, loadgen.Lease, loadgen.Local}
	return slices.DeleteFunc(all, func(c loadgen.Consistency) bool { return p.Keyless || !slices.Contains(p.Reads, c) })
}

func misconfigured(err error) bool { return errors.As(err, new(*loadgen.UsageError)) }

// readsBack reports whether the product's client has to stand in for an Inspector.
func (c *checker) readsBack() bool {
	return c.can.Safety.Inspector == nil && !c.can.IgnoresKeys && c.h != nil && len(c.levels) > 0 &&
		(c.inspect || !c.run.Cluster.Foreign)
}

// mayBeStale reports whether even the strongest read is allowed to miss a write.
func (c *checker) mayBeStale() bool {
	return c.levels[0] == loadgen.Local && c.run.Knobs.CheckReads == ""
}

func (c *checker) budget() time.Duration {
	if c.thorough {
		return longBudget
	}
	return min(max(shortBudget, time.Duration(c.run.MeasuredS*1e9)/5), longBudget)
}

// readBack completes what the nodes' status has shown by reading the written keys. It needs no
// status itself, and a violation that counts or digests have shown stands.
func (c *checker) readBack(ctx context.Context, f findings) Result {
	w := writtenKeys(c.h)
	f, err := c.readKeys(ctx, w, f)
	if c.outdated != nil && !misconfigured(err) && f.writes.Result != record.Failed && !c.run.Cluster.Foreign {
		slices.Sort(c.outdated)
		if loss, lost, caughtUp := c.findLoss(ctx, w, slices.Compact(c.outdated)); lost > 0 {
			f.writes, f.lost = loss, lost
		} else if caughtUp && f.replicas.Result != record.Failed {
			f, err = c.readKeys(ctx, w, f)
		}
	}
	if misconfigured(err) {
		return Result{Proof: Misconfigured(), Err: err}
	}
	r := c.conclude(f)
	if c.mayBeStale() && r.History.Result == record.NotChecked {
		r.History = unobservable("the product has only local reads, which promise no order")
		proof.Conclude(&r.Proof)
	}
	return r
}

// readKeys adds what reads show of the writes and the replicas. Only a result ends a suspicion.
func (c *checker) readKeys(ctx context.Context, w written, f findings) (findings, error) {
	update := func(p *record.Property, now record.Property) {
		if p.Result != record.Failed && (p.Code != proof.Suspected || now.Result != record.NotChecked) {
			*p = now
		}
	}
	p, lost, err := c.readWrites(ctx, w)
	update(&f.writes, p)
	if f.lost = lost; !misconfigured(err) && f.withoutDigest != nil {
		p, err = c.readReplicas(ctx, w.keys, *f.withoutDigest, f.behind)
		update(&f.replicas, p)
	}
	return f, err
}

// ofLaterRun reports whether a value shows that a later run has overwritten its key.
func (c *checker) ofLaterRun(value uint64) bool {
	return value == history.Nameless || value > c.h.Last && value != history.Damaged
}

// readWrites checks that each key holds its last write, and appends the reads to the history unless
// they may be stale. A write counts as lost only if it stays away: otherwise the read was wrong.
func (c *checker) readWrites(ctx context.Context, w written) (_ record.Property, lost uint64, _ error) {
	if c.h.Acked.Len() == 0 && c.run.Knobs.Reads == 1 {
		return inapplicable("the run had no writes"), 0, nil
	} else if len(w.keys) == 0 {
		return notChecked("the history has no acknowledged write"), 0, nil
	}
	r, err := c.newReader(c.levels[0], 0)
	if err != nil {
		return notChecked("read-back: " + err.Error()), 0, err
	}
	defer r.client.Close()
	final := map[uint32]uint64{}
	var deadline time.Time
	for keys, budget := w.keys, c.budget(); ; budget = shortBudget {
		var answers []history.Op
		answers, err = r.read(ctx, keys, budget)
		keys, deadline = nil, cmp.Or(deadline, time.Now().Add(settleTimeout))
		for _, op := range answers {
			if c.ofLaterRun(op.Value) {
				continue
			}
			if old, again := final[op.Key]; !c.mayBeStale() && (!again || old != op.Value) {
				c.h.Ops = append(c.h.Ops, op)
			}
			final[op.Key] = op.Value
			if n, certain := w.missing(op.Key, op.Value); n > 0 && (certain || c.mayBeStale()) {
				keys = append(keys, op.Key)
			}
		}
		if err != nil || keys == nil || time.Now().After(deadline) || !wait.Sleep(ctx, rereadEvery) {
			p, lost := c.judgeWrites(w, final, err)
			return p, lost, err
		}
	}
}

// judgeWrites decides by the keys' final values. err is why some keys have none.
func (c *checker) judgeWrites(w written, final map[uint32]uint64, err error) (_ record.Property, lost uint64) {
	var wrong, doubtful []uint32
	for key, value := range final {
		if n, certain := w.missing(key, value); n > 0 && certain {
			wrong, lost = append(wrong, key), lost+n
		} else if n > 0 {
			doubtful = append(doubtful, key)
		}
	}
	lack := func(keys []uint32) string {
		return fmt.Sprintf("%d of %d keys that were read back lack their last acknowledged write, first key %d", len(keys), len(final), slices.Min(keys))
	}
	switch {
	case wrong != nil && c.mayBeStale():
		c.outdated = append(c.outdated, wrong...)
		return suspected(lack(wrong) + ", but local reads may be stale, and no later write rules that out"), 0
	case wrong != nil:
		return coded(failed(fmt.Sprintf("%s: at least %d writes are lost", lack(wrong), lost)), codeLost), lost
	case doubtful != nil:
		return suspected(lack(doubtful) + ", but a late write of an earlier run or of the preload may have replaced it"), 0
	case err != nil:
		return notChecked("read-back: " + err.Error()), 0
	case len(final) == 0:
		return notChecked("a later run has overwritten the keys"), 0
	}
	which := "written keys"
	if c.h.Thin > 0 {
		which = fmt.Sprintf("sampled keys (1 in %d)", uint64(1)<<min(c.h.Thin, 63))
	}
	text := fmt.Sprintf("%d of %d %s were read back (%v) and hold their last write; overwritten and duplicated writes are not covered", len(final), len(w.keys), which, c.levels[0])
	if len(final) < len(w.keys) {
		text += fmt.Sprintf(", nor are keys that were not reached in %v or that a later run wrote", c.budget().Round(time.Second))
	}
	return record.Property{Result: record.Passed, Text: text, Code: proof.ReadBack}, 0
}

// written are the keys of a history that have an acknowledged write.
type written struct {
	// keys begin with those that show a loss best: the probe's, and then the most recently written.
	keys  []uint32
	ops   map[uint32][]history.Op
	first uint64 // as in history.Header
}

func writtenKeys(h *history.History) written {
	w, latest := written{ops: map[uint32][]history.Op{}, first: h.First}, map[uint32]int64{}
	for _, op := range h.Ops {
		if w.ops[op.Key] = append(w.ops[op.Key], op); !acknowledged(op) {
			continue
		}
		if latest[op.Key] = max(latest[op.Key], op.Return); int64(op.Key) >= h.Keys {
			latest[op.Key] = history.Never
		}
	}
	w.keys = slices.SortedFunc(maps.Keys(latest), func(a, b uint32) int { return cmp.Or(cmp.Compare(latest[b], latest[a]), cmp.Compare(a, b)) })
	return w
}

func acknowledged(op history.Op) bool { return op.Kind == history.Write && op.Return != history.Never }

// missing counts the acknowledged writes that should have replaced a key's final value: those sent
// after that value was acknowledged or read, at any level. A write without a reply can take effect at any time.
// An earlier run may have had such writes too, so its value is certainly wrong only if it was read
// before it was replaced.
func (w written) missing(key uint32, value uint64) (n uint64, certain bool) {
	since, own := int64(history.Never), false
	for _, op := range w.ops[key] {
		if op.Value == value {
			since, own = min(since, op.Return), own || op.Kind == history.Write
		}
	}
	sentAfter := func(t int64) (n uint64) {
		for _, op := range w.ops[key] {
			if acknowledged(op) && op.Call > t {
				n++
			}
		}
		return n
	}
	if n = sentAfter(since); own || n > 0 {
		return n, true
	}
	return sentAfter(math.MinInt64), value == 0 || value > w.first
}
