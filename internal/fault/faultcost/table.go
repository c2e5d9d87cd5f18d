package faultcost

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/table"
	"raftrig/internal/text/plural"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// hundredths has as many digits as mean something.
var hundredths = table.Format{Notation: table.Hundredths, Marks: table.SpacedRelations}

// cost declares a figure of a fault. Its key is that of its samples in JSON, and of its column in CSV.
func cost(key string, unit table.Unit) table.Figure {
	return table.Figure{Key: key, Unit: unit, Format: hundredths, Better: table.Lower}
}

var (
	outageTime     = cost("outage_s", table.Seconds)
	worstOutage    = cost("outage_worst_s", table.Seconds)
	inTimeouts     = cost("outage_timeouts", table.Ratio).In(table.Format{Decimals: 1, Marks: table.Unmarked})
	electionTime   = cost("elected_s", table.Seconds)
	lostTime       = cost("lost_s", table.Seconds)
	recoveryTime   = cost("recovered_s", table.Seconds)
	outageAtReturn = cost("back_s", table.Seconds)
	catchUpTime    = cost("caught_up_s", table.Seconds)
)

func seconds(v float64) string { return hundredths.Number(v) }

// middle of values; - where there are none.
func middle(values []float64) string { return outageTime.Samples(values).String() }

// median has a figure's samples, which are from the runs that have made the fault.
func (c Cost) median(f table.Figure, samples []float64) table.Cell {
	return table.Cell{c.value(f, samples)}
}

func (c Cost) value(f table.Figure, samples []float64) table.Value {
	v := f.Samples(samples).From(slices.CompactFunc(slices.Clone(c.outage.Runs), time.Time.Equal)...)
	v.Cold = c.Cold
	return v
}

// lowerBound is median for samples of which some may be lower bounds.
func (c Cost) lowerBound(f table.Figure, samples []float64, atLeast bool) table.Cell {
	return table.Cell{c.value(f, samples).Bounded(results.AtLeast.If(atLeast))}
}

// recovered says also how often that did not happen.
func (c Cost) recovered() table.Cell {
	cell, never := c.median(recoveryTime, c.RecoveredS), len(c.OutageS)-len(c.RecoveredS)
	switch {
	case len(c.RecoveredS) > 0 && never > 0:
		return cell.Then(fmt.Sprintf(" (%d never)", never))
	case never > 0 && c.Open:
		return table.Plain("never")
	}
	return cell
}

// elected is the median election time, with the number of elections if some samples had none.
func (c Cost) elected() table.Cell {
	cell := c.median(electionTime, c.ElectedS)
	if n := len(c.ElectedS); n > 0 && n < len(c.OutageS) {
		return cell.Then(fmt.Sprintf(" (%d of %d)", n, len(c.OutageS)))
	}
	return cell
}

// outageCell leaves the bound unmarked, because the worst outage has the mark.
func (c Cost) outageCell() table.Cell {
	return c.lowerBound(outageTime.In(hundredths.Marked(table.Unmarked)), c.OutageS, c.Open)
}

// outages are all of them.
func (c Cost) outages() table.Cell {
	return table.Join(" ", results.Map(c.OutageS, func(s float64) table.Cell { return table.Cell{outageTime.Number(s)} })...)
}

// worst outage; a lower bound where the end was not seen.
func (c Cost) worst() table.Cell {
	return c.lowerBound(worstOutage, []float64{slices.Max(c.OutageS)}, c.Open)
}

// Report has the violations, then each product's tables, and then the products side by side.
func Report(all []*Product) render.Result {
	var d render.Document
	for _, p := range all {
		d = append(d, p.failures()...)
	}
	for _, p := range all {
		d = append(d, p.document()...)
	}
	return render.Composed{Value: all, Text: append(d, Comparison(all)...), Rows: csvRows(all)}
}

// Failure returns the first safety violation, or else node that stayed out of service, or else liveness violation.
func Failure(all []*Product) error {
	var violated, unrecovered, unlive []Note
	for _, d := range all {
		violated, unrecovered, unlive = append(violated, d.Violated...), append(unrecovered, d.Unrecovered...), append(unlive, d.LivenessFailures...)
	}
	switch {
	case violated != nil:
		return fmt.Errorf("%w: %s: %s", ErrViolated, violated[0].Record, violated[0].Text)
	case unrecovered != nil:
		return errors.New(unrecovered[0].Record + ": " + unrecovered[0].Text)
	case unlive != nil:
		return fmt.Errorf("liveness violation: %s: %s", unlive[0].Record, unlive[0].Text)
	}
	return nil
}

// failures describes the safety violations, and the nodes that did not recover.
func (d *Product) failures() (blocks render.Document) {
	for _, v := range d.Violated {
		blocks = append(blocks, render.Notes{fmt.Sprintf("VIOLATED: safety violation in %s: %s", d.Product, v.Text), "  " + v.Record})
	}
	for i, run := range d.all {
		if run.Unrecovered() != nil {
			blocks = append(blocks, append(explain.Unrecovered(run.Faults), "  "+d.Files[i]))
		}
	}
	return blocks
}

