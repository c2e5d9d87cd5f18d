package report

import (
	"fmt"
	"html/template"
	"strings"

	"raftrig/internal/option/repeat"
	"raftrig/internal/render"
	"raftrig/internal/report/chart"
	loadreport "raftrig/internal/report/summary"
	"raftrig/internal/results/proof"
	"raftrig/record"
)

// runView is all that the page shows of one run.
type runView struct {
	*run
	// Index is the path of the main page from a site's page of this run, and RecordLink that of its record.
	Index, RecordLink    string
	Timelines            []template.HTML
	Distribution         template.HTML
	Seconds, Percentiles render.Table
	Diagnosis            diagnosed
	Stages               []breakdown
	Repeat, Summary      string
	Lacks                []string
	Identity             []fact
}

type fact struct{ Name, Value string }

// Title names the run by its number, product and load.
func (r *run) Title() string {
	title := fmt.Sprintf("Run %s: %s at %s", r.Caption(), r.Product, r.LoadText())
	if r.Faults() {
		title += ", with faults"
	}
	return title
}

// Setting describes the cluster and the requests.
func (r *run) Setting() string {
	text := fmt.Sprintf("%s, %s, %s profile", r.Group.Title, connections(r), r.profile())
	if changes := r.departures(); changes != nil {
		text += " (" + strings.Join(changes, " ") + ")"
	}
	return text
}

// Answer is the run's result in one sentence.
func (r *run) Answer() string {
	if r.unfinished() {
		return r.Product + " was not measured to the end."
	}
	text := fmt.Sprintf("%s served %.0f req/s", r.Product, r.Achieved)
	for i, percentile := range []float64{50, 99} {
		if r.latency(percentile).Known() {
			text += fmt.Sprintf(" %s p%g %s", []string{"with", "and"}[i], percentile, r.Took(percentile))
		}
	}
	if len(r.Rec.Faults) > 0 {
		text += fmt.Sprintf("; its longest outage was %.2f s", r.longestOutage())
	}
	if o := r.Rec.Objective(); o != nil {
		text += fmt.Sprintf("; SLO %s: %s", o.SLO, o.Word())
	}
	return text + "."
}

// problem is the verdict in a few words, unless it is VALID.
func (r *run) problem() string {
	if proof.Violated(r.Rec) {
		return "safety violation"
	}
	if r.Invalid() != nil {
		return "INVALID (" + strings.Join(r.Invalid(), ", ") + ")"
	}
	return ""
}

func viewOf(one *run) runView {
	v := runView{run: one, RecordLink: one.recordLink, Diagnosis: diagnose(one), Stages: breakdowns([]*run{one}), Seconds: secondsTable(one.Rec)}
	if len(one.Rec.Ramp) > 0 {
		v.Timelines = append(v.Timelines, rampChart(one.Rec).HTML())
	}
	if len(one.Rec.Series) > 0 {
		v.Timelines = append(v.Timelines, timelineHTML(one.Rec))
	}
	var summary strings.Builder
	if err := loadreport.Summary(record.Printable(&summary), one.Rec); err == nil {
		v.Summary = summary.String()
	}
	v.Repeat, v.Lacks = repeat.Command(one.Rec)
	v.Distribution, v.Percentiles = one.distributions()
	for _, name := range record.Columns {
		if value := one.Settings.Column(name); value != "" {
			v.Identity = append(v.Identity, fact{strings.ReplaceAll(name, "_", " "), value})
		}
	}
	return v
}

// mostSeconds bounds a timeline's table. raftrig timeline lists a longer run.
const mostSeconds = 1000

// secondsTable has the figures of the timeline, whose lines have no marks that a key could reach.
func secondsTable(rec *record.Run) render.Table {
	if len(rec.Series) == 0 || len(rec.Series) > mostSeconds {
		return nil
	}
	rows := render.Table{{"second", "offered/s", "answered/s", "errors/s", "p50", "p99", "events"}}
	for _, m := range Timeline(rec, false) {
		rows = append(rows, []string{digits(m.AtS-rec.Knobs.WarmupS, 1), digits(m.Offered, 0), digits(m.Answered, 0), digits(m.Errors, 0),
			chart.FormatUS(m.P50US), chart.FormatUS(m.P99US), strings.Join(m.Marks, "; ")})
	}
	return rows
}
