package search

import (
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/text/plural"
)

// fruitlessPasses ends a reduction. One is not enough, because a script that can fail may pass.
const fruitlessPasses = 3

// reduce simplifies a round for as long as proceed allows. Each pass tries no faults, a smaller
// cluster, and then fewer steps by delta debugging. It returns the last round for which fails was
// true, or else the original.
func (s Space) reduce(best Round, proceed func() bool, fails func(Round) bool) Round {
	for fruitless := 0; fruitless < fruitlessPasses && proceed(); fruitless++ {
		adopt := func(candidate Round, script fault.Script) {
			if candidate.Script = script; (script.OnlyWaits() || candidate.accepts(script) && candidate.hasTargets()) && proceed() && fails(candidate) {
				best, fruitless = candidate, -1
			}
		}
		// Closing the gaps saves time, but some bugs need the load that the gaps contain.
		closeGaps := fruitless%2 == 0
		if best.steps() > 0 {
			adopt(best, fault.Script{newStep(best.Script.Longest(0, 0), "wait")})
		}
		for nodes := max(1, s.MinNodes); nodes < best.nodes && s.varies(option.CLUSTER); nodes += 2 {
			adopt(best.resized(nodes), best.Script)
		}
		for size := (len(best.Script) + 1) / 2; size > 0; size = min(size-1, (size+1)/2) {
			for end := len(best.Script); end > 0; end -= size { // later steps are the least likely causes
				adopt(best, without(best.Script, max(0, end-size), end, closeGaps))
			}
		}
	}
	return best
}

func (r Round) resized(nodes int) Round {
	r.Servers.Nodes.Set(nodes)
	r.nodes = nodes
	return r
}

// hasTargets reports whether the cluster has the nodes that each step needs.
func (r Round) hasTargets() bool {
	var c fault.Cluster
	for id := range r.nodes {
		c.Members = append(c.Members, id+1)
	}
	_, err := fault.Parse(r.Script.String(), r.nodes+r.Script.Spares())
	return err == nil && r.Script.CheckEffect(c, 1) == nil
}

// steps is the length of the script, or 0 if it only waits.
func (r Round) steps() int {
	if r.Script.OnlyWaits() {
		return 0
	}
	return len(r.Script)
}

func (r Round) extent() string {
	return plural.Count(r.steps(), "step") + " on " + plural.Count(r.nodes, "node")
}

// without removes script[from:to]. With closeGap the later steps move up, unless that would
// change how they overlap with earlier ones.
func without(script fault.Script, from, to int, closeGap bool) fault.Script {
	var shift time.Duration
	if closeGap && to < len(script) && !slices.ContainsFunc(script[:from], func(s fault.Step) bool { return s.Held || s.At+s.For > script[from].At }) {
		shift = script[to].At - script[from].At
	}
	rest := slices.Clone(script[:from])
	for _, s := range script[to:] {
		rest = append(rest, moved(s, s.At-shift))
	}
	return rest
}
