package faultcost

import (
	"fmt"

	"raftrig/internal/load/liveness"
	"raftrig/record"
)

// checks returns the lines with the server's version and the results of the safety and liveness
// checks. Where runs differ, they are counted.
func (d *Product) checks() (lines []string) {
	if d.Version != "" {
		lines = append(lines, "server: "+d.Version)
	}
	var names []string
	counts, reasons := map[string]map[string]int{}, map[string]string{}
	count := func(name string, p record.Property) {
		if counts[name] == nil {
			names, counts[name] = append(names, name), map[string]int{}
		}
		if counts[name][p.Result]++; p.Result == record.NotChecked && p.Text != "" {
			reasons[name] = " (" + p.Text + ")"
		}
	}
	results := map[string]string{record.Held: record.Passed, record.Violated: record.Failed, record.Unchecked: record.NotChecked}
	for _, run := range d.all {
		if result := results[run.Proof.State]; result != "" {
			count("safety check", record.Property{Result: result, Text: run.Proof.Text})
		}
		for _, p := range liveness.Properties(run.Proof) {
			count("liveness, "+p.Name, p.Property)
		}
	}
	for _, name := range names {
		lines = append(lines, fmt.Sprintf("%s: %s%s", name, liveness.Tally(counts[name]), reasons[name]))
	}
	for _, n := range d.LivenessFailures {
		lines = append(lines, "liveness failure: "+n.Text, "  "+n.Record)
	}
	return lines
}
