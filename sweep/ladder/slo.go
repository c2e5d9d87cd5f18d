package ladder

import (
	"slices"
	"strconv"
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

func splitCell(text string) []string { return results.Map(strings.Split(text, ";"), strings.TrimSpace) }

// SLOPercentiles names the percentiles that the run's SLO bounds, such as write.p99.5.
func (r Row) SLOPercentiles() []string {
	if r.sloCells == nil {
		return nil
	}
	return splitCell(r.sloCells.percentiles)
}

// SLOSample returns the measured value of one of them, which is 0 if it is unknown.
func (r Row) SLOSample(name string) (s results.Sample) {
	i := slices.Index(r.SLOPercentiles(), name)
	if i < 0 || i >= len(splitCell(r.sloCells.us)) {
		return s
	}
	s.US, _ = strconv.ParseFloat(splitCell(r.sloCells.us)[i], 64) // a withheld value is empty
	has := func(b results.Bound) bool { return slices.Contains(splitCell(r.sloCells.bounds), name+" "+string(b)) }
	s.AtLeast, s.AtMost, s.Cold = has(results.AtLeast), has(results.AtMost), r.Cold()
	return s
}

func (p *rowParser) sloCells() *sloCells {
	if p.text("slo_percentile") == "" {
		return nil
	}
	return &sloCells{p.text("slo_percentile"), p.text("slo_us"), p.text("slo_bounds")}
}