func (d *Product) document() render.Document {
	head := fmt.Sprintf("%s: %s at %s/s on %d nodes", d.Product, plural.Count(d.Runs, "run"), ladder.FormatRate(d.Rate), d.Nodes)
	if len(d.all) > 0 && d.all[0].Grouped() {
		head += fmt.Sprintf(" with %d groups", d.all[0].Knobs.Groups)
	}
	if d.Durable != "" {
		head += ", log " + d.Durable
	}
	if len(d.all) > 0 && d.all[0].Cluster.SyncsInMemory {
		head += " to memory"
	}
	if len(d.all) > 0 {
		head = strings.Join(append([]string{head}, d.all[0].Variations()...), ", ")
	}
	if d.TimeS > 0 {
		head += fmt.Sprintf(", election timeout T = %gs", d.TimeS)
	}
	title, checks := render.Lines{head + "; times in seconds"}, render.Notes(append(d.checks(), d.validity()...))
	if len(d.Faults) == 0 {
		return render.Document{title, checks}
	}
	costs := table.Table{Header: []string{"fault", "n", "outage", "elected", "in T", "worst", "lost", "recovered", "at return", "caught up", "all outages"}, Rows: results.Map(d.Faults, d.row)}
	return render.Document{
		title, costs, d.groupTable(), d.catchUpTable(), d.latencyTable(),
		slices.Concat(checks, d.samples(), explain.BesideFaults(d.all, results.CountsFaults)), d.Quick.Lines(),
	}
}

// validity says which runs the figures come from.
func (d *Product) validity() (lines []string) {
	if slices.ContainsFunc(d.Faults, func(c Cost) bool { return c.Cold }) {
		lines = append(lines, "These figures are cold: the JIT compilers had not settled.")
	}
	for _, n := range d.Invalid {
		lines = append(lines, fmt.Sprintf("INVALID, %s: %s", n.Text, n.Record))
	}
	if n := d.Runs - len(results.Where(d.all, results.CountsFaults)); n == d.Runs && len(d.Invalid) > 0 {
		lines = append(lines, "No run is VALID; these figures come from INVALID runs.")
	} else if n > 0 {
		lines = append(lines, "These figures exclude runs that are not VALID.")
	}
	if slices.ContainsFunc(d.all, func(run *record.Run) bool { return results.CountsFaults(run) && !run.Verdict.Valid }) {
		lines = append(lines, "A run that is INVALID only for steps that it did not make counts for its other steps.")
	}
	return lines
}

// samples says what the medians rest on, and which samples were unusual.
func (d *Product) samples() (lines []string) {
	if slices.ContainsFunc(d.Faults, func(c Cost) bool { return len(c.OutageS) > 0 && len(c.OutageS) < results.MinCrashes }) {
		lines = append(lines, fmt.Sprintf("Medians of n samples. Use REPEATS=%d or more for figures that you publish.", results.MinCrashes))
	} else if d.catchUpTable().Rows != nil || d.latencyTable().Rows != nil {
		lines = append(lines, "Medians of n samples.")
	}
	for _, c := range d.Faults {
		if n := len(c.NotMade); n > 0 {
			lines = append(lines, fmt.Sprintf("%s: %d of %d without figures: %s", c.Fault, n, n+len(c.OutageS), c.NotMade[0]))
		}
		if len(c.ReadOutageS) > 0 {
			lines = append(lines, fmt.Sprintf("%s: local reads were unavailable for %s s", c.Fault, middle(c.ReadOutageS)))
		}
		if n := len(c.Loops); n > 0 {
			lines = append(lines, fmt.Sprintf("%s: %d of %d times a %s", c.Fault, n, len(c.OutageS), c.Loops[0]))
		}
		if n := len(c.Ended); n > 0 {
			lines = append(lines, fmt.Sprintf("%s: %d of %d times %s", c.Fault, n, len(c.OutageS), c.Ended[0]))
		}
	}
	return lines
}

// Comparison is the table that compares several products, and empty for one.
func Comparison(all []*Product) render.Document {
	if len(all) < 2 {
		return nil
	}
	t := SideBySide(all)
	var compared render.Block = t
	if t.Rows == nil { // the header still says which products have failed
		compared = render.Table{t.Header}
	}
	d := render.Document{render.Heading("Median outage / median election time (worst outage), in seconds, of n samples"), compared}
	if all[0].Quick != nil {
		d = append(d, render.Lines{"quick: these are too few samples to rank the products; run it without QUICK for that"})
	}
	return d
}

