package summary

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/results/limit"
	"raftrig/internal/results/served"
	"raftrig/internal/text/display"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// ShortSummary is what a run ends with on a terminal: its result, cause, safety and verdict. It
// omits measurements, but nothing that qualifies the result. The screen wraps its lines.
func ShortSummary(out io.Writer, r *record.Run) error {
	w := &page{columns: terminal.Width(out)}
	d, v := answer(r, true)
	headline(w, r)
	overload(w, r)
	knee(w, r)
	spikes(w, r)
	shortSettings(w, r)
	shortLatencies(w, r)
	ramp(w, r.Ramp)
	shortLimit(w, r)
	if len(r.Faults) == 0 {
		silence(w, r)
	}
	shortFaults(w, r.Faults)
	catchUps(w, r)
	exits(w, r.Exits)
	if r.Cold() != "" {
		compilation(w, r)
	}
	objective(w, r.Objective())
	furtherFigures(w, r)
	fmt.Fprintln(w, strings.Join(diagnosis.Lines(d, true), "\n"))
	safety(w, r, true)
	verdict(w, v)
	fmt.Fprintln(w, "full summary: add DETAILS=1, or give the record to raftrig record show")
	_, err := io.WriteString(out, leadWithFailover(w.String(), r))
	return err
}

// shortSettings prints what the result is a result of.
func shortSettings(w io.Writer, r *record.Run) {
	k, c := r.Knobs, r.Cluster
	load := "open loop at " + Target(k)
	if k.Mode == record.ClosedLoop {
		load = fmt.Sprintf("closed loop of %d (hides stalls)", k.Threads)
	}
	size := fmt.Sprint(k.MeanSize(), " B")
	if k.SizeMix != "" {
		size = "mean " + size
	}
	if k.Workload != "" {
		size = k.Workload + ", " + size
	}
	fmt.Fprintf(w, "  %s, %s, %s s, %s", load, size, trim(r.MeasuredS), plural.Count(len(c.Nodes), "node"))
	if c.Foreign {
		fmt.Fprint(w, ", existing cluster")
	} else if c.Durable != "" {
		fmt.Fprintf(w, ", DURABLE=%s", c.Durable)
	}
	for _, variation := range r.Variations() {
		fmt.Fprint(w, ", ", variation)
		if us := c.MeasuredApplyUS(); us > 0 && strings.HasPrefix(variation, option.APPLY.Is("")) {
			fmt.Fprintf(w, " (measured %s)", display.Latency(us))
		}
	}
	if c.Emulated && r.Conditions == nil {
		fmt.Fprint(w, ", emulated network")
	}
	if v := versions(c); v != "" {
		fmt.Fprint(w, ", ", v)
	}
	fmt.Fprintln(w)
	if r.Conditions != nil {
		fmt.Fprintf(w, "  conditions: %v\n", r.Conditions)
		roundTripNote(w, r)
		diskUse(w, r)
	}
}

// shortLatencies prints the tail beyond the headline's, each kind of request, and what was not answered.
func shortLatencies(w io.Writer, r *record.Run) {
	var atLeast, atMost bool
	row := func(name string, d record.Distribution, ranks ...float64) {
		var texts []string
		for _, p := range d.Figures(ranks...) {
			texts = append(texts, p.Name()+" "+p.Text())
			atLeast, atMost = atLeast || p.AtLeast, atMost || p.AtMost
		}
		if texts != nil {
			fmt.Fprintf(w, "  %s: %s\n", name, strings.Join(texts, ", "))
		}
	}
	row("tail", r.Latency, 90, 99.9, 100)
	if p99, _ := r.Latency.At(99); p99.AtLeast && r.Script == "" {
		if d := served.Of(r); d != nil {
			row("served requests only", *d, 50, 99, 100)
		}
	}
	kinds := slices.Sorted(maps.Keys(r.Kinds))
	if r.Operations != nil {
		kinds = nil
	}
	for _, op := range r.Operations {
		row(op.Name, op.Latency, 50, 99, 100)
	}
	operationNotes(w, r)
	for _, name := range kinds {
		label := name
		if name == "reads" {
			label = r.Knobs.Consistency + " reads"
		}
		row(label, r.Kinds[name].Latency, 50, 99, 100)
	}
	if text := staleness(r); text != "" {
		fmt.Fprintf(w, "  %s\n", text)
	}
	if m := r.Measured; m.OK < m.Offered {
		fmt.Fprintf(w, "  %d failed, %d unanswered, %d dropped of %d", m.Failed, m.Unanswered, m.Dropped(), m.Offered)
		if atLeast {
			fmt.Fprint(w, "; >= falls among these")
		}
		fmt.Fprintln(w)
	}
	if atMost {
		fmt.Fprintln(w, "  <= upper bound: includes load-generator stalls")
	}
}

// shortLimit says which figure is only a bound. An open loop that kept up was limited by nothing.
func shortLimit(w io.Writer, r *record.Run) {
	switch by := limit.Of(r); {
	case by == limit.ByProduct:
	case r.Knobs.Mode == record.ClosedLoop || slices.ContainsFunc(r.Verdict.Codes(), record.ByLoad):
		writeLimit(w, r)
	default:
		saturation(w, by)
	}
}

// shortFaults prints each fault's cost in words, which need no legend.
func shortFaults(w io.Writer, all []record.Fault) {
	for _, f := range all {
		if f.Err != "" {
			fmt.Fprintf(w, "  %s: DOES NOT COUNT: %s\n", faultTitle(f), f.Err)
			continue
		}
		fmt.Fprintf(w, "  %s: unavailable for %s%.2f s, lost %.2f s of load", faultTitle(f), record.Percentile{AtLeast: f.OutageOpen}.Bound(), f.OutageS, f.LostS)
		add := func(format string, s *float64) {
			if s != nil {
				fmt.Fprintf(w, format, *s)
			}
		}
		if f.Groups != nil {
			fmt.Fprintf(w, " (%s)", groupOutages(*f.Groups))
		}
		add(", elected in %.2f s", f.ElectedS)
		if len(f.Unrecovered) == 0 {
			add(", recovered in %.2f s", f.RecoveredS)
		}
		if f.BackS != nil && *f.BackS >= minSilence {
			add(", unavailable for %.2f s when undone", f.BackS)
		}
		add(", caught up in %.2f s", f.CaughtUpS)
		fmt.Fprintln(w)
	}
	unrecovered(w, all)
}
