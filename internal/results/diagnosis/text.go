package diagnosis

import (
	"fmt"
	"strconv"
	"strings"

	"raftrig/record"
)

// Lines returns the text of a diagnosis, which begins with "cause:". The brief form has the
// details of only the first cause and the first election.
func Lines(d *record.Diagnosis, brief bool) (lines []string) {
	if d == nil {
		return nil
	}
	add := func(label, text string) {
		if text != "" {
			lines = append(lines, label+": "+strings.Join(strings.Fields(text), " "))
		}
	}
	for i, c := range d.Causes {
		switch {
		case i == 0:
			add("cause", c.Name+": "+c.Summary)
		case !brief || i < 3:
			add("also", c.Name+": "+c.Summary)
		}
		if brief && i > 0 {
			continue
		}
		for j, e := range c.Evidence {
			if !brief || j == 0 {
				add("  evidence", e)
			}
		}
		add("  advice", c.Advice)
	}
	add("latency", d.Latency)
	for i, e := range d.Elections {
		if brief && i == 1 || i == maxElections {
			lines[len(lines)-1] += fmt.Sprintf(" (and %d more)", len(d.Elections)-i)
			break
		}
		add("election", electionText(e, brief))
	}
	add("grew", strings.Join(d.Grew, ", "))
	if !brief {
		var lags []string
		for _, r := range d.Replicas {
			lags = append(lags, lagText(r))
		}
		add("replicas", strings.Join(lags, "; "))
		lines = append(lines, limitLines(d)...)
	}
	return lines
}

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

func lagText(r record.ReplicaLag) string {
	text := fmt.Sprintf("node %d is %.0f entries behind", r.Node, r.Entries)
	switch r.Entries {
	case 0:
		return fmt.Sprintf("node %d is up to date", r.Node)
	case 1:
		text = fmt.Sprintf("node %d is 1 entry behind", r.Node)
	}
	if r.BehindS > 0 {
		text += " (" + duration(r.BehindS) + ")"
	}
	if r.GrowthPerS > 0 {
		text += fmt.Sprintf(", growing by %.0f/s", r.GrowthPerS)
	}
	return text
}

func duration(s float64) string    { return scaled(1e6*s, "us", "ms", "s") }
func size(bytes float64) string    { return scaled(bytes, "B", "kB", "MB", "GB") }
func percent(share float64) string { return fmt.Sprintf("%.0f%%", 100*share) }

// scaled prints three digits, in units that are a thousand apart.
func scaled(x float64, units ...string) string {
	for ; x >= 999.5; x, units = x/1000, units[1:] {
		if len(units) == 1 {
			return fmt.Sprintf("%.0f %s", x, units[0])
		}
	}
	return fmt.Sprintf("%.3g %s", x, units[0])
}

func named(nodes []int) string {
	var ids []string
	for _, n := range nodes {
		ids = append(ids, strconv.Itoa(n))
	}
	switch {
	case len(nodes) != 1:
		return "nodes " + strings.Join(ids, ", ")
	case nodes[0] == 0:
		return "the client"
	}
	return "node " + ids[0]
}

// byNode lists the times that are known.
func byNode(nodes []int, time func(int) float64) string {
	var parts []string
	for _, n := range nodes {
		if t := time(n); t > 0 {
			parts = append(parts, fmt.Sprintf("%s (node %d)", duration(t), n))
		}
	}
	return strings.Join(parts, ", ")
}
