// Package membership weighs the evidence that nodes are one cluster, before they are measured as one.
// A leader whose followers never joined serves every request, and faster than a real cluster.
package membership

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Standing is what the evidence says about a node.
type Standing int

const (
	Unknown  Standing = iota // it answers, but there is no evidence either way
	Down                     // it does not answer
	Member                   // it belongs to the leader's cluster
	Outsider                 // it does not
)

// Finding is about one node other than the leader.
type Finding struct {
	Node     int
	Standing Standing
	// Evidence continues a sentence that begins with the node, as in "follows node 2".
	Evidence string
}

// Report has a finding for each node but the leader.
type Report struct {
	Leader   int
	Findings []Finding
	// Remedy is the advice for outsiders, and Missing that for a lack of evidence.
	Remedy, Missing string
}

// evidenceWait is how long evidence may take to appear before a node counts as not checked. Each
// run of a server that has none waits for that long.
const evidenceWait = time.Second

const lookEvery = 50 * time.Millisecond

// Await repeats look while it fails or finds outsiders, which may be about to join, for up to limit.
func Await(ctx context.Context, limit time.Duration, look func() (Report, error)) (Report, error) {
	began := time.Now()
	doubted := began
	latest := map[int]Finding{}
	for {
		report, err := look()
		for i, f := range report.Findings {
			if before := latest[f.Node]; f.Standing == Down && before.Standing == Outsider { // a missed reply clears no node
				report.Findings[i] = before
			}
			latest[f.Node] = report.Findings[i]
		}
		switch {
		case ctx.Err() != nil:
			return report, ctx.Err()
		case time.Since(began) >= limit:
			return report, err
		case err != nil || report.with(Outsider) != nil:
			doubted = time.Now()
		case report.with(Unknown) == nil || time.Since(doubted) >= evidenceWait:
			return report, nil
		}
		time.Sleep(lookEvery)
	}
}

// Verdict returns an error if the nodes are not one cluster, and a note if that was not checked.
// A degraded run accepts nodes that are down, and a minority of outsiders, which may be partitioned.
func (r Report) Verdict(degraded bool) (note string, err error) {
	var notes []string
	if outsiders := r.with(Outsider); outsiders != nil {
		found := fmt.Sprintf("node %d leads, but %s", r.Leader, list(outsiders))
		if nodes := len(r.Findings) + 1; 2*len(outsiders) >= nodes {
			return "", fmt.Errorf("the nodes are not one cluster: %s: %s", found, r.Remedy)
		} else if !degraded {
			return "", fmt.Errorf("the nodes are not one cluster: %s: %s (a run with DEGRADED=1 accepts that)", found, r.Remedy)
		}
		notes = append(notes, "not all nodes take part: "+found)
	}
	const unchecked = "not checked whether the nodes are one cluster: "
	if unknown := r.with(Unknown); unknown != nil {
		notes = append(notes, unchecked+list(unknown)+": "+r.Missing)
	} else if down := r.with(Down); down != nil && !degraded {
		notes = append(notes, unchecked+list(down))
	}
	return strings.Join(notes, "; "), nil
}

// Conclusive reports whether each node is a member or down, so that looking again is pointless.
func (r Report) Conclusive() bool { return r.with(Unknown, Outsider) == nil }

func (r Report) with(standings ...Standing) (found []Finding) {
	for _, f := range r.Findings {
		if slices.Contains(standings, f.Standing) {
			found = append(found, f)
		}
	}
	return found
}

// list does not repeat the evidence that consecutive nodes share.
func list(findings []Finding) string {
	var parts []string
	for i, f := range findings {
		if i > 0 && f.Evidence == findings[i-1].Evidence {
			f.Evidence = "likewise"
		}
		parts = append(parts, fmt.Sprintf("node %d %s", f.Node, f.Evidence))
	}
	return strings.Join(parts, ", and ")
}
