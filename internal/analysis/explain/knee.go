package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/analysis/swept"
	"raftrig/internal/results"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Knee says what changed between the last good rate of a sweep or a search and its first bad one.
type Knee struct {
	// Good is nil if the lowest rate is bad, and Bad if no rate is.
	Good *Side `json:"last_good"`
	Bad  *Side `json:"first_bad"`
	// Why lists the criteria that the bad rate fails.
	Why     string             `json:"why,omitempty"`
	Changes []diagnosis.Change `json:"changes"`
	// Notes say what limits the comparison.
	Notes []string `json:"notes,omitempty"`
	// Cause is the commonest first cause at the bad rate, which CauseRuns of its runs have, as
	// the latest of them gives it. It is nil without their records.
	Cause     *record.Cause `json:"cause"`
	CauseRuns int           `json:"cause_runs,omitempty"`
}

// Side is one rate of a Knee, with the medians of its runs.
type Side struct {
	Rate int64 `json:"rate"`
	Runs int   `json:"runs"`
	// A percentile is nil if the runs had too few requests for it. Bounds lists those that are not exact.
	P50US  *float64 `json:"p50_us"`
	P99US  *float64 `json:"p99_us"`
	Bounds string   `json:"bounds,omitempty"`

	rows    []ladder.Row
	records []*record.Run
}

// Stored reads a row's record. It returns nil if there is none or it cannot be read.
func Stored(row ladder.Row) *record.Run {
	if r, err := record.Read(row.RecordPath()); err == nil {
		return r
	}
	return nil
}

// KneeOf compares the runs at the first bad rate with those at the good rates below it. Either may
// have none. It returns nil if both have none.
func KneeOf(good, bad []ladder.Row, why string, recordOf func(ladder.Row) *record.Run) *Knee {
	if len(good)+len(bad) == 0 {
		return nil
	}
	highest := results.Where(good, func(row ladder.Row) bool {
		return !slices.ContainsFunc(good, func(other ladder.Row) bool { return other.Offered > row.Offered })
	})
	k := &Knee{Good: sideOf(highest), Bad: sideOf(bad), Why: why, Changes: []diagnosis.Change{}}
	if k.Bad == nil {
		return k
	}
	k.Bad.read(recordOf)
	k.findCause(good)
	if k.Good != nil {
		k.Good.read(recordOf)
		k.Changes = append(k.Changes, diagnosis.Changed(k.Good.records, k.Bad.records)...)
		k.Notes = k.Good.caveats()
	}
	k.Notes = append(k.Notes, k.Bad.caveats()...)
	return k
}

func sideOf(rows []ladder.Row) *Side {
	if len(rows) == 0 {
		return nil
	}
	s := &Side{Rate: rows[0].Offered, Runs: len(rows), Bounds: swept.Bounds(rows...), rows: rows}
	median := func(rank float64) *float64 {
		if v := s.latency(rank); v.Known() {
			return new(v.Median())
		}
		return nil
	}
	s.P50US, s.P99US = median(50), median(99)
	return s
}

// latency is unknown if any of the runs withholds it, as it is for the comfort zone.
func (s *Side) latency(rank float64) results.Value { return swept.Latency(rank, s.rows...) }

func (s *Side) read(recordOf func(ladder.Row) *record.Run) {
	s.records = results.Where(results.Map(s.rows, recordOf), func(r *record.Run) bool { return r != nil })
}

func (s *Side) caveats() (notes []string) {
	rate := ladder.FormatRate(s.Rate)
	switch {
	case len(s.records) == 0:
		notes = append(notes, "no record of a run at "+rate+" could be read")
	case !slices.ContainsFunc(s.records, hasSignals):
		notes = append(notes, "the records at "+rate+" have no signals from the servers, only totals")
	}
	var codes []string
	for _, row := range s.rows {
		codes = append(codes, results.Where(row.Invalid(), func(code string) bool { return !record.ByLoad(code) && code != "undecided" })...)
	}
	if slices.Sort(codes); codes != nil {
		notes = append(notes, fmt.Sprintf("a run at %s is INVALID (%s), so the rate may not be the reason", rate, strings.Join(slices.Compact(codes), ", ")))
	}
	return notes
}