func (d *Product) row(c Cost) table.Row {
	settings := []string{c.Fault, strconv.Itoa(len(c.OutageS))}
	if len(c.OutageS) == 0 {
		return table.Row{Settings: settings, Cells: append(slices.Repeat([]table.Cell{table.Unknown()}, 8), table.Plain("none"))}
	}
	var timeouts []float64
	if d.TimeS > 0 {
		timeouts = []float64{c.outage.Median() / d.TimeS}
	}
	return table.Row{Settings: settings, Cells: []table.Cell{
		c.outageCell(), c.elected(), c.median(inTimeouts, timeouts), c.worst(), c.median(lostTime, c.LostS),
		c.recovered(), c.median(outageAtReturn, c.BackS), c.median(catchUpTime, c.CaughtUpS), c.outages(),
	}}
}

// compact is the cost in one cell.
func (c Cost) compact() table.Cell {
	elected := c.median(electionTime, c.ElectedS)
	if len(c.OutageS) == 1 {
		return table.Join(" / ", c.worst(), elected).Then(", n=1")
	}
	medians := table.Join(" / ", c.outageCell(), elected)
	return append(medians.Then(" ("), c.worst()...).Then(fmt.Sprintf("), n=%d", len(c.OutageS)))
}

// SideBySide returns a table with a row per fault and a column per product.
func SideBySide(all []*Product) table.Table {
	t := table.Table{Header: append([]string{"fault"}, results.Map(all, (*Product).heading)...)}
	costs := slices.Concat(results.Map(all, func(d *Product) []Cost { return d.Faults })...)
	for _, fault := range results.Distinct(costs, func(c Cost) string { return c.Fault }) {
		t.Add([]string{fault}, results.Map(all, func(d *Product) table.Cell {
			i := slices.IndexFunc(d.Faults, func(c Cost) bool { return c.Fault == fault && len(c.OutageS) > 0 })
			if i < 0 {
				return table.Unknown()
			}
			return d.Faults[i].compact()
		})...)
	}
	return t
}

// heading is the product's name, with its gravest failure.
func (d *Product) heading() string {
	switch {
	case len(d.Violated) > 0:
		return d.Product + " VIOLATED"
	case len(d.Unrecovered) > 0:
		return d.Product + " FAILED"
	}
	return d.Product
}

// csvRows has a row for each fault of each product.
func csvRows(all []*Product) [][]string {
	rows := [][]string{{"product", "rate", "nodes", "durable", "election_timeout_s", "runs", "violated", "invalid", "fault", "made",
		"outage_s", "outage_worst_s", "lost_s", "recovered_s", "back_s", "caught_up_s", "outages_s", "elected_s", "elections", "unrecovered"}}
	rows[0] = slices.Concat(rows[0], catchUpCSV, mediansCSV)
	middles := func(all ...[]float64) []string {
		return results.Map(all, func(v []float64) string { return strings.TrimPrefix(middle(v), "-") })
	}
	for _, d := range all {
		for _, c := range d.Faults {
			row := []string{d.Product, fmt.Sprint(d.Rate), fmt.Sprint(d.Nodes), d.Durable, fmt.Sprint(d.TimeS), fmt.Sprint(d.Runs),
				fmt.Sprint(len(d.Violated)), fmt.Sprint(len(d.Invalid)), c.Fault, fmt.Sprint(len(c.OutageS))}
			rows = append(rows, slices.Concat(row, middles(c.OutageS, c.OutageS[max(0, len(c.OutageS)-1):], c.LostS, c.RecoveredS, c.BackS, c.CaughtUpS),
				[]string{c.outages().String()}, middles(c.ElectedS), []string{fmt.Sprint(len(c.ElectedS)), fmt.Sprint(len(d.Unrecovered))},
				middles(c.columns()...), []string{flag(c.P99AtLeast)}, middles(c.P50BeforeMS, c.P50DuringMS), []string{flag(c.P50AtLeast)}))
		}
	}
	return rows
}

func flag(set bool) string { return map[bool]string{true: "true"}[set] }

// Worst describes a run and its worst fault in a few words.
func Worst(run *record.Run) string {
	if proof.Violated(run) {
		return "VIOLATED"
	}
	if run.Unrecovered() != nil {
		return "FAILED"
	}
	text := "INVALID"
	if run.Verdict.Valid {
		text = "VALID"
	}
	var worst record.Fault
	for _, f := range run.Faults {
		if f.Err == "" && f.OutageS > worst.OutageS {
			worst = f
		}
	}
	text += fmt.Sprintf(", worst %s s", seconds(worst.OutageS))
	if worst.LeaderNotHit {
		text += ", leader not hit"
	}
	if worst.ElectedS != nil {
		text += fmt.Sprintf(", elected %s s", seconds(*worst.ElectedS))
	}
	for _, f := range run.Faults {
		if m := f.Membership; m != nil && m.RedundantS != nil {
			text += fmt.Sprintf(", redundant after %s s", seconds(*m.RedundantS))
		}
	}
	return text
}
