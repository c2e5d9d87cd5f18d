package compare

import (
	"fmt"
	"slices"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/results/limit"
	"raftrig/internal/study"
)

// limitOf explains a ceiling, or returns nil if no run is VALID. The fastest run may have had
// too little load to show the limit, so this takes the heaviest VALID one that met the same limit.
func limitOf(ceilings []study.Result) *explain.Limit {
	i, by := searchOf(ceilings).Best()
	best := ceilings[i]
	if !best.Run.Verdict.Valid {
		return nil
	}
	shows := best
	for _, r := range ceilings {
		if r.Run.Verdict.Valid && limit.Of(r.Run) == by && (r.Run.Knobs.Threads > shows.Run.Knobs.Threads || limit.Of(shows.Run) != by) {
			shows = r
		}
	}
	if by == limit.ByUnknown {
		return explain.LimitOf(shows.Run, shows.Row.Record)
	}
	// With a limit of the test setup, a run's diagnosis states its throughput as the lower bound.
	// Only that of the fastest run is the ceiling.
	if by != limit.ByProduct && limit.Of(best.Run) == by {
		shows = best
	}
	l := explain.LimitOf(shows.Run, shows.Row.Record, "concurrency") // more load gained nothing, or had no room
	for i, c := range l.Causes {
		if c.Limit && by != limit.ByProduct && shows.Run != best.Run {
			l.Causes[i].Summary = fmt.Sprintf("a slower run, with %d outstanding requests, was limited by the %s", l.Threads, by)
		}
	}
	return l
}

// causes explain each product's ceiling, and its latency unless the distance alone accounts for it.
// They have only the first cause, and each advice once. The JSON has the evidence and further causes.
func causes(products []Result) (lines []string) {
	for _, r := range products {
		add := func(run string, l *explain.Limit) {
			c := l.Causes[0]
			lines = append(lines, fmt.Sprintf("%s, %s: cause: %s: %s", r.Product, run, c.Name, c.Summary))
			if advice := "  advice: " + c.Advice; c.Advice != "" && !slices.Contains(lines, advice) {
				lines = append(lines, advice)
			}
		}
		for i, m := range []*Measurement{r.Light, r.Moderate} {
			repeated := i == 0 && m != nil && r.Moderate != nil && m.cause() == r.Moderate.cause()
			if m != nil && !repeated && !slices.Contains([]string{"none", "unknown", "round-trip"}, m.cause()) {
				add([]string{"light load", "moderate load"}[i], &explain.Limit{Causes: m.Diagnosis.Causes})
			}
		}
		if r.Limit != nil {
			add("ceiling", r.Limit)
		}
	}
	return lines
}

func (m *Measurement) cause() string { return m.Diagnosis.Causes[0].Name }
