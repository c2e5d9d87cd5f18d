package test

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/dev/pairs"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// place is where an output states a figure. Its pattern captures the number, and the unit of a time.
type place struct {
	tool    string // of raftrig record
	pattern string
}

const aTime = `(?:[<>]= ?)?([\d.]+) ?(us|ms|s)\b`

var (
	placesOfP50 = []place{
		{"show", `\A\S+ \d+ req/s   p50 ` + aTime}, {"show", `^  latency +` + aTime}, {"bench", `([\d.e+]+) p50-(ns)`},
	}
	placesOfThroughput = []place{
		{"show", `\A\S+ (\d+) req/s()`}, {"show", `^  answered +\d+ +([\d.]+)/s()`}, {"bench", `([\d.]+) req/s()`},
	}
	// units are in microseconds, or 1 for a rate.
	units = map[string]float64{"": 1, "ns": 1e-3, "us": 1, "ms": 1e3, "s": 1e6}
)

// checkFigures requires each run's p50 and throughput to have one value in all lines and formats.
func (s *pairSetup) checkFigures(runs map[string]*record.Run, got pairOutcome) {
	for path, run := range runs {
		outputs := map[string][]string{"show": {s.raftrig(0, "", "record", "show", path)}, "bench": {s.raftrig(0, "", "record", "bench", path)}}
		if len(runs) == 1 {
			headline := regexp.MustCompile(`(?m)^\S+: \d+ req/s   `).FindStringIndex(got.text)
			if headline == nil {
				s.t.Fatalf("no summary: %s", got)
			}
			outputs["show"] = append(outputs["show"], got.text[headline[0]:])
		}
		s.checkFigure(outputs, placesOfThroughput, run.Throughput())
		p50, known := run.Latency.Figure(50)
		if p50.AtMost { // Go's benchmark format cannot mark a bound, so it must omit one
			if strings.Contains(outputs["bench"][0], " p50-ns\t") {
				s.t.Errorf("an upper bound stands as a figure:\n%s", outputs["bench"][0])
			}
			delete(outputs, "bench")
		}
		if known {
			s.checkFigure(outputs, placesOfP50, p50.US)
		}
	}
}

func (s *pairSetup) checkFigure(outputs map[string][]string, places []place, want float64) {
	const rounding = 0.006 // of three significant digits
	for _, p := range places {
		for _, output := range outputs[p.tool] {
			match := regexp.MustCompile("(?m)" + p.pattern).FindStringSubmatch(output)
			if match == nil {
				s.t.Errorf("no %s in:\n%s", p.pattern, output)
				continue
			}
			value, _ := strconv.ParseFloat(match[1], 64)
			if math.Abs(value*units[match[2]]-want) > max(rounding*want, 0.5) {
				s.t.Errorf("the record has %v, but the output %q:\n%s", want, match[0], output)
			}
		}
	}
}

// checkVerdict requires the status to follow from the records. The SLO is so loose that no run can prove a miss.
func (s *pairSetup) checkVerdict(runs map[string]*record.Run, got pairOutcome) {
	want := exit.Invalid
	if slices.ContainsFunc(slices.Collect(maps.Values(runs)), func(r *record.Run) bool { return r.Verdict.Valid }) {
		want = exit.OK
	}
	if got.status != want {
		s.t.Errorf("expected status %d: %s", want, got)
	}
	if said := regexp.MustCompile(`(?m)^ *SLO ` + pairs.Objective + `: \w`).MatchString(got.text); said != s.features.Has(pairs.SLO) {
		s.t.Errorf("the SLO's result is stated: %v: %s", said, got)
	}
}