func hasSignals(r *record.Run) bool { return r.Observed != nil && len(r.Observed.Signals) > 0 }

// findCause diagnoses the bad rate against the lighter loads. It passes over repeats that were healthy, unless all were.
func (k *Knee) findCause(lighter []ladder.Row) {
	p50 := results.MedianOf(lighter, func(row ladder.Row) float64 { return row.P50US })
	p99 := results.MedianOf(lighter, func(row ladder.Row) float64 { return row.P99US })
	causes := results.Map(k.Bad.records, func(r *record.Run) record.Cause {
		if !hasSignals(r) { // a published record keeps only its diagnosis
			return Cause(r)
		}
		return guarded(func(r *record.Run) *record.Diagnosis { return diagnosis.Against(r, p50, p99) }, r).Causes[0]
	})
	if named := results.Where(causes, func(c record.Cause) bool { return c.Name != diagnosis.None }); len(named) > 0 {
		causes = named
	} else if len(causes) > 0 && !slices.ContainsFunc(k.Bad.records, hasSignals) { // which were not compared with the lighter loads
		causes = results.Map(k.Bad.records, func(r *record.Run) record.Cause { return LimitOf(r, "").Causes[0] })
	}
	counts := map[string]int{}
	for _, c := range causes {
		if counts[c.Name]++; counts[c.Name] >= k.CauseRuns {
			k.Cause, k.CauseRuns = &c, counts[c.Name]
		}
	}
}

// Lines returns a heading, and indented below it the symptom, the changes and the cause. The
// brief form has no evidence or advice.
func (k *Knee) Lines(brief bool) []string {
	if k == nil {
		return nil
	}
	notes := results.Map(k.Notes, func(note string) string { return "  caveat: " + note })
	if k.Bad == nil {
		return slices.Insert(notes, 0, fmt.Sprintf("no rate was bad up to %s, so there is no change to explain", ladder.FormatRate(k.Good.Rate)))
	}
	lines := []string{fmt.Sprintf("first bad rate %s, with no good rate below it to compare: %s", ladder.FormatRate(k.Bad.Rate), k.Why),
		fmt.Sprintf("  latency: p50 %s, p99 %s", k.Bad.text(50), k.Bad.text(99))}
	if k.Good != nil {
		lines = []string{fmt.Sprintf("last good rate %s, first bad rate %s: %s", ladder.FormatRate(k.Good.Rate), ladder.FormatRate(k.Bad.Rate), k.Why),
			fmt.Sprintf("  latency: p50 from %s to %s, p99 from %s to %s", k.Good.text(50), k.Bad.text(50), k.Good.text(99), k.Bad.text(99))}
		if len(k.Good.records) > 0 && len(k.Bad.records) > 0 {
			changes := strings.Join(results.Map(k.Changes, diagnosis.Change.String), "; ")
			lines = append(lines, "  changed: "+cmp.Or(changes, "nothing that was observed, beyond what the rate explains"))
		}
	}
	return slices.Concat(lines, k.CauseLines(brief), notes)
}

// CauseLines are those of Lines that give the cause.
func (k *Knee) CauseLines(brief bool) []string {
	if k.Cause == nil {
		return nil
	}
	lines := results.Map(diagnosis.Lines(&record.Diagnosis{Causes: []record.Cause{*k.Cause}}, true), func(line string) string { return "  " + line })
	if n := len(k.Bad.records); n > k.CauseRuns {
		lines[0] += fmt.Sprintf(" (in %d of %d runs)", k.CauseRuns, n)
	}
	if brief {
		return lines[:1]
	}
	return lines
}

func (s *Side) text(rank float64) string {
	if v := s.latency(rank); v.Known() {
		return v.Format(func(us float64) string { return diagnosis.Duration(us / 1e6) })
	}
	return "unknown"
}
