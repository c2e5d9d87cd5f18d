package ladder

import (
	"strings"

	"raftrig/internal/results"
	"raftrig/record"
)

// sloCells are the columns slo_percentile, slo_us and slo_bounds.
type sloCells struct{ percentiles, us, bounds string }

// sloCellsOf returns nil unless the run's SLO bounds a percentile.
func sloCellsOf(run *record.Run) *sloCells {
	var names, values, bounds []string
	for _, s := range results.SLOPercentiles(run) {
		v, text := s.Latency(run), ""
		if v.Known() {
			text = number(v.Median())
		}
		names, values = append(names, s.String()), append(values, text)
		if v.Bound != results.Exact {
			bounds = append(bounds, s.String()+" "+string(v.Bound))
		}
	}
	if names == nil {
		return nil
	}
	join := func(texts []string) string { return strings.TrimSpace(strings.Join(texts, "; ")) }
	return &sloCells{join(names), join(values), join(bounds)}
}

func (p *rowParser) sloCells() *sloCells {
	if p.text("slo_percentile") == "" {
		return nil
	}
	return &sloCells{p.text("slo_percentile"), p.text("slo_us"), p.text("slo_bounds")}
}
