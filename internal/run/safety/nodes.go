package safety

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"raftrig/internal/cluster"
	"raftrig/internal/system/wait"
	"raftrig/loadgen"
	"raftrig/record"
)

const (
	// settlePoll is short because followers learn of the last commit only with the next
	// heartbeat, and every run waits for that.
	settlePoll = 25 * time.Millisecond
	// recheckAfter separates two comparisons of digests. A status need not be one atomic
	// snapshot, so only a difference that persists counts.
	recheckAfter = 200 * time.Millisecond
)

// findings are the results of examining the nodes once.
type findings struct {
	writes, replicas record.Property
	behind           map[int]string
	lost             uint64   // as in record.Proof
	term             uint64   // the leader's, or 0
	withoutDigest    *members // set if several nodes have settled, and none has a digest

	identified bool // a majority listed its writes
	short      bool // a node lacks acknowledged writes
	surplus    bool // a node has applied a write twice, or a refused one
	degraded   bool // a node is down or behind
}

// members are the nodes, grouped by how far they have applied the log.
type members struct {
	all     []loadgen.NodeStatus
	leader  loadgen.NodeStatus
	current []loadgen.NodeStatus // at the leader's index or beyond
	behind  []loadgen.NodeStatus
	silent  []loadgen.NodeStatus // expected to respond, but has not for settleTimeout
	lags    lags
}

// examine checks the acknowledged writes and the replicas, and appends the nodes' final
// values to the history. After an error the findings are incomplete.
func (c *checker) examine(ctx context.Context) (f findings, err error) {
	if c.run.Cluster.Foreign && !c.inspect {
		p := notChecked("an existing cluster's data is downloaded only with INSPECT=1")
		return findings{writes: p, replicas: p, term: c.run.Cluster.TermBefore}, nil
	}
	m, err := c.settle(ctx)
	f.behind = map[int]string{}
	for _, n := range m.silent {
		f.behind[n.Node] = fmt.Sprintf("node %d did not respond for %v after the run, and was not checked", n.Node, settleTimeout)
	}
	if err != nil {
		return f, err
	}
	f.term, f.degraded = m.leader.Term, len(m.current) < len(m.all)
	for _, n := range m.behind {
		f.behind[n.Node] = m.lags.describe(n, m.leader.Applied)
		if group, index, trails := cluster.Trails(n, m.all); trails && n.Groups != nil {
			f.behind[n.Node] = fmt.Sprintf("node %d did not catch up in group %d, where it is at index %d of %d", n.Node, group, n.InGroup(group).Applied, index)
		}
	}
	if 2*len(m.current) <= len(m.all) {
		return f, errors.New("no majority reached the leader's index" + m.missing(f.behind))
	}
	f.replicas = c.compareDigests(ctx, m)
	if len(m.current) > 1 && !slices.ContainsFunc(m.all, func(n loadgen.NodeStatus) bool { return n.Digest != "" }) {
		f.withoutDigest = &m
	}
	insp := c.can.Safety.Inspector
	if insp == nil || c.h == nil {
		why := "the nodes cannot list their writes"
		if insp != nil || c.h == nil && len(c.levels) > 0 {
			why = c.noHistory()
		}
		c.countWrites(m, &f, why)
		return f, nil
	}
	err = c.identifyWrites(ctx, insp, m, &f)
	if errors.Is(err, errors.ErrUnsupported) && f.writes.Result != record.Failed {
		c.dropFinalValues()
		c.countWrites(m, &f, strings.TrimSuffix(err.Error(), " ("+errors.ErrUnsupported.Error()+")"))
		return f, nil
	}
	if hasher := c.can.Safety.Hasher; hasher != nil && err == nil && f.replicas.Result != record.Failed {
		compareHashes(hasher, m, &f)
	}
	return f, err
}

// expected reports whether nothing explains why a node did not respond. It was up before
// the run, does not refuse connections, and the run does not report it already.
func (c *checker) expected(n loadgen.NodeStatus) bool {
	was := c.run.Cluster.Node(n.Node)
	// Not every client library wraps the errno.
	if was == nil || c.run.Rig.Interrupted || strings.Contains(n.Err.Error(), syscall.ECONNREFUSED.Error()) {
		return false
	}
	for _, f := range c.run.Faults {
		if slices.ContainsFunc(f.Unrecovered, func(u record.NodeFailure) bool { return u.Node == n.Node }) {
			return false
		}
	}
	return was.Err == "" && (was.Absent == "" || c.run.Script != "")
}

// settle waits until every node that responds is at the leader's index. It waits beyond
// settleTimeout only while a lagging node makes progress, and beyond recoveryTimeout only if
// one will catch up within catchUpTimeout. An expected node is asked again
// until it has been silent for settleTimeout.
func (c *checker) settle(ctx context.Context) (members, error) {
	var first loadgen.NodeStatus // the leader, when it was first seen in its term
	var lagged uint64            // the sum of the lagging nodes' indexes
	began, progress := time.Now(), lags{}
	heard := map[int]time.Duration{} // when each node last responded, since began
	for deadline := began.Add(settleTimeout); ; {
		m := members{all: c.cluster.Ask(ctx), lags: progress}
		awaited := false
		for _, n := range m.all {
			switch now := time.Since(began); {
			case n.Err == nil:
				heard[n.Node] = now
			case !c.expected(n):
			case now-heard[n.Node] < settleTimeout:
				awaited = true
			default:
				m.silent = append(m.silent, n)
			}
		}
		leader := loadgen.Leading(m.all)
		settled := leader != nil
		if leader != nil {
			if first.Node == 0 || leader.Term != first.Term || leader.Node != first.Node {
				first = *leader
			}
			m.leader = *leader
			// Other clients may keep writing to an existing cluster, and an unmodified server to its own log.
			moving := (c.run.Cluster.Foreign || !Counts(c.cluster.System, c.run, m.all)) && leader.Applied > first.Applied
			m.current, m.behind, settled = cluster.Converged(m.all, *leader, first.Applied, moving)
			progress.note(m.behind)
			var sum uint64
			for _, n := range m.behind {
				sum += n.Applied
			}
			if sum != lagged {
				lagged, deadline = sum, time.Now().Add(settleTimeout)
			}
		}
		late := time.Since(began) > recoveryTimeout &&
			(c.run.Rig.Interrupted || !progress.anyReaches(m.behind, m.leader.Applied, began.Add(catchUpTimeout)))
		if !awaited && (settled || time.Now().After(deadline)) || late || !wait.Sleep(ctx, settlePoll) {
			if leader == nil {
				return m, errors.New("no node leads")
			}
			return m, ctx.Err()
		}
	}
}

