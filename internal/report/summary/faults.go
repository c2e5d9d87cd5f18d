package summary

import (
	"fmt"
	"io"
	"slices"
	"strconv"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/render"
	"raftrig/internal/text/listing"
	"raftrig/record"
)

// faults prints the cost of each fault.
func faults(out *page, all []record.Fault) {
	if len(all) == 0 {
		return
	}
	rows := render.Table{{"s: at", "outage", "lost", "elected", "recovered", "back", "caught", "fault"}}
	cell := func(s *float64) string {
		if s == nil {
			return "-"
		}
		return strconv.FormatFloat(*s, 'f', 2, 64)
	}
	for _, f := range all {
		at := fmt.Sprintf("%.1f", f.BegunAtS[0])
		if f.Err != "" {
			rows = append(rows, []string{at, "", "", "", "", "", "", faultTitle(f) + ": DOES NOT COUNT: " + f.Err})
			continue
		}
		outage, recovered := cell(&f.OutageS), cell(f.RecoveredS)
		if f.OutageOpen {
			outage = ">=" + outage
		}
		if len(f.Unrecovered) > 0 {
			recovered = "FAILED"
		}
		rows = append(rows, []string{at, outage, cell(&f.LostS), cell(f.ElectedS), recovered, cell(f.BackS), cell(f.CaughtUpS), faultTitle(f)})
	}
	fmt.Fprintln(out)
	out.table(render.Styled{Rows: rows, End: len(rows[0]) - 1})
	fmt.Fprint(out, `  outage: longest time that writes were unavailable; lost: unserved requests / offered rate;
  elected: until a new leader; recovered: until errors and latency were back to normal;
  back: outage after the fault was undone; caught: until the node had caught up
`)
	for _, f := range all {
		if f.Groups != nil {
			fmt.Fprintf(out, "  %s: %s\n", f.Name(), groupOutages(*f.Groups))
		}
	}
	unrecovered(out, all)
}

// faultTitle is a step with the nodes that it affected.
func faultTitle(f record.Fault) string {
	what := f.Line
	if f.Membership != nil {
		what += " (" + f.Membership.Describe() + ")"
	} else if len(f.Nodes) > 0 {
		what += fmt.Sprintf(" (node %s)", listing.Join(f.Nodes, ", "))
	}
	if f.LeaderNotHit {
		what += "; leader not hit"
	}
	if f.ReadOutageS != nil && f.Err == "" {
		what += fmt.Sprintf("; local reads unavailable for %.2f s", *f.ReadOutageS)
	}
	for _, damage := range f.Damage {
		what += "; " + damage
	}
	if f.Abandoned != "" {
		what += "; abandoned: " + f.Abandoned
	}
	if died := f.Died(); died != "" {
		what += "; " + died
	}
	return what
}

// unrecovered prints each node that did not return to service, with the end of its log.
func unrecovered(out io.Writer, all []record.Fault) {
	for _, line := range explain.Unrecovered(all) {
		fmt.Fprintln(out, "  "+line)
	}
}

// exits names the nodes whose logs the record keeps.
func exits(out io.Writer, all []record.Exit) {
	var named []int
	for _, e := range all {
		if len(e.Log) > 0 && !slices.Contains(named, e.Node) {
			named = append(named, e.Node)
			fmt.Fprintf(out, "  node %d exited: the end of its log is in the record, under \"exits\"\n", e.Node)
		}
	}
}
