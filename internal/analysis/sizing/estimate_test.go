package sizing

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func near(got, want float64) bool { return math.Abs(got-want) <= 1e-6*max(1, math.Abs(want)) }

func TestShares(t *testing.T) {
	for name, c := range map[string]struct {
		load  Load
		nodes int
		scale float64
		want  []Load
	}{
		"halves":            {Load{2000, 50, 50}, 3, 1, []Load{{2000, 50, 50}, {960, 24, 24}, {480, 12, 12}, {240, 6, 6}, {120, 3, 3}}},
		"a quarter":         {Load{400, 40, 40}, 5, 0.25, []Load{{100, 10, 10}, {50, 5, 5}}},
		"idle groups":       {Load{1200, 120, 12}, 3, 1, []Load{{1200, 120, 12}, {600, 60, 6}, {300, 30, 3}}},
		"one group":         {Load{9000, 1, 1}, 3, 1, []Load{{9000, 1, 1}}},
		"one active group":  {Load{9000, 500, 1}, 3, 1, []Load{{9000, 500, 1}}},
		"one node":          {Load{400, 4, 4}, 1, 1, []Load{{400, 4, 4}, {200, 2, 2}}},
		"no request at all": {Load{1, 48, 48}, 3, 0.25, nil},
	} {
		if got := c.load.shares(c.nodes, c.scale); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestSharesKeepTheRatePerGroup(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		groups, nodes, scale := 1+random.IntN(4096), 1+2*random.IntN(4), min(1, 2*random.Float64())
		whole := Load{1 + random.Int64N(1e6), groups, 1 + random.IntN(groups)}
		most := scale
		for _, l := range whole.shares(nodes, scale) {
			share := l.ShareOf(whole)
			partial := l.Active >= 2 && l.Active%nodes == 0 && l.Groups >= l.Active && math.Abs(float64(l.Rate)-share*float64(whole.Rate)) <= 0.5
			if share > most+1e-9 || l != whole && !partial {
				t.Fatalf("%v is a share of %v on %d nodes, with SCALE=%g", l, whole, nodes, scale)
			}
			most = share / 2
		}
	}
}

func TestEstimate(t *testing.T) {
	for name, c := range map[string]struct {
		smaller, larger  sample
		idle             float64
		value, low, high float64
	}{
		"a log per group":                        {sample{0.125, 100, 0, 0}, sample{0.25, 200, 0, 0}, 0, 800, 800, 800},
		"one sync for all":                       {sample{0.125, 900, 0, 0}, sample{0.25, 900, 0, 0}, 0, 900, 900, 3600},
		"growing batches":                        {sample{0.125, 100, 0, 0}, sample{0.25, 150, 0, 0}, 0, 337.5, 240, 600},
		"a fixed cost is not multiplied":         {sample{0.125, 60, 50, 0}, sample{0.25, 70, 50, 0}, 50, 130, 130, 280},
		"idle groups are measured":               {sample{0.125, 20, 10, 0}, sample{0.25, 40, 20, 0}, 500, 580, 580, 580},
		"apply does not level off with the rest": {sample{0.125, 110, 0, 10}, sample{0.25, 120, 0, 20}, 0, 180, 180, 480},
		"faster than the load":                   {sample{0.125, 100, 0, 0}, sample{0.25, 300, 0, 0}, 0, 1200, 1200, 1500},
		"a falling cost":                         {sample{0.125, 100, 0, 0}, sample{0.25, 80, 0, 0}, 0, 80, 80, 320},
		"below idle":                             {sample{0.125, 20, 30, 0}, sample{0.25, 25, 30, 0}, 30, 30, 30, 100},
		"nothing":                                {sample{0.125, 0, 0, 0}, sample{0.25, 0, 0, 0}, 0, 0, 0, 0},
	} {
		if n := estimate(c.smaller, c.larger, c.idle); !near(n.Value, c.value) || !near(n.Low, 0.75*c.low) || !near(n.High, 1.25*c.high) {
			t.Errorf("%s: %+v, want %g (%g to %g) before the margin", name, n, c.value, c.low, c.high)
		}
	}
}

// A real cost is a sum of terms that each batch in their own way, which the value's power law does not describe.
func TestRangeHoldsAnyMixOfBatchedCosts(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 5000 {
		fixed, perGroup, apply := random.Float64(), random.Float64(), random.Float64()
		var terms [3]struct{ cost, batching float64 }
		for i := range terms {
			terms[i].cost, terms[i].batching = 10*random.Float64(), float64(random.IntN(2))*math.Pow(1000, random.Float64())
		}
		at := func(share float64) sample {
			s := sample{share: share, idle: fixed + perGroup*share, unbatched: apply * share}
			s.total = s.idle + s.unbatched
			for _, term := range terms {
				s.total += term.cost * share / (1 + term.batching*share)
			}
			return s
		}
		share := 0.5 / math.Pow(32, random.Float64())
		n, whole := estimate(at(share/2), at(share), at(1).idle), at(1).total
		if n.Low > min(whole, n.Value) || n.High < max(whole, n.Value) {
			t.Fatalf("%+v from a share of %g, but the whole load needs %g", n, share, whole)
		}
	}
}

func TestAnySamplesGiveAnOrderedRange(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	amount := func() float64 { return float64(random.IntN(3)) * random.Float64() }
	for range 20000 {
		smaller, larger := sample{1 - random.Float64(), amount(), amount(), amount()}, sample{1 - random.Float64(), amount(), amount(), amount()}
		n := estimate(smaller, larger, amount())
		ordered := func(n Need) bool { return 0 <= n.Low && n.Low <= n.Value && n.Value <= n.High && n.High < math.Inf(1) }
		if !ordered(n) || n.Value < larger.total || !ordered(withOutage(n, larger, amount(), amount())) {
			t.Fatalf("%+v from %+v and %+v", n, smaller, larger)
		}
	}
}

func TestPartsAddUpAndAreNeverNegative(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 8))
	for range 5000 {
		groups, need := 1+random.IntN(1000), random.Float64()
		load := Load{1 + random.Int64N(1e5), groups, groups}
		fixed, perGroup, perRequest := idleThrough(1+random.IntN(groups), groups, random.Float64(), random.Float64()).split(need, load)
		if min(fixed, perGroup, perRequest) < 0 || !near(fixed+perGroup*float64(groups)+perRequest*float64(load.Rate), need) {
			t.Fatalf("%g is %g + %g per group + %g per request for %v", need, fixed, perGroup, perRequest, load)
		}
	}
}
