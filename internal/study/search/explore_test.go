package search

import (
	"context"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/record"
)

// slow makes runs that take 20 s of a bubble's time. One that is interrupted seems not to serve.
type slow struct {
	*fake
	mu sync.Mutex
}

func (f *slow) Run(ctx context.Context, r Round, dir string) (*record.Run, error) {
	f.mu.Lock()
	run, err := f.fake.Run(ctx, r, dir)
	f.mu.Unlock()
	select {
	case <-time.After(20 * time.Second):
	case <-ctx.Done():
		run.Proof.Serves = failure
	}
	return run, err
}

func newParallelSearch(t *testing.T, edit func(Round, *record.Run) error) *Search {
	s, f := newSearch(t, edit)
	s.Runner, s.Capacity, s.Now, s.Reduce = &slow{fake: f}, Fixed(4), time.Now, 0
	return s
}

func TestParallelRoundsKeepTheLimits(t *testing.T) {
	for limits, rounds := range map[Limits]int{{Time: 50 * time.Second}: 12, {Rounds: 6}: 6, {Faults: 1}: 1} {
		synctest.Test(t, func(t *testing.T) {
			s := newParallelSearch(t, func(Round, *record.Run) error { return nil })
			s.Limits = limits
			r, err := s.Run(t.Context())
			if files, _ := os.ReadDir(s.Folder); err != nil || r.Passed != rounds || r.Parallel != min(4, rounds) || len(files) != 2 {
				t.Errorf("%+v: %v, files %v:\n%v", limits, err, files, r)
			}
		})
	}
}

func TestViolationKeepsItsOwnFilesAndAccusesNoInterruptedRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newParallelSearch(t, func(r Round, run *record.Run) error {
			if r.Number == 2 {
				run.Proof.State, run.Proof.History = record.Violated, failure
			}
			return nil
		})
		r, err := s.Run(t.Context())
		if r.Rounds != 2 || len(r.Findings) != 1 || r.Findings[0].Round != 2 {
			t.Fatalf("%v:\n%v", err, r)
		}
		expectFile(t, s.Folder+"/history/original/run", r.Findings[0].Script)
	})
}

func TestAdaptiveCapacity(t *testing.T) {
	for name, c := range map[string]struct {
		idle, cost float64
		memory     int64
		want       int
	}{
		"light rounds":    {2, 0.4, 0, 5},
		"heavy rounds":    {2, 1.8, 0, 1},
		"waiting rounds":  {2, 0.01, 0, 16},
		"a busy host":     {0, 0.4, 0, 1},
		"a CPU quota":     {64, 0.4, 0, 5},
		"too little room": {2, 0.4, 1 << 30, 1},
	} {
		running := 1
		a := &adaptive{cores: 2, read: func() usage {
			return usage{max(0, c.idle-c.cost*float64(running)), c.memory, time.Duration(c.cost * float64(time.Minute))}
		}}
		a.Ended(time.Minute)
		for range 100 {
			if a.Admits(running) {
				running++
			}
		}
		if running != c.want {
			t.Errorf("%s: %d rounds, want %d", name, running, c.want)
		}
	}
}

func TestSlowStartIsNotTakenForLightLoad(t *testing.T) {
	idle := 2.0
	a := &adaptive{cores: 2, read: func() usage { return usage{idleCores: idle} }}
	for at := tick; at < time.Minute; at += tick {
		if at >= 3*time.Second {
			idle = 0
		}
		if a.Admits(1) {
			t.Fatalf("a second round began after %v", at)
		}
	}
}

// Starved JVMs look cheap, and more of them would then elect no leader in time.
func TestJVMRoundsGetTwoCoresEach(t *testing.T) {
	for cores, want := range map[int]int{2: 1, 8: 4} {
		running, a := 1, Adaptive(true).(*adaptive)
		a.cores, a.read = cores, func() usage { return usage{idleCores: float64(cores), roundsCPU: 30 * time.Second} }
		a.Ended(time.Minute)
		for range 100 {
			if a.Admits(running) {
				running++
			}
		}
		if running != want {
			t.Errorf("%d rounds on %d cores", running, cores)
		}
	}
}