// missing names the nodes that are not current, as a suffix for a message.
func (m members) missing(behind map[int]string) string {
	var s string
	for _, n := range m.all {
		if n.Err != nil {
			s += fmt.Sprintf("; node %d did not respond", n.Node)
		} else if text := behind[n.Node]; text != "" {
			s += "; " + text
		}
	}
	return s
}

// compareDigests compares the nodes' digests at equal indexes.
func (c *checker) compareDigests(ctx context.Context, m members) record.Property {
	nodes := m.all
	if len(Divergence(nodes)) > 0 && wait.Sleep(ctx, recheckAfter) {
		// The node that differs must not escape by missing one poll.
		dropped := func(n loadgen.NodeStatus) bool { return n.Err != nil && loadgen.StatusOf(m.all, n.Node).Err == nil }
		for began := time.Now(); ; {
			nodes = c.cluster.Ask(ctx)
			if differ := Divergence(nodes); len(differ) > 0 {
				return failed(differ...)
			}
			if !slices.ContainsFunc(nodes, dropped) {
				break
			}
			if time.Since(began) > settleTimeout || !wait.Sleep(ctx, recheckAfter) {
				return notChecked("digests differed once and could not be compared again" + members{all: nodes}.missing(nil))
			}
		}
	}
	var compared int
	var others []string
	at := loadgen.StatusOf(nodes, m.leader.Node)
	for _, n := range nodes {
		switch {
		case n.Err != nil:
		case n.Applied != at.Applied || n.Groups != nil && !cluster.SameIndex([]loadgen.NodeStatus{n, at}):
			others = append(others, fmt.Sprintf("node %d is at index %d", n.Node, n.Applied))
		case n.Digest != "":
			compared++
		}
	}
	switch {
	case len(nodes) == 1:
		return inapplicable("the cluster has one node")
	case ctx.Err() != nil:
		return notChecked("interrupted")
	case len(others) > 0:
		return notChecked(fmt.Sprintf("%s, the leader at %d", strings.Join(others, ", "), at.Applied))
	case compared < 2:
		return notChecked("the nodes report no digest of their state")
	}
	where := fmt.Sprint("at index ", at.Applied)
	if groups := loadgen.GroupCount(nodes); groups > 0 {
		where = fmt.Sprintf("in each of %d groups", groups)
	}
	text := fmt.Sprintf("%d of %d nodes have the same digest %s%s", compared, len(nodes), where, members{all: nodes}.missing(nil))
	if len(m.silent) > 0 {
		return notChecked(text)
	}
	return record.Property{Result: record.Passed, Text: text}
}

// compareHashes compares what was downloaded from the nodes.
func compareHashes(hasher loadgen.Hasher, m members, f *findings) {
	var nodes []loadgen.NodeStatus
	aligned := len(f.behind) == 0 && len(m.current) > 1
	for _, n := range m.current {
		hash, position := hasher.Hash(n.Node)
		nodes = append(nodes, loadgen.NodeStatus{Node: n.Node, Applied: position, Digest: fmt.Sprintf("%016x", hash)})
		aligned = aligned && position == nodes[0].Applied
	}
	if differ := Divergence(nodes); len(differ) > 0 {
		f.replicas = failed(differ...)
	} else if aligned && f.replicas.Result != record.Passed {
		what := "the run's writes in the same order"
		if !f.identified {
			what = "the same final values"
		}
		f.replicas = record.Property{Result: record.Passed, Text: fmt.Sprintf("%d of %d nodes hold %s%s", len(nodes), len(m.all), what, m.missing(nil))}
	}
}

// Divergence describes the nodes whose digests differ at equal indexes.
func Divergence(nodes []loadgen.NodeStatus) (differ []string) {
	if cluster.Grouped(nodes) {
		return groupDivergence(nodes)
	}
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n loadgen.NodeStatus) bool { return n.Err != nil || n.Digest == "" })
	for _, n := range nodes {
		first := nodes[slices.IndexFunc(nodes, func(o loadgen.NodeStatus) bool { return o.Applied == n.Applied })]
		if first.Digest != n.Digest {
			differ = append(differ, fmt.Sprintf("nodes %d and %d differ at index %d: digests %s and %s", first.Node, n.Node, n.Applied, first.Digest, n.Digest))
		}
	}
	return differ
}

// groupDivergence is Divergence in the first group that has any, and counts the others.
func groupDivergence(nodes []loadgen.NodeStatus) (differ []string) {
	groups := 0
	for group, view := range loadgen.ByGroup(nodes) {
		if found := Divergence(view); found != nil {
			if groups++; groups == 1 {
				differ = append(differ, fmt.Sprintf("in group %d, %s", group, strings.Join(found, "; ")))
			}
		}
	}
	if groups > 1 {
		differ = append(differ, fmt.Sprintf("%d groups differ in all", groups))
	}
	return differ
}
