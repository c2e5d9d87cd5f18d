package diagnosis

import (
	"regexp"
	"slices"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/record"
)

// unfoundedBlame matches where releases up to 1ecc5123 blamed a host for the run's own CPU use.
var unfoundedBlame = regexp.MustCompile(`the host (of nodes? [\d, ]+ )?is to blame: (its \d+ cores are \d+% busy|it is short of cores|\d+ processes share its \d+ cores)`)

// withFoundedBlame says in stored causes who used the CPU.
func withFoundedBlame(causes []record.Cause, derive func() evidence.Evidence) []record.Cause {
	causes = slices.Clone(causes)
	for i, c := range causes {
		causes[i].Summary = unfoundedBlame.ReplaceAllStringFunc(c.Summary, func(string) string {
			e := derive()
			return hostFinding(e, e.Hosts.Of(slices.Concat(c.Nodes, []int{0})[0]), "").Summary
		})
	}
	return causes
}

// mislabelled matches that figure as release aefe450 stored it.
var mislabelled = regexp.MustCompile(`^p50 (\S+ \S+ from \d+ s to )`)

// Relabelled returns a stored diagnosis with the right name for its latency.
func Relabelled(stored record.Diagnosis) *record.Diagnosis {
	stored.Latency = mislabelled.ReplaceAllString(stored.Latency, typicalSecond+"$1")
	return &stored
}
