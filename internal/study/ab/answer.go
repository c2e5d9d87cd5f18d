package ab

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/effect"
	"raftrig/internal/results"
	"raftrig/internal/study"
)

// Answer implements [study.Answerer]. It names the costs only if the speed has not changed.
func (t *abTest) Answer() string {
	all := effect.Of(t.runs, t.Alpha())
	speeds := results.Where(all, func(f effect.Figure) bool { return !f.Cost })
	if slices.ContainsFunc(speeds, func(f effect.Figure) bool { return f.Differs }) {
		all = speeds
	}
	if len(all) == 0 {
		return "Too few runs have figures for a test."
	}
	return fmt.Sprintf("Against A (%s), %s", side(&t.a), strings.Replace(strings.Join(all.Conclusion(), "; "), "B", "B ("+side(&t.b)+")", 1))
}

func side(s *study.Subject) string { return cmp.Or(s.Side(), "current build") }
