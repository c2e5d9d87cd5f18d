package main

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"raftrig/internal/analysis/sizing"
)

func TestOneFigureFailsALoad(t *testing.T) {
	for name, c := range map[string]struct {
		edit            func(*sizing.State, sizing.Usage)
		passed, inRange int
	}{
		"all within":    {func(*sizing.State, sizing.Usage) {}, 1, 1},
		"too low":       {func(_ *sizing.State, u sizing.Usage) { u[sizing.IOPS] = 134 }, 0, 1},
		"too high":      {func(_ *sizing.State, u sizing.Usage) { u[sizing.IOPS] = 79 }, 0, 0},
		"not measured":  {func(_ *sizing.State, u sizing.Usage) { delete(u, sizing.IOPS) }, 0, 0},
		"not estimated": {func(s *sizing.State, _ sizing.Usage) { delete(s.Needs, sizing.IOPS) }, 0, 0},
		"no estimate":   {func(s *sizing.State, _ sizing.Usage) { s.Basis = sizing.Measured }, 0, 1},
	} {
		estimate, measured := sizing.State{Basis: sizing.Estimated, Needs: map[sizing.Resource]sizing.Need{}}, sizing.Usage{}
		for _, r := range sizing.Resources {
			estimate.Needs[r], measured[r] = sizing.Need{Value: 100, Low: 80, High: 150}, 110
		}
		c.edit(&estimate, measured)
		var o outcome
		o.compare(estimate, measured)
		if s := scoreOf([]outcome{o}); s.Passed != c.passed || s.InRange[sizing.IOPS] != c.inRange || s.Within[sizing.Cores] != 1 {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

func TestProgramFollowsThePublishedMethod(t *testing.T) {
	data, err := os.ReadFile("../../../" + trialFile)
	if err != nil {
		t.Fatal(err)
	}
	published, err := newestMethod(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	if len(published.Loads) != 10 || slices.Contains([]string{published.Common, published.Quarter, published.Whole}, "") || published.Tolerance != tolerance {
		t.Errorf("the program differs from %+v", published)
	}
}
