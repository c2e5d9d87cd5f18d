package search

import (
	"slices"
	"time"

	"raftrig/fault"
)

// fruitlessPasses ends a reduction. One is not enough, because a script that can fail may pass.
const fruitlessPasses = 3

// reduce removes steps from a round's script by delta debugging, for as long as proceed allows.
// It returns the last script for which fails was true, or else the original.
func reduce(r Round, proceed func() bool, fails func(fault.Script) bool) fault.Script {
	best := r.Script
	for fruitless := 0; fruitless < fruitlessPasses; fruitless++ {
		// Closing the gaps saves time, but some bugs need the load that the gaps contain.
		closeGaps := fruitless%2 == 0
		for size := (len(best) + 1) / 2; size > 0; size = min(size-1, (size+1)/2) {
			for end := len(best); end > 0; end -= size { // later steps are the least likely causes
				candidate := without(best, max(0, end-size), end, closeGaps)
				switch {
				case !r.accepts(candidate):
				case !proceed():
					return best
				case fails(candidate):
					best, fruitless = candidate, -1
				}
			}
		}
	}
	return best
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
