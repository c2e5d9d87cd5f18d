package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/text/display"
	"raftrig/record"
)

// line is one of a diagnosis. If they do not fit, those of the highest rank are left out first.
type line struct {
	text string
	rank int
}

const (
	essential = iota
	useful
	detail
	minutiae
)

// Lines returns the text of a diagnosis, which begins with "cause:". The brief form has the
// details of only the first cause and the first election. A healthy run has one line.
func Lines(d *record.Diagnosis, brief bool) []string {
	if brief || d != nil && d.Healthy {
		return textOf(results.Where(linesOf(d, true), func(l line) bool { return l.rank == essential }))
	}
	return textOf(linesOf(d, false))
}

// Fitted returns as much of the text as fits, but at least the brief form, and whether that is all.
func Fitted(d *record.Diagnosis, fits func([]string) bool) (lines []string, whole bool) {
	if lines = textOf(linesOf(d, false)); fits(lines) {
		return lines, true
	}
	all := linesOf(d, true)
	for rank := minutiae; rank > essential; rank-- {
		for i := len(all) - 1; i >= 0 && !fits(textOf(all)); i-- {
			if all[i].rank == rank {
				all = slices.Delete(all, i, i+1)
			}
		}
	}
	return textOf(all), false
}

func textOf(lines []line) []string { return results.Map(lines, func(l line) string { return l.text }) }

func linesOf(d *record.Diagnosis, brief bool) (lines []line) {
	if d == nil {
		return nil
	}
	add := func(rank int, label, text string) {
		if text != "" {
			lines = append(lines, line{label + ": " + strings.Join(strings.Fields(text), " "), rank})
		}
	}
	if d.Healthy && len(d.Causes) > 0 {
		c := d.Causes[0]
		if c.Name != None {
			c.Evidence = nil
		}
		if c.Name == ServerCPU { // any closed loop on a small host ends there
			c.Advice = ""
		}
		add(essential, "cause", joinPresent(c.Name+": "+c.Summary, strings.Join(c.Evidence, "; "), c.Advice))
		d = &record.Diagnosis{Limits: d.Limits, Covered: d.Covered, SinceStart: d.SinceStart, Log: d.Log}
	}
	for i, c := range d.Causes {
		label, rank, below := "cause", essential, essential
		if i > 0 {
			label, below = "also", detail
		}
		if i >= essentialCauses {
			rank, below = useful, minutiae
		}
		add(rank, label, c.Name+": "+c.Summary)
		for j, e := range c.Evidence {
			add(min(minutiae, below+detail*min(j, 1)), "  evidence", e)
		}
		add(below, "  advice", c.Advice)
	}
	add(essential, "latency", d.Latency)
	accounts := useful
	if len(d.Causes) > 0 && d.Causes[0].Name == Unknown { // they are then the answer
		accounts = essential
	}
	add(accounts, "median", accountText(d.Median))
	add(accounts, "tail", accountText(d.Tail))
	for i, e := range d.Elections {
		if brief && i == 1 || i == maxElections {
			lines[len(lines)-1].text += fmt.Sprintf(" (and %d more)", len(d.Elections)-i)
			break
		}
		add(essential, "election", electionText(e, brief))
	}
	for _, l := range d.Log {
		add(essential, "log", LogText(l, brief))
	}
	add(essential, "grew", strings.Join(d.Grew, ", "))
	add(minutiae, "replicas", strings.Join(results.Map(d.Replicas, lagText), "; "))
	switch fullest := fullestText(d.Limits); {
	case d.Covered == "":
		add(detail, "limits", fullest)
	case fullest == "":
		add(detail, "checked", d.Covered)
	default:
		add(detail, "checked", d.Covered+"; fullest: "+fullest)
	}
	for i, text := range d.SinceStart {
		add(min(useful+i, detail), "before the window", text)
	}
	return lines
}

// essentialCauses are never left out.
const essentialCauses = 3

// maxElections are printed. The record has all.
const maxElections = 10

func electionText(e record.Election, brief bool) string {
	text := fmt.Sprintf("at %.0f s, node %d to %d: %s", e.AtS, e.From, e.To, e.Cause.Name)
	if !brief {
		text += ": " + e.Cause.Summary
	}
	if e.TimeoutMS > 0 {
		if text += fmt.Sprintf("; a timeout of %s would have avoided it", duration(e.TimeoutMS/1e3)); !brief && e.Cause.Advice != "" {
			text += ": " + e.Cause.Advice
		}
	}
	return text
}

// LogText quotes a line with its nodes, time and count. The brief form cuts it to about a row of the screen.
func LogText(l record.LogLine, brief bool) string {
	const briefRunes = 100
	text := named(l.Nodes)
	if !l.First.IsZero() {
		text += l.First.Format(" at 15:04:05.000")
	}
	if l.Count > 1 {
		text += fmt.Sprintf(", %d times", l.Count)
	}
	if brief {
		l.Text = display.Shorten(l.Text, briefRunes)
	}
	return text + ": " + l.Text
}

func lagText(r record.ReplicaLag) string {
	text := fmt.Sprintf("node %d is %.0f entries behind", r.Node, r.Entries)
	switch r.Entries {
	case 0:
		return fmt.Sprintf("node %d is up to date", r.Node)
	case 1:
		text = fmt.Sprintf("node %d is 1 entry behind", r.Node)
	}
	if r.BehindS > 0 && r.Entries >= evidence.FewEntries { // older records have a time for fewer
		text += " (" + duration(r.BehindS) + ")"
	}
	if r.GrowthPerS > 0 {
		text += fmt.Sprintf(", growing by %.0f/s", r.GrowthPerS)
	}
	return text
}
