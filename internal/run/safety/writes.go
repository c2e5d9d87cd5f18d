package safety

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/results/proof"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/record/history"
	"raftrig/record/requests"
)

const (
	// A node may take inspectTimeout, plus readTime per acknowledged write, to report
	// what it holds. Some products must send all of their data for that.
	inspectTimeout = 30 * time.Second
	// groupTime is added for each Raft group, because a product may have to open each one's data.
	groupTime = 100 * time.Millisecond
	readTime  = 20 * time.Microsecond
	// One request for final values covers at most keysAtOnce keys and bytesAtOnce bytes.
	keysAtOnce  = 1000
	bytesAtOnce = 1 << 20
)

// Codes of a violation, by which a search tells its findings apart.
const (
	codeLost    = proof.Lost
	codeRefused = "refused"
	codeTwice   = "twice"
	codeVoters  = "voters"
)

func coded(p record.Property, codes ...string) record.Property {
	p.Code = strings.Join(slices.Compact(slices.Sorted(slices.Values(codes))), ",")
	return p
}

// ErrCompacted is returned by Writes when a node can still report its final values and its hash.
var ErrCompacted = errors.New("its history was compacted after the run began")

// Counts reports whether the nodes count their writes. A count of 0 is taken for a loss only on a
// server that reports something else about its state. A log index is no such count.
func Counts(sys loadgen.System, run *record.Run, nodes []loadgen.NodeStatus) bool {
	return loadgen.CapabilitiesOf(sys).Safety.Inspector != nil || run.AppliedBefore > 0 || slices.ContainsFunc(nodes, cluster.ReportsState)
}

// Shortfall describes the nodes that have applied fewer requests than the run had
// acknowledged. A node that is behind one which has them all has not lost them.
func Shortfall(run *record.Run, nodes []loadgen.NodeStatus) (short []string) {
	for _, n := range nodes {
		fate := "are lost"
		if slices.ContainsFunc(nodes, func(other loadgen.NodeStatus) bool {
			return other.Applied > n.Applied && other.Count >= run.AppliedBefore+uint64(run.AckedTotal)
		}) {
			fate = "are missing on this node, which is behind"
		}
		if n.Count < run.AppliedBefore {
			short = append(short, fmt.Sprintf("node %d has applied %d requests, fewer than the %d before the run: it was restarted empty or has lost some", n.Node, n.Count, run.AppliedBefore))
		} else if since := n.Count - run.AppliedBefore; since < uint64(run.AckedTotal) {
			short = append(short, fmt.Sprintf("node %d has applied %d requests since the run began, but %d were acknowledged: %d %s", n.Node, since, run.AckedTotal, uint64(run.AckedTotal)-since, fate))
		}
	}
	return short
}

// countWrites is the fallback where writes cannot be identified. A count can show a loss
// but not rule one out, because a duplicate hides it.
func (c *checker) countWrites(m members, f *findings, why string) {
	run := *c.run
	if c.readsBack() { // the probe's writes would make up for as many lost ones
		run.AckedTotal = int64(c.h.Acked.Len())
	}
	if c.run.Cluster.Foreign || !Counts(c.cluster.System, c.run, m.all) {
		f.writes = notChecked(why)
	} else if short := Shortfall(&run, m.current); len(short) > 0 {
		f.writes, f.short = coded(failed(short...), codeLost), true
	} else {
		f.writes = notChecked(fmt.Sprintf("%s; by count alone, none of %d is missing on %d of %d nodes%s", why, c.run.AckedTotal, len(m.current), len(m.all), m.missing(f.behind)))
	}
}

