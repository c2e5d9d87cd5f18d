// Package savedlogs diagnoses a cluster from its servers' logs alone. Package logs finds the worst period
// and ranks the lines. A product's builtin.mk says which lines are events, and which state a cause.
package savedlogs

import (
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/analysis/logs"
	"raftrig/internal/catalog"
	"raftrig/internal/results"
	"raftrig/internal/results/past"
	"raftrig/internal/text/logline"
	"raftrig/record"
)

const (
	// shownLines is how many templates are ranked.
	shownLines = 8
	// leadIn is how long before a period's first warning its trigger may be logged.
	leadIn = 5 * time.Second
)

// Query is what the user asks for.
type Query struct {
	Product string
	Files   []string
	Stdin   io.Reader
	// Within limits the search, unless it is zero.
	Within past.Period
	// Now gives the zone of the result, and the zone and year of times that lack them.
	Now time.Time
}

// Result is the answer. docs/logs.md describes its keys.
type Result struct {
	Product string    `json:"product"`
	Logs    []Log     `json:"logs"`
	Skipped []Skipped `json:"skipped"`
	// Span is nil if no line has a time, and Worst if no period stands out.
	Span      *past.Period      `json:"span"`
	Worst     *past.Period      `json:"worst"`
	Diagnosis *record.Diagnosis `json:"diagnosis"`
	Events    []Event           `json:"events"`
	Lines     []Line            `json:"lines"`
	Notes     []string          `json:"notes,omitempty"`

	zone *time.Location
	// sources names those of the digest.
	sources []string
}

// Log is a file that was read.
type Log struct {
	Name  string `json:"name"`
	Lines int    `json:"lines"`
	// Nodes are the servers whose lines it has.
	Nodes []string `json:"nodes"`
}

// Skipped is a file that was not read.
type Skipped struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`

	empty bool
}

// Line stands for the lines of one template.
type Line struct {
	First   time.Time `json:"first,omitzero"`
	Last    time.Time `json:"last,omitzero"`
	Count   int       `json:"count"`
	Nodes   []string  `json:"nodes"`
	Level   string    `json:"level"`
	Novelty string    `json:"novelty,omitempty"`
	Text    string    `json:"text"`
}

// Diagnose reads the logs.
func Diagnose(q Query) (*Result, error) {
	r := &Result{Product: q.Product, Skipped: []Skipped{}, Lines: []Line{}, zone: q.Now.Location()}
	d := &logs.Digest{Topics: topicsOf(q.Product), Now: q.Now}
	total, err := r.read(d, q)
	switch {
	case err != nil:
		return nil, err
	case !q.Within.To.IsZero() && (d.Span.To.IsZero() || !logs.Overlap(q.Within, d.Span)):
		return nil, InputError{fmt.Errorf("no line is from %v: remove SINCE and UNTIL, or correct them", q.Within)}
	}
	r.Span = r.period(d.Span)
	r.nameServers(d.Sources)
	r.noteTimes(total)
	slices.SortStableFunc(d.Events, func(a, b logs.Event) int { return a.From.Compare(b.From) })
	scope := logs.Scope{Within: q.Within, Routine: routine(d.Events, d.Span.From)}
	worst, found := d.Worst(scope)
	if r.Worst, r.Events = r.period(worst), r.events(d, q.Within); found {
		worst.From = worst.From.Add(-leadIn)
	}
	best, stating := d.Rank(cmp.Or(worst, q.Within), scope, shownLines)
	for _, x := range best {
		r.Lines = append(r.Lines, r.line(x))
	}
	r.Diagnosis = &record.Diagnosis{Causes: r.causes(best, stating), AdviceRevision: diagnosis.AdviceRevision}
	return r, nil
}

func topicsOf(product string) []logs.Topic {
	return results.Map(catalog.Find(product).LogLines, func(l catalog.LogLine) logs.Topic {
		listed := slices.Contains([]string{start, shutdown, election, campaign}, l.Topic)
		return logs.Topic{
			Name: l.Topic, Pattern: regexp.MustCompile(l.Pattern), Listed: listed, Counted: l.Topic == campaign,
			Ordinary: listed || l.Topic == diagnosis.NoQuorum, // members start and stop one by one
		}
	})
}

func (r *Result) noteTimes(total logs.Counts) {
	if r.Span != nil && 10*total.Unzoned > total.Lines {
		r.Notes = append(r.Notes, "times without a zone were read as "+r.Span.From.Format("MST")+"; TZ selects another")
	}
	if 2*total.Undated > total.Lines {
		r.Notes = append(r.Notes, "the lines have no year, so the latest possible one is shown")
	}
}

func (r *Result) period(p past.Period) *past.Period {
	if p.To.IsZero() {
		return nil
	}
	return &past.Period{From: p.From.In(r.zone), To: p.To.In(r.zone)}
}

// nameServers calls a server by its prefix if its file's name would not identify it, and otherwise
// by its file or by the name that its files share.
func (r *Result) nameServers(all []logs.Source) {
	for _, s := range all {
		name := s.Logs[0]
		shares := slices.ContainsFunc(all, func(o logs.Source) bool {
			return o.Prefix != s.Prefix && o.Prefix != "" && slices.Contains(o.Logs, name)
		})
		switch {
		case s.Prefix != "" && (shares || len(s.Logs) > 1 || name == stdinName):
			name = fmt.Sprintf("%.60s", s.Prefix)
		case len(s.Logs) > 1:
			name = logs.Series(name)
		}
		r.sources = append(r.sources, name)
		for i, log := range r.Logs {
			if slices.Contains(s.Logs, log.Name) {
				r.Logs[i].Nodes = append(log.Nodes, name)
			}
		}
	}
}

func (r *Result) line(x logs.Ranked) Line {
	nodes := slices.Compact(slices.Sorted(slices.Values(results.Map(x.Sources, func(i int) string { return r.sources[i] }))))
	return Line{x.From.In(r.zone), x.To.In(r.zone), x.Count, nodes, x.Level.String(), string(x.Novelty), x.Text}
}

// causes returns those that a server states within the worst period. A line that was as frequent
// before does not explain that period.
func (r *Result) causes(best, stating []logs.Ranked) (causes []record.Cause) {
	add := func(x logs.Ranked, name, topic, says string) {
		if x.Novelty.Explains() && !slices.ContainsFunc(causes, func(c record.Cause) bool { return c.Name == name }) {
			causes = append(causes, record.Cause{
				Name: name, Summary: says + " in " + strings.Join(r.line(x).Nodes, ", "), Evidence: []string{x.Text}, Advice: diagnosis.Advice(r.Product, topic, true),
			})
		}
	}
	for _, x := range stating {
		name, topic, _ := strings.Cut(x.Topic.Name, ".")
		add(x, name, cmp.Or(topic, name), "the server states it")
	}
	for _, x := range best {
		if x.Level == logline.Fatal {
			add(x, diagnosis.NodeDown, "restarts", "a fatal error")
		}
	}
	switch {
	case causes != nil:
		return causes
	case r.Worst == nil && !slices.ContainsFunc(best, func(x logs.Ranked) bool { return x.Trouble && x.Novelty != logs.Routine }):
		return []record.Cause{{
			Name: diagnosis.Unknown, Summary: "the logs have no warning or error outside starts and shutdowns, which does not show that the cluster was healthy",
			Advice: "check that they cover the incident and every member; while it lasts, diagnose with ENDPOINTS",
		}}
	}
	return []record.Cause{{Name: diagnosis.Unknown, Summary: "no line states a known cause; read the lines below"}}
}
