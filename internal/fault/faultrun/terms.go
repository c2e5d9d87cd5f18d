package faultrun

import (
	"fmt"
	"slices"
	"time"

	"raftrig/loadgen"
)

// maxTerms bounds the terms whose leader is remembered.
const maxTerms = 1 << 12

// terms finds what Raft rules out in the terms that the nodes report. A status need not be one
// atomic snapshot, so only what a node reports twice in a row counts.
type terms struct {
	nodes   map[int]nodeTerm
	leaders map[uint64]int
	// The first finding of each kind.
	twoLeaders, backwards string
}

type nodeTerm struct {
	term, highest uint64
	leads         bool
	known         time.Time // when the poll returned
}

func (t *terms) note(began time.Time, nodes []loadgen.NodeStatus) {
	if t.nodes == nil {
		t.nodes, t.leaders = map[int]nodeTerm{}, map[uint64]int{}
	}
	for _, n := range nodes {
		// A node without a leader may be replaying its log, and an overlapping poll may be older.
		was := t.nodes[n.Node]
		if n.Err != nil || n.Term == 0 || n.Leader == 0 && !n.Leads || began.Before(was.known) {
			continue
		}
		now := nodeTerm{term: n.Term, highest: was.highest, leads: n.Leads, known: time.Now()}
		if n.Term == was.term && n.Leads == was.leads {
			now.highest = max(was.highest, n.Term)
			t.judge(n, was.highest)
		}
		t.nodes[n.Node] = now
	}
}

func (t *terms) judge(n loadgen.NodeStatus, highest uint64) {
	if n.Term < highest && t.backwards == "" {
		t.backwards = fmt.Sprintf("the term of node %d went back from %d to %d", n.Node, highest, n.Term)
	}
	switch other := t.leaders[n.Term]; {
	case !n.Leads || t.twoLeaders != "":
	case other == 0 && len(t.leaders) < maxTerms:
		t.leaders[n.Term] = n.Node
	case other != 0 && other != n.Node:
		t.twoLeaders = fmt.Sprintf("nodes %d and %d both claimed to lead term %d", other, n.Node, n.Term)
	}
}

// TermAnomalies describes two leaders of one term and a term that went back, if the polls showed them.
func (w *MemberWatch) TermAnomalies() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	for group, t := range w.terms {
		found := slices.DeleteFunc([]string{t.twoLeaders, t.backwards}, func(s string) bool { return s == "" })
		if len(found) > 0 && len(w.terms) > 1 {
			found[0] = fmt.Sprintf("in group %d, %s", group, found[0])
		}
		if len(found) > 0 {
			return found
		}
	}
	return nil
}
