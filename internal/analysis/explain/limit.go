package explain

import (
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/results"
	"raftrig/record"
)

// Limit says why a product went no faster, from the run that shows it.
type Limit struct {
	// Rate is the load of an open loop, and Threads that of a closed one.
	Rate    int64          `json:"rate,omitempty"`
	Threads int            `json:"threads,omitempty"`
	Causes  []record.Cause `json:"causes"`
	Record  string         `json:"record"`
}

// LimitOf explains a run that met a limit, without the causes that other runs have refuted. A
// limit has a cause even if the run looks healthy, so it is then unknown.
func LimitOf(r *record.Run, path string, refuted ...string) *Limit {
	l := &Limit{Rate: r.Knobs.Rate, Record: path}
	if r.Knobs.Mode == record.ClosedLoop {
		l.Rate, l.Threads = 0, r.Knobs.Threads
	}
	l.Causes = results.Where(Run(r).Causes, func(c record.Cause) bool { return c.Name != "none" && !slices.Contains(refuted, c.Name) })
	if len(l.Causes) == 0 {
		l.Causes = []record.Cause{{Name: "unknown", Summary: "nothing that was measured explains this limit"}}
	}
	return l
}

// Lines returns the first cause, and indented below it its advice and further causes.
func (l *Limit) Lines() []string {
	lines := diagnosis.Lines(&record.Diagnosis{Causes: l.Causes}, true)
	for i := 1; i < len(lines); i++ {
		lines[i] = "  " + strings.TrimSpace(lines[i])
	}
	return lines
}
