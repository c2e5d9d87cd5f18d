package recheck

import (
	"fmt"

	"raftrig/internal/results"
)

// pair is two products whose published figures are further apart than a tie.
type pair struct{ low, high *Figure }

// tie is the ratio within which two figures share a place.
func (f *Figure) tie() float64 {
	if f.Kind == ceiling {
		return results.RateTie
	}
	return results.LatencyTie
}

// ranked returns the pairs whose order this host has measured. Failover times have none, because
// they are mostly a random timeout. Nor has a pair that the host's share alone reverses.
func ranked(figures []*Figure) (pairs []pair) {
	for _, batch := range batches(figures) {
		batch = results.Where(batch, func(f *Figure) bool { return f.Kind != failover && f.Measured > 0 && f.Bound == results.Exact })
		for _, low := range batch {
			for _, high := range batch {
				if low.frontend == high.frontend && high.Published > low.Published*low.tie() && high.expected() > low.expected() {
					pairs = append(pairs, pair{low, high})
				}
			}
		}
	}
	return pairs
}

func (p pair) kept() bool     { return p.high.Measured > p.low.Measured }
func (p pair) reversed() bool { return p.low.Measured > p.high.Measured*p.low.tie() }

// orderNotes say how the order on this host compares with the published one.
func orderNotes(figures []*Figure) (notes []string) {
	pairs := ranked(figures)
	if pairs == nil {
		return []string{"order: not checked, because no two measured figures are published as different"}
	}
	kept, reversed := results.Where(pairs, pair.kept), results.Where(pairs, pair.reversed)
	notes = append(notes, fmt.Sprintf("order: %d of %d pairs of products keep it, %d tie here, and %d are reversed",
		len(kept), len(pairs), len(pairs)-len(kept)-len(reversed), len(reversed)))
	for _, p := range reversed {
		notes = append(notes, fmt.Sprintf("%s: %s is published below %s, and is above it here", p.low.name(), p.low.Product, p.high.Product))
	}
	return notes
}
