package ladder

import (
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/results"
	"raftrig/record"
)

// sloCells are the columns slo_percentile, slo_us, slo_bounds and slo_confounder.
type sloCells struct{ percentiles, us, bounds, confounder string }

func sloCellsOf(run *record.Run) sloCells {
	if run.SLO == nil {
		return sloCells{}
	}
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
	join := func(texts []string) string { return strings.TrimSpace(strings.Join(texts, "; ")) }
	return sloCells{join(names), join(values), join(bounds), string(run.SLO.Confounder)}
}

func splitCell(text string) []string { return results.Map(strings.Split(text, ";"), strings.TrimSpace) }

// sloNames names the percentiles that the run's SLO bounds, such as write.p99.5.
func (r Row) sloNames() []string {
	if r.cells().slo.percentiles == "" {
		return nil
	}
	return splitCell(r.cells().slo.percentiles)
}

// sloPercentiles leaves out a name that is no percentile.
func (r Row) sloPercentiles() (all []results.SLOPercentile) {
	for _, name := range r.sloNames() {
		if p, ok := results.ParseSLOPercentile(name); ok {
			all = append(all, p)
		}
	}
	return all
}

// sloSample is LatencySample for one of sloNames.
func (r Row) sloSample(name string) (results.Sample, bool) {
	i := slices.Index(r.sloNames(), name)
	if i < 0 || i >= len(splitCell(r.cells().slo.us)) {
		return results.Sample{}, false
	}
	us, _ := strconv.ParseFloat(splitCell(r.cells().slo.us)[i], 64) // a withheld value is empty
	return r.latencySample(us, boundIn(r.cells().slo.bounds, name))
}

// Confounder is that of the run's [record.Objective].
func (r Row) Confounder() record.Confounder { return record.Confounder(r.cells().slo.confounder) }

// Evidence is what the run shows about its SLO.
func (r Row) Evidence() record.Evidence { return record.EvidenceOf(r.SLO, r.Confounder(), r.Invalid()) }

// JudgeRepeats judges the runs of one load together. It returns nil if they had no SLO.
func JudgeRepeats(rows []Row) *record.Repeats {
	if !slices.ContainsFunc(rows, func(r Row) bool { return r.SLO != "" }) {
		return nil
	}
	return new(record.JudgeRepeats(results.Map(rows, Row.Evidence)))
}

func (p *rowParser) sloCells() sloCells {
	return sloCells{p.text("slo_percentile"), p.text("slo_us"), p.text("slo_bounds"), p.keywords("slo_confounder")}
}
