package reproduce

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/served"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Legend explains the cells of all tables.
const Legend = "Values in parentheses were published by " + Credit + ". Rates are in req/s and latencies in us."

// Table is one section of the report as JSON has it. Its first row, if any, is the header.
type Table struct {
	Title string     `json:"title"`
	Rows  [][]string `json:"rows,omitempty"`
	Notes []string   `json:"notes,omitempty"`
}

// section is a table with its title and notes.
type section struct {
	title string
	table.Table
	notes []string
}

func newSection(title string, header ...string) section {
	return section{title: title, Table: table.Table{Header: header}}
}

func (s section) printed() Table { return Table{s.title, s.Print(), s.notes} }

// result has the tables, the note of a quick study and the servers' versions.
func (s *Study) result() render.Result {
	var d render.Document
	if !s.Began().IsZero() {
		d = append(d, render.Lines{Legend})
	}
	for _, t := range s.sections() {
		d = append(d, render.Heading(t.title), t.Table, render.Notes(t.notes))
	}
	subjects := results.Map(s.products, func(p *product) *study.Subject { return p.Subject })
	return render.Append(s.note.Add(render.With(s.value(), d)), study.Servers(subjects...))
}

// sections returns those that have results.
func (s *Study) sections() []section {
	all := []section{settingsOnly(s.differences()), s.zones()}
	for _, p := range s.products {
		all = append(all, p.sweepTable())
	}
	all = append(all, s.closedTable(), s.burstTable(), s.agreeTable(), s.stallTable())
	all = slices.DeleteFunc(all, func(t section) bool { return len(t.Rows) == 0 })
	gaps := newSection("Not measured")
	for _, p := range s.products {
		if n := len(p.steps) - len(p.results); n > 0 {
			gaps.notes = append(gaps.notes, strings.TrimSuffix(fmt.Sprintf("%s: %d of %d runs; %s", p.Name, n, len(p.steps), p.Skipped), "; "))
		}
		for _, err := range p.Problems {
			gaps.notes = append(gaps.notes, p.Name+": "+study.OneLine(err))
		}
	}
	if gaps.notes != nil {
		all = append(all, gaps)
	}
	return all
}

// settingsOnly is the section of a table that has no figures.
func settingsOnly(t Table) section {
	s := newSection(t.Title, t.Rows[0]...)
	s.notes = t.Notes
	for _, row := range t.Rows[1:] {
		s.Add(row)
	}
	return s
}

// Incomplete returns a line for each product that was skipped, which the exit status does not show.
func (s *Study) Incomplete() (text string) {
	for _, p := range s.products {
		if p.Skipped != "" && len(p.results) < len(p.steps) {
			text += fmt.Sprintf("INCOMPLETE: the study lacks %s: %s; the same command adds it once it can be built\n", p.Name, p.Skipped)
		}
	}
	return text
}

func whole(v float64) string { return fmt.Sprintf("%.0f", v) }

// remarks lists what limits the comparison of runs with the published ones.
func remarks(results ...study.Result) string {
	var reasons, all []string
	remote := false
	for _, r := range results {
		reasons = append(reasons, r.Row.Invalid()...)
		remote = remote || r.Paused == 0 && r.Cluster.RemoteLeader() != nil
		if proof.Violated(r.Run) {
			return "VIOLATED"
		}
	}
	if slices.Sort(reasons); reasons != nil {
		all = append(all, "INVALID "+strings.Join(slices.Compact(reasons), " "))
	}
	if slices.ContainsFunc(results, func(r study.Result) bool { return r.Cold() != "" }) {
		all = append(all, "cold JVM")
	}
	if remote {
		all = append(all, "leader outside the client's zone")
	}
	if i := slices.IndexFunc(results, func(r study.Result) bool { return r.Run.Verdict.Relaxed() != nil }); i >= 0 && reasons == nil {
		all = append(all, results[i].Run.Verdict.Word())
	}
	return cmp.Or(strings.Join(all, "; "), "VALID")
}

// servedRemark has the percentiles that the reference publishes where ours are lower bounds.
func servedRemark(run *record.Run) string {
	p50, p99 := served.Percentiles(run)
	if p99 == 0 || results.Latency(99, run).Bound != results.AtLeast {
		return ""
	}
	return fmt.Sprintf("; served requests only: p50 %s, p99 %s", whole(p50), whole(p99))
}

// finished returns the steps of a part that have a result, in order.
func (p *product) finished(part string) []step {
	return results.Where(p.steps, func(x step) bool { return x.Part == part && p.results[x].Run != nil })
}

// WriteSweeps writes each product's sweep to PREFIX-PRODUCT.csv, for sweep zone and sweep compare.
func (s *Study) WriteSweeps(prefix string) error {
	for _, p := range s.products {
		var rows []ladder.Row
		for _, x := range p.finished(partSweep) {
			row := p.results[x].Row
			row.Repeat = x.Repeat
			rows = append(rows, row)
		}
		if rows == nil {
			continue
		}
		if err := ladder.Write(prefix+"-"+p.Name+".csv", rows); err != nil {
			return err
		}
	}
	return nil
}
