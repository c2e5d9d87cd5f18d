package study

import (
	"reflect"
	"slices"
	"testing"
)

func TestSchedule(t *testing.T) {
	p := Schedule{Rates: []int64{1, 2, 3, 4, 5}, Repeats: 4, Seed: 9}
	runs := p.Slots()
	if !reflect.DeepEqual(runs, p.Slots()) {
		t.Error("the order is not the seed's")
	}
	q := p
	q.Seed = 10
	if reflect.DeepEqual(runs, q.Slots()) {
		t.Error("another seed has the same order")
	}
	seen, seeds := map[[2]int64]bool{}, map[uint64]bool{}
	for _, r := range runs {
		seen[[2]int64{r.Rate, int64(r.Repeat)}], seeds[r.Seed] = true, true
	}
	if len(runs) != 20 || len(seen) != 20 || len(seeds) != 20 || seeds[0] {
		t.Errorf("%d runs, %d of them different, %d seeds", len(runs), len(seen), len(seeds))
	}
	// Not one repeat after the other.
	if slices.IsSortedFunc(runs, func(a, b Slot) int { return a.Repeat - b.Repeat }) {
		t.Error("the repeats are in order")
	}
}

func TestScheduleValidate(t *testing.T) {
	good := Schedule{Rates: []int64{1}, Repeats: 1}
	if err := good.Validate(); err != nil {
		t.Error(err)
	}
	for _, spoil := range []func(*Schedule){
		func(p *Schedule) { p.Rates = nil }, func(p *Schedule) { p.Repeats = 0 }, func(p *Schedule) { p.Repeats = MaxRuns + 1 },
	} {
		p := good
		spoil(&p)
		if p.Validate() == nil {
			t.Errorf("%+v was taken", p)
		}
	}
}
