package race

import (
	"cmp"
	"math"
	"slices"
)

// effect estimates what a value gains over the setting's starting one, less the price of a change. It
// averages over the pairs of candidates that differ in nothing else, by their precision.
func (r *Race) effect(setting, value int) float64 {
	if value == 0 {
		return 0
	}
	var sum, weights float64
	for _, c := range r.order {
		if without := c.With(setting, 0); c.Value(setting) == value && r.scores[without] != nil {
			weight := 1 / (1/float64(len(r.scores[c])) + 1/float64(len(r.scores[without])))
			sum, weights = sum+weight*(r.estimate(c)-r.estimate(without)), weights+weight
		}
	}
	if weights == 0 {
		return -r.price()
	}
	return sum/weights - r.price()
}

// move leads to a candidate that is expected to gain that much over the leader.
type move struct {
	to   Candidate
	gain float64
}

// simplifications removes one change at a time from the best candidate that is faster than the leader,
// but has too many changes to lead. Those that did least by themselves are removed first.
func (r *Race) simplifications(leader Candidate) (moves []move) {
	all := r.ranking()
	i := slices.IndexFunc(all, func(c Candidate) bool { return r.estimate(c)-r.estimate(leader) > r.price() && c.Changes() > 1 })
	if i < 0 {
		return nil
	}
	for setting := range r.values {
		if value := all[i].Value(setting); value > 0 {
			needless := 1 / (1 + math.Abs(r.effect(setting, value)+r.price()))
			moves = append(moves, move{all[i].With(setting, 0), needless * (r.estimate(all[i]) - r.estimate(leader))})
		}
	}
	return moves
}

// neighbors returns the untried candidates that may beat the leader, the most promising first.
func (r *Race) neighbors() []Candidate {
	leader := r.Leader()
	all := move{to: leader}
	moves := r.simplifications(leader)
	for setting, numbers := range r.values {
		best := move{to: all.to}
		for _, value := range append([]int{0}, numbers...) {
			gain := r.effect(setting, value) - r.effect(setting, leader.Value(setting))
			if r.excluded(leader.With(setting, value)) {
				continue
			}
			if gain > best.gain {
				best = move{all.to.With(setting, value), gain}
			}
			// Another change may have made this one needless, whatever it gained alone.
			if value == 0 {
				gain = max(gain, r.price())
			}
			moves = append(moves, move{leader.With(setting, value), gain})
		}
		all = move{best.to, all.gain + best.gain}
	}
	moves = append([]move{all}, moves...)
	slices.SortStableFunc(moves, func(a, b move) int { return cmp.Compare(b.gain, a.gain) })
	var untried []Candidate
	for _, m := range moves {
		// A value without an effect alone may have one beside the leader's, but not one that did harm.
		if m.gain > -r.price()-2*r.noise() && r.scores[m.to] == nil && !r.excluded(m.to) && !slices.Contains(untried, m.to) {
			untried = append(untried, m.to)
		}
	}
	return untried
}
