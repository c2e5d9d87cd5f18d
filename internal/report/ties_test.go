package report

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/results"
)

func TestRank(t *testing.T) {
	latency, throughput := results.Scoring{Tie: 1.05}, results.Scoring{Tie: 1.1, HigherIsBetter: true}
	// An entry is its repeats. ">" marks a lower bound, "<" a limit of the host, "*" a cold run, and "@" another floor.
	for name, c := range map[string]struct {
		results.Scoring
		entries, want string
	}{
		"apart":                    {latency, "20 10 15", "2.00 3rd; 1.00 best; 1.50 2nd"},
		"within the tolerance":     {latency, "100,100.1 104,104.1 106", "1.00 tied best; 1.04 tied best; 1.06 3rd"},
		"overlapping ranges":       {latency, "10,10,16 15,20,21", "1.00 tied best; 2.00 tied best"},
		"a tie further down":       {latency, "10 20 20.5 30", "1.00 best; 2.00 tied 2nd; 2.05 tied 2nd; 3.00 4th"},
		"ties do not chain":        {latency, "100 104 108 112", "1.00 tied best; 1.04 tied best; 1.08 tied 3rd; 1.12 tied 3rd"},
		"a wide range behind":      {latency, "10 12 9,14,15", "1.00 best; 1.20 tied 2nd; 1.40 tied 2nd"},
		"higher is better":         {throughput, "50 100 95", "2.00 3rd; 1.00 tied best; 1.05 tied best"},
		"only lower bounds":        {throughput, ">50 >100", "-; -"},
		"a bound above the best":   {throughput, "5 40 >100", "-; -; -"},
		"a bound below the best":   {throughput, "50 100 >20", "2.00 2nd; 1.00 best; -"},
		"a saturated host":         {latency, "10 <30 20", "1.00 best; -; 2.00 2nd"},
		"saturated, yet lowest":    {latency, "<10 20", "-; -"},
		"cold":                     {latency, "*5 10 20", "-; 1.00 best; 2.00 2nd"},
		"nearly equal floors":      {latency, "100 @200", "1.00 best; 2.00 2nd"},
		"too few repeats":          {results.Scoring{Tie: 1.05, MinRepeats: 3}, "10,10,10 20,20,20 30", "1.00 best; 2.00 2nd; -"},
		"different floors":         {latency, "10 @20", "-; -"},
		"alone":                    {latency, "10 none", "-; -"},
		"a column without ranking": {results.Scoring{}, "10 20", "-; -"},
	} {
		var entries []*entry
		for word := range strings.FieldsSeq(c.entries) {
			e := new(entry)
			e.Bound, e.Cold = map[byte]results.Bound{'>': results.AtLeast, '<': results.AtMost}[word[0]], word[0] == '*'
			e.FloorUS = float64(strings.Count(word, "@"))
			for text := range strings.SplitSeq(strings.TrimLeft(word, "<>@*"), ",") {
				if v, err := strconv.ParseFloat(text, 64); err == nil {
					e.Samples = append(e.Samples, v)
				}
			}
			entries = append(entries, e)
		}
		c.Rank(results.Map(entries, func(e *entry) *results.Score { return &e.Score }))
		var got []string
		for _, e := range entries {
			if got = append(got, "-"); e.Place > 0 {
				got[len(got)-1] = fmt.Sprintf("%.2f %s", e.Ratio, e.Standing())
			}
		}
		if got := strings.Join(got, "; "); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
	for place, want := range map[int]string{11: "11th", 12: "12th", 21: "21st"} {
		if got := (&entry{Score: results.Score{Place: place}}).Standing(); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
