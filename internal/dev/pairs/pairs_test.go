package pairs

import (
	"slices"
	"testing"
)

func TestCoverHasEveryAllowedPair(t *testing.T) {
	allowed := func(s Set) bool { return !s.Has(SSH, Netns) && !s.Has(Repeats) }
	for seed := range uint64(20) {
		size := 2 + int(seed)%8
		combinations := Cover(seed, size, allowed)
		for _, pair := range All.Pairs() {
			covered := slices.ContainsFunc(combinations, func(s Set) bool { return s.Has(pair...) })
			if covered != allowed(pair) {
				t.Errorf("seed %d: %s is covered: %v, in %v", seed, pair, covered, combinations)
			}
		}
		if slices.ContainsFunc(combinations, func(s Set) bool { return len(s) > size }) {
			t.Errorf("seed %d: %v has more than %d features", seed, combinations, size)
		}
	}
}

func TestExcessiveShares(t *testing.T) {
	for output, want := range map[string]int{
		"spends 106% of the time applying":       1,
		"idle 0 %, steal 100.5 %, kernel 300 %":  2,
		"answered 100.00 %, 1.101% lost":         0,
		"instead of 4.00 ms (+297%)":             0,
		"missed (5068 % of the\n  error budget)": 0,
	} {
		if got := ExcessiveShares(output); len(got) != want {
			t.Errorf("%q: %q, want %d", output, got, want)
		}
	}
}
