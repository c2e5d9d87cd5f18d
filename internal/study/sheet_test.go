package study

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestSchedule(t *testing.T) {
	p := Schedule{Product: "p", Rates: []int64{1, 2, 3, 4, 5}, Repeats: 4, Seed: 9}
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
	good := Schedule{Product: "p", Rates: []int64{1}, Repeats: 1}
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

func openSheet(dir, name string, schedule Schedule) (*Sheet, error) {
	s := &Sheet{Schedule: schedule, Dir: dir, Name: name}
	_, err := s.open(&Plan{Subjects: []*Subject{{}}}, nil)
	return s, err
}

func TestOpenAgain(t *testing.T) {
	dir := t.TempDir()
	p := Schedule{Product: "p", Rates: []int64{10, 20}, Repeats: 2, Knobs: []string{"BURST=10", "SIZE=64"}}
	s, err := openSheet(dir, "a", p)
	if err != nil {
		t.Fatal(err)
	}
	if s.Seed == 0 || len(s.Left()) != 4 {
		t.Errorf("%+v", s)
	}
	if _, err := openSheet(dir, "a", p); err == nil || !strings.Contains(err.Error(), "in use by another process") {
		t.Errorf("opened twice: %v", err)
	}
	s.file.Close()
	p.Knobs = []string{"SIZE=64", "BURST=10"} // the order means nothing
	again, err := openSheet(dir, "a", p)
	if err != nil || again.Seed != s.Seed {
		t.Fatalf("%v", err)
	}
	again.file.Close()
	// A crash before the plan was written leaves an empty file.
	if err := os.WriteFile(filepath.Join(dir, "b.plan"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	b, err := openSheet(dir, "b", p)
	if err != nil {
		t.Fatal(err)
	}
	b.file.Close()
	// A row that the plan does not have.
	text := "product,mode,offered,achieved,p50_us,p99_us,dropped,measure_s,burst,repeat\np,open,30,30,1,2,0,1,10,1\n"
	if err := os.WriteFile(b.CSV(), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := openSheet(dir, "b", p); err == nil || !strings.Contains(err.Error(), "b.csv:2: rate 30, repeat 1 is not in this plan") {
		t.Errorf("%v", err)
	}
	if now, _ := os.ReadFile(b.CSV()); string(now) != text {
		t.Error("the file was changed")
	}
}
