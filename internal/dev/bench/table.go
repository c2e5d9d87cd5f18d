package bench

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/render"
)

// Unit is that of both sides of a row.
type Unit string

// Less is better for seconds, and more for a rate.
const (
	seconds Unit = "s"
	rate    Unit = "req/s"
)

// Result has a value per round for each side of a row.
type Result struct {
	Row      string    `json:"row"`
	Unit     Unit      `json:"unit"`
	Subject  []float64 `json:"subject"`
	Beside   string    `json:"beside"`
	Baseline []float64 `json:"baseline"`
	// Runs is how many records the subject wrote in its last round.
	Runs int `json:"runs,omitempty"`
	// Invalid counts the rounds with a rate from an INVALID run.
	Invalid int    `json:"invalid,omitempty"`
	Failure string `json:"failure,omitempty"`
}

// gaps returns for each round how many times as slow as the baseline the subject was.
func (r Result) gaps() (gaps []float64) {
	for i, subject := range r.Subject {
		gap := subject / r.Baseline[i]
		if r.Unit == rate {
			gap = 1 / gap
		}
		gaps = append(gaps, gap)
	}
	return gaps
}

// gap is the median of the gaps, with their range.
func (r Result) gap() string {
	gaps := r.gaps()
	if len(gaps) == 1 {
		return fmt.Sprintf("%.2f", gaps[0])
	}
	return fmt.Sprintf("%.2f (%.2f-%.2f)", median(gaps), slices.Min(gaps), slices.Max(gaps))
}

// String is the line that reports a row as soon as it has been measured.
func (r Result) String() string {
	if r.Failure != "" {
		return "FAILED: " + r.Failure
	}
	return fmt.Sprintf("%s beside %s, a gap of %s", r.Unit.format(median(r.Subject)), r.Unit.format(median(r.Baseline)), r.gap())
}

// Table is the result of Run.
type Table []Result

// Document implements render.Result.
func (t Table) Document() render.Document {
	rows := render.Table{{"row", "measured", "baseline", "gap", "the baseline is"}}
	var notes render.Notes
	for _, r := range t {
		if r.Failure != "" {
			notes = append(notes, r.Row+": "+r.Failure)
		}
		if r.Invalid > 0 {
			notes = append(notes, fmt.Sprintf("%s: %d of %d rounds had an INVALID run", r.Row, r.Invalid, len(r.Subject)))
		}
		if len(r.Subject) == 0 {
			rows = append(rows, []string{r.Row, "FAILED"})
			continue
		}
		rows = append(rows, []string{r.Row, r.Unit.format(median(r.Subject)), r.Unit.format(median(r.Baseline)), r.gap(), r.Beside})
	}
	return render.Document{
		render.Styled{Rows: rows, First: 1, End: 4},
		render.Lines{"The gap is how many times as slow as its baseline a row is. Figures are medians of the rounds, with the range of the gap."},
		notes,
	}
}

func (u Unit) format(value float64) string {
	if u == rate {
		return fmt.Sprintf("%.0f %s", value, u)
	}
	return fmt.Sprintf("%.3f %s", value, u)
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

func (t Table) failures() error {
	var failed []string
	for _, r := range t {
		if r.Failure != "" {
			failed = append(failed, r.Row)
		}
	}
	if failed == nil {
		return nil
	}
	return fmt.Errorf("rows have failed: repeat them with ONLY=%s", strings.Join(failed, ","))
}