// identifyWrites checks that each current node has applied every acknowledged write once
// and no refused one, and appends its final values to the history. What it has found
// wrong is in f also after an error.
func (c *checker) identifyWrites(ctx context.Context, insp loadgen.Inspector, m members, f *findings) error {
	h, acked := c.h, c.h.Acked.Len()
	keys, began := c.touchedKeys(), time.Now()
	if announce := c.can.Safety.InspectWorkload; announce != nil {
		announce(c.run.Knobs.Workload, h.Keys)
	}
	var wrong, codes []string
	compacted, writesOf := 0, c.readAhead(ctx, insp, m)
	inspect := func(n loadgen.NodeStatus) error {
		ctx, cancel := context.WithTimeout(ctx, inspectLimit(acked, len(n.Groups)))
		defer cancel()
		applied, twice, err := writesOf(ctx, n.Node, h.First+1, h.Last)
		if errors.Is(err, ErrCompacted) {
			compacted++
			return c.readFinalValues(ctx, insp, n.Node, m.leader.Applied, keys, began)
		} else if err != nil {
			return err
		}
		if lost, first := count(h.Acked.Without(applied, 0, math.MaxUint64), nil); lost > 0 {
			f.lost, f.short = max(f.lost, lost), true
			codes = append(codes, codeLost)
			wrong = append(wrong, fmt.Sprintf("node %d lacks %d of %d acknowledged writes, first write %d", n.Node, lost, acked, first-h.First))
		}
		if extra, first := count(applied.Without(&h.Acked, h.First+1, h.Last), &h.Unknown); extra > 0 {
			f.surplus, codes = true, append(codes, codeRefused)
			wrong = append(wrong, fmt.Sprintf("node %d has applied %d writes that were refused or never sent, first write %d", n.Node, extra, first-h.First))
		}
		if twice > 0 {
			f.surplus, codes = true, append(codes, codeTwice)
			wrong = append(wrong, fmt.Sprintf("node %d has applied %d writes twice", n.Node, twice))
		}
		return c.readFinalValues(ctx, insp, n.Node, m.leader.Applied, keys, began)
	}
	for _, n := range m.current {
		if err := inspect(n); err != nil {
			if len(wrong) > 0 {
				f.writes = coded(failed(wrong...), codes...)
			}
			return fmt.Errorf("node %d: %w", n.Node, err)
		}
	}
	if compacted == len(m.current) {
		c.countWrites(m, f, "the history was compacted after the run began")
		return nil
	} else if compacted > 0 { // the hashes are not comparable
		if len(wrong) > 0 {
			f.writes = coded(failed(wrong...), codes...)
		}
		return errors.New("the history was compacted during the check")
	}
	for _, n := range m.behind {
		ctx, cancel := context.WithTimeout(ctx, cluster.AskTimeout) // it may be hung, and this only adds detail
		if applied, _, err := insp.Writes(ctx, n.Node, h.First+1, h.Last); err == nil {
			lacks, _ := count(h.Acked.Without(applied, 0, math.MaxUint64), nil)
			f.behind[n.Node] += fmt.Sprintf(", and has not applied %d of %d acknowledged writes", lacks, acked)
		}
		cancel()
	}
	f.identified = true
	f.writes = record.Property{
		Result: record.Passed,
		Text:   fmt.Sprintf("%d of %d nodes have each of %d acknowledged writes once%s", len(m.current), len(m.all), acked, m.missing(f.behind)),
	}
	if len(wrong) > 0 {
		f.writes = coded(failed(wrong...), codes...)
	} else if len(f.behind) > 0 {
		f.writes.Result = record.NotChecked
	} else if acked == 0 && c.run.Knobs.Reads < 1 {
		f.writes = notChecked("no write was acknowledged")
	}
	return nil
}

// inspectLimit is how long reading so many writes from so many Raft groups may take.
func inspectLimit(writes, groups int) time.Duration {
	return inspectTimeout + time.Duration(writes)*readTime + time.Duration(groups)*groupTime
}

// writesReader is Inspector.Writes.
type writesReader func(ctx context.Context, node int, first, last uint64) (*requests.Set, uint64, error)

// readAhead reads the run's writes from all nodes together, if the product can, and returns a function
// that has the results. Otherwise that function asks its node, so that a node which fails or hangs
// does not hide what the others lack.
func (c *checker) readAhead(ctx context.Context, insp loadgen.Inspector, m members) writesReader {
	together, nodes := c.can.Safety.WritesOfNodes, cluster.Numbers(m.current)
	if together == nil || len(nodes) < max(2, len(m.all)) {
		return insp.Writes
	}
	ctx, cancel := context.WithTimeout(ctx, inspectLimit(len(nodes)*c.h.Acked.Len(), len(m.leader.Groups)))
	defer cancel()
	all, err := together(ctx, nodes, c.h.First+1, c.h.Last)
	if err != nil {
		return insp.Writes
	}
	return func(_ context.Context, node int, _, _ uint64) (*requests.Set, uint64, error) {
		applied := all[slices.Index(nodes, node)]
		return applied.Numbers, applied.Twice, nil
	}
}

// count returns how many of the writes are not in except, which may be nil, and the first.
func count(writes iter.Seq[uint64], except *requests.Set) (n, first uint64) {
	for w := range writes {
		if except != nil && except.Has(w) {
			continue
		}
		if n++; n == 1 {
			first = w
		}
	}
	return n, first
}

// touchedKeys are the keys that the history has operations on.
func (c *checker) touchedKeys() []uint64 {
	if c.h.Keys == 0 {
		return nil
	}
	keys := make(map[uint64]struct{})
	for _, op := range c.h.Ops {
		keys[uint64(op.Key)] = struct{}{}
	}
	return slices.Sorted(maps.Keys(keys))
}

// readFinalValues appends a read of each key on node to the history. began is when the
// first node was asked; index is the leader's.
func (c *checker) readFinalValues(ctx context.Context, insp loadgen.Inspector, node int, index uint64, keys []uint64, began time.Time) error {
	now := func() int64 { return c.over + 1 + time.Since(began).Nanoseconds() }
	for part := range slices.Chunk(keys, max(1, min(keysAtOnce, bytesAtOnce/(c.run.Knobs.Size+1)))) {
		op := history.Op{Call: now(), Kind: history.Read, Node: uint8(node)}
		values, at, err := insp.Values(ctx, node, part)
		if err != nil {
			return err
		}
		op.Return = now()
		if at != index {
			op.Kind = history.StaleRead // the nodes are applying something, and not in step
		}
		for i, key := range part {
			if values[i] > c.h.Last && values[i] != loadgen.Damaged {
				continue // a later run has overwritten it
			}
			op.Key, op.Value = uint32(key), values[i]
			c.h.Ops = append(c.h.Ops, op)
		}
	}
	return nil
}
