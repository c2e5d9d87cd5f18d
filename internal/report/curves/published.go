package curves

import (
	"regexp"
	"slices"

	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/record"
)

// Archive has the published sweeps, in a folder of figures.
const Archive = "conditions/curves.tar.gz"

var secondSetRE = regexp.MustCompile(`\bsecond-\d+/`)

// InSecondSet reports whether a record in the Archive only checks the first set, which is the one that is drawn.
func InSecondSet(name string) bool { return secondSetRE.MatchString(name) }

// Replaced reports whether the host withheld CPU time from a run of a sweep. CPU steal of 1% is within the
// verdict's limit, but it can set the p99 of a short run. scripts/measure.sh replaces the same runs.
func Replaced(run *record.Run) bool {
	return slices.ContainsFunc(run.Verdict.Reasons, results.Contended) ||
		slices.ContainsFunc(run.Hosts, func(h record.HostShare) bool { return h.Stolen >= 0.01 })
}

// hindsight has what was decided after seeing the sweeps of a commit, from figures/trials/knees.jsonl.
var hindsight = map[string]string{
	"3ab98857fe1f": "Runs with 1% of CPU steal were replaced. That limit was chosen after the data were seen, and lowered braft's knee " +
		"by one step. In two earlier attempts on another host, not all knees repeated.",
}

// PublishedChart is the Chart of the first set. Its caption says how the runs were selected, so that a copy says it too.
func (s Set) PublishedChart() chart.Chart {
	c := s.Chart()
	c.Title = "Highest sustained rate, and latency against the rate"
	if run := s.Sweeps[0].sample(); run != nil {
		c.Caption = append(c.Caption, hindsight[run.Environment.Commit])
	}
	return c
}
