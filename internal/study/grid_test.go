package study

import (
	"slices"
	"testing"
	"time"

	"raftrig/internal/option/spec"
)

// finish makes a subject's remaining runs, and returns their kinds.
func finish(t *testing.T, g *Grid, s *Subject) (kinds []string) {
	t.Helper()
	for job, ok := g.Next(s); ok; job, ok = g.Next(s) {
		r := Result{Subject: s, Kind: job.Kind}
		if !g.Add(r) {
			t.Fatalf("the grid refused its own next run, %q", job.Kind)
		}
		s.Results, kinds = append(s.Results, r), append(kinds, job.Kind)
	}
	return kinds
}

func TestGridMakesOnlyWhatEachSubjectLacks(t *testing.T) {
	g, a, b := FixedGrid(Cell{Kind: "x"}, Cell{Kind: "x"}, Cell{Kind: "y"}, Cell{Kind: "z"}), new(Subject), new(Subject)
	for _, stored := range []struct {
		kind string
		fits bool
	}{{"x", true}, {"y", true}, {"y", false}, {"unlisted", false}} {
		r := Result{Subject: a, Kind: stored.kind}
		if got := g.Add(r); got != stored.fits {
			t.Errorf("a stored run %q: got %v, want %v", stored.kind, got, stored.fits)
		} else if got {
			a.Results = append(a.Results, r)
		}
	}
	g.GiveUp(b, "y")
	g.Add(Result{Subject: b, Kind: "x", Failure: "it did not start"})
	for s, want := range map[*Subject][]string{a: {"x", "z"}, b: {"x", "z"}} {
		if got := finish(t, g, s); !slices.Equal(got, want) {
			t.Errorf("got the runs %q, want %q", got, want)
		}
	}
}

// The load of a stored run came from a record that is gone, so its new rate may differ.
func TestGridRepeatsWhatDependsOnALostRun(t *testing.T) {
	g := NewGrid(func(s *Subject) []Cell {
		return []Cell{{Kind: "open", Waiting: s.Count("closed") == 0}, {Kind: "closed"}}
	})
	s := new(Subject)
	if g.Add(Result{Subject: s, Kind: "open"}) {
		t.Error("the dependent run was accepted")
	}
	if got, want := finish(t, g, s), []string{"closed", "open"}; !slices.Equal(got, want) {
		t.Errorf("got the runs %q, want %q", got, want)
	}
	if !g.Add(Result{Subject: &Subject{violated: true}, Kind: "open"}) {
		t.Error("a safety violation was dropped")
	}
}

func TestGridEstimatesFromItsCells(t *testing.T) {
	load := spec.Load{Warmup: spec.Is(time.Second), Measure: spec.Is(5 * time.Second)}
	g := FixedGrid(
		Cell{Kind: "a", Load: load, OwnTime: true},
		Cell{Kind: "a", Load: load, Repeat: true},
		Cell{Kind: "b", Load: load, Servers: spec.Servers{Groups: spec.Is(2)}, Length: time.Minute, Further: 3, Waiting: true},
	)
	want := []Work{
		{Kind: "a", Runs: 1, Warmup: time.Second, Length: 5 * time.Second},
		{Runs: 1, Warmup: time.Second, Length: 5 * time.Second, Repeats: 1},
		{Runs: 4, Warmup: time.Second, Length: time.Minute, Fresh: true},
	}
	if got := g.Ahead(new(Subject)); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
