package record

import (
	"strings"
	"testing"
)

func TestJudgeRepeats(t *testing.T) {
	// Each run is its word, then a confounder after a colon, then the codes of its verdict.
	for runs, want := range map[string]string{
		"met":                                "met (0 of 1 runs missed it, 1 met it)",
		"met,missed node,missed node,missed": "missed (3 of 4 runs missed it, 1 met it)",
		"met,missed overload lag":            "missed (1 of 2 runs missed it, 1 met it)",
		"met,met others,missed":              "met (1 of 3 runs missed it, 2 met it)",
		"missed,undecided undecided":         "missed (1 of 2 runs missed it, 0 met it, 1 could not decide it)",
		"met,missed others,missed lag":       "not decided (0 of 3 runs missed it, 1 met it, 2 failed without proving a miss)",
		"met,met overload,undecided:client":  "not decided (0 of 3 runs missed it, 1 met it, 2 failed without proving a miss)",
		"met others,met stolen":              "not decided (0 of 2 runs missed it, 2 met it, but none of those is VALID)",
	} {
		var all []Evidence
		for run := range strings.SplitSeq(runs, ",") {
			fields := strings.Fields(run)
			word, confounder, _ := strings.Cut(fields[0], ":")
			all = append(all, EvidenceOf(strings.Replace(word, "undecided", NotDecided, 1), Confounder(confounder), fields[1:]))
		}
		if got := JudgeRepeats(all).String(); got != want {
			t.Errorf("%s: %s, want %s", runs, got, want)
		}
	}
}
