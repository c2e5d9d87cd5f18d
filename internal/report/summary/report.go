// Package summary writes what a run prints: the live line once per second and the summary at
// the end. Both depend only on the record, so a stored record prints as its run did.
package summary

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/analysis/explain"
	"raftrig/internal/render"
	"raftrig/internal/render/terminal"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/text/plural"
	"raftrig/internal/text/runname"
	"raftrig/record"
)

// Summary of a run, at most 100 columns wide. The result comes first, the verdict's reasons last.
func Summary(out io.Writer, r *record.Run) error {
	_, err := io.WriteString(out, summary(r, terminal.Width(out), true))
	return err
}

// summary can omit the stages of p50 and p99, which the diagnosis repeats.
func summary(r *record.Run, columns int, withStages bool) string {
	r = explain.Current(r)
	w := &page{columns: columns}
	d, v := answer(r, false)
	headline(w, r)
	overload(w, r)
	knee(w, r)
	spikes(w, r)
	fmt.Fprintln(w)
	settings(w, r)
	fmt.Fprintln(w)
	counts(w, r)
	fmt.Fprintln(w)
	latencies(w, r, withStages || d.Median == nil)
	fmt.Fprintln(w)
	ramp(w, r.Ramp)
	warmup(w, r)
	compilation(w, r)
	conditions(w, r)
	resources(w, r)
	writeLimit(w, r)
	events(w, r)
	faults(w, r.Faults)
	catchUps(w, r)
	exits(w, r.Exits)
	objective(w, r.Objective())
	furtherFigures(w, r)
	safety(w, r, false)
	fmt.Fprintln(w)
	fmt.Fprintln(w, strings.Join(diagnosis.Lines(d, false), "\n"))
	fmt.Fprintln(w)
	verdict(w, v)
	return w.wrapped()
}

// settings prints the load, the cluster and the client's configuration.
func settings(w io.Writer, r *record.Run) {
	p := func(format string, args ...any) { fmt.Fprintf(w, format, args...) }
	k := r.Knobs
	if r.Name != "" {
		p("name: %s\n", runname.Clean(r.Name))
	}
	p("%s  %s  %s", r.Product, k.Mode, Target(k))
	if k.Mode == record.OpenLoop {
		p(" %s, burst %d", k.Arrival, k.Burst)
		if k.Arrival == "poisson" {
			p(", seed %d", k.Seed)
		}
	}
	if n := r.Connections(); n > 0 {
		p(", %s", plural.Count(n, "connection"))
	}
	if k.SizeMix != "" {
		p("   sizes %s, mean %d B\n", k.SizeMix, k.MeanSize())
	} else {
		p("   %d B\n", k.Size)
	}
	if k.Workload != "" {
		p("WORKLOAD=%s on %s\n", k.Workload, plural.Count(int(k.Keys), "object"))
	}
	if c := cluster(r); c != "" {
		p("%s\n", c)
	}
	if c := r.Cluster; c.Foreign && !strings.Contains(known(c), versions(c)) {
		p("%s\n", versions(c))
	} else if !c.Foreign && versions(c) != "" {
		p("server: %s\n", versions(c))
	}
	p("warm-up %g s", k.WarmupS)
	if s := r.Settling; s != nil && s.Awaited && s.Unsettled == "" {
		p(" (settled)")
	}
	p(", measured %s s, drained %.1f s", trim(r.MeasuredS), r.DrainedS)
	if k.Mode == record.OpenLoop {
		p(", in-flight cap %d", k.MaxInflight)
	}
	p("\n%s", plural.Count(k.Lanes, "lane"))
	if k.Clients > 1 {
		p(" on %d clients", k.Clients)
	}
	p(", %s", k.Pace)
	if k.PaceReason != "" {
		p(" (%s)", k.PaceReason)
	}
	if k.Idle == "poll" {
		p(", idle CPUs %s", k.Idle)
	}
	p("\n")
}

// counts prints the outcomes of the measured window's requests.
func counts(w *page, r *record.Run) {
	m := r.Measured
	rate := func(n int64) string {
		if r.MeasuredS <= 0 {
			return ""
		}
		return fmt.Sprintf("%.1f/s", float64(n)/r.MeasuredS)
	}
	share := func(n int64) string {
		if m.Offered == 0 {
			return ""
		}
		return percent(float64(n) / float64(m.Offered))
	}
	late := ""
	if 100*r.CarriedOver > m.OK {
		late = fmt.Sprintf("%d of them after the window", r.CarriedOver)
	}
	rows := render.Table{
		{"offered", fmt.Sprint(m.Offered), rate(m.Offered), "", ""},
		{"answered", fmt.Sprint(m.OK), rate(m.OK - r.CarriedOver), share(m.OK), late},
	}
	if -100*r.CarriedOver > m.OK { // the window worked off a backlog, so its throughput is not of these requests alone
		rows[1][2] = ""
		rows = append(rows, []string{"throughput", fmt.Sprint(m.OK - r.CarriedOver), rate(m.OK - r.CarriedOver), "", "with a backlog of the warm-up"})
	}
	lost := func(name string, n int64, how string) {
		row := []string{name, fmt.Sprint(n), ""}
		if n > 0 {
			row[2] = how + "   " + share(n)
		}
		rows = append(rows, row)
	}
	lost("failed", m.Failed, "rejected, not applied")
	lost("unanswered", m.Unanswered, fmt.Sprintf("no reply %d, lost with connection or leader %d", m.NoReply, m.Lost))
	if r.Knobs.Mode == record.OpenLoop {
		lost("dropped", m.Dropped(), fmt.Sprintf("cap %d, no leader %d", m.DroppedCap, m.DroppedNoLeader))
	}
	w.table(render.Styled{Rows: rows, First: 1, End: 4})
}

func compilation(w io.Writer, r *record.Run) {
	if why := r.Cold(); why != "" {
		fmt.Fprintf(w, "  cold: %s\n", why)
	} else if j := r.JIT; j != nil {
		since := fmt.Sprintf("after %g s of load", j.WarmupS+r.Knobs.WarmupS)
		if j.Continued {
			since = "from the previous run"
		}
		fmt.Fprintf(w, "  JIT: warm %s; the busiest node compiled for %s of the window\n", since, percent(j.BusyShare))
	}
}

func warmup(w io.Writer, r *record.Run) {
	c := r.Warmup
	fmt.Fprintf(w, "  warm-up, not counted above: offered %d, answered %d", c.Offered, c.OK)
	if c.Failed+c.Unanswered > 0 {
		fmt.Fprintf(w, ", failed %d, unanswered %d", c.Failed, c.Unanswered)
	}
	if c.Dropped() > 0 {
		fmt.Fprintf(w, ", dropped %d (cap %d, no leader %d)", c.Dropped(), c.DroppedCap, c.DroppedNoLeader)
	}
	if r.BacklogAtStart > 0 {
		fmt.Fprintf(w, "; %d in flight at its end", r.BacklogAtStart)
	}
	fmt.Fprintln(w)
}

// A gap between replies is reported if it lasted minSilence seconds and, in an open loop,
// sparse times the gap between requests.
const minSilence, sparse = 0.2, 10

func silence(w io.Writer, r *record.Run) {
	k := r.Knobs
	if s := r.Silence; s.S >= minSilence && (k.Rate == 0 || s.S > sparse*float64(k.Burst)/float64(min(k.Rate, cmp.Or(k.RampTo, k.Rate)))) {
		fmt.Fprintf(w, "  no answer for %s s, starting at second %s\n", trim(s.S), trim(s.AtS))
	}
}

// events prints what happened to the cluster during the run.
func events(w io.Writer, r *record.Run) {
	p := func(format string, args ...any) { fmt.Fprintf(w, format, args...) }
	k := r.Knobs
	silence(w, r)
	for _, e := range r.Events {
		if e.Kind == record.Snapshot || e.Kind == record.LogCut {
			continue
		}
		p("  second %s: %s", trim(e.AtS), e)
		if k.Lanes > 1 {
			p(" (lane %d)", e.Lane)
		}
		p("\n")
	}
	if u := upkeepOf(r); u.snapshots+u.cuts > 0 {
		p("  %s and %s%s: see sweep timeline\n", plural.Count(u.snapshots, "snapshot"), plural.Count(u.cuts, "log compaction"), u.cost())
	}
	if n := r.EventsLeftOff; n > 0 {
		p("  and %d more events\n", n)
	}
}

func objective(w io.Writer, o *record.Objective) {
	if o == nil {
		return
	}
	if o.Undecided {
		fmt.Fprintf(w, "  SLO %s: %s (%s)\n", o.SLO, o.Word(), o.Doubt())
		return
	}
	slo, _ := record.ParseSLO(o.SLO)
	var details []string
	if len(slo) > 1 && !slo.Plain() && o.Missed != "" {
		details = append(details, "not kept: "+o.Missed)
	}
	if len(slo) == 0 || len(slo.Latencies()) > 0 {
		details = append(details, budgetUse(o.Late))
	}
	fmt.Fprintf(w, "  SLO %s: %s", o.SLO, o.Word())
	if details != nil {
		fmt.Fprintf(w, " (%s)", strings.Join(details, "; "))
	}
	if o.EndedAtS > 0 {
		fmt.Fprintf(w, "; ended early, after %s s", trim(o.EndedAtS))
	}
	fmt.Fprintln(w)
}

// furtherFigures has a line of its own, because scripts match the one that begins with "SLO".
func furtherFigures(w io.Writer, r *record.Run) {
	texts := results.Map(table.FurtherOf(r), func(f table.Figure) string {
		if f.SLO != nil {
			return f.Heading + " " + sloPercentile(r, *f.SLO)
		}
		return f.Heading + " " + f.In(f.Format.Marked(table.SpacedRelations)).Measure(r).String()
	})
	label := "  also measured:"
	if r.SLO != nil { // the line belongs to the SLO's
		label = "    measured:"
	}
	if texts != nil {
		fmt.Fprintln(w, label, strings.Join(texts, ", "))
	}
}

func sloPercentile(r *record.Run, s results.SLOPercentile) string {
	p, ok := s.Figure(r)
	switch {
	case !ok:
		return "-"
	case p.AtMost && r.Missed(): // an upper bound alone would not show the miss
		own := record.Percentile{US: results.OwnLatencyUS(r, s.Of, p), AtLeast: true}
		return fmt.Sprintf("%s (%s without the rig)", p.Text(), own.Text())
	}
	return p.Text()
}

func verdict(w io.Writer, v record.Verdict) {
	if v.Valid {
		fmt.Fprintln(w, "verdict: VALID")
	} else {
		fmt.Fprintln(w, "verdict: INVALID")
	}
	if relaxed := v.Relaxed(); v.Valid && relaxed != nil { // scripts match the whole line above
		fmt.Fprintf(w, "  relaxed limits: %s\n", strings.Join(relaxed, " "))
	}
	for _, r := range v.Reasons {
		fmt.Fprintf(w, "  %s: %s\n", r.Code, r.Text)
	}
	for _, note := range v.Notes {
		fmt.Fprintf(w, "  note: %s\n", note)
	}
}

// budgetUse states the use of an error budget as a share while it is one, and beyond that as a multiple.
func budgetUse(late float64) string {
	if late > 1 {
		return fmt.Sprintf("%.2f times the error budget used", late)
	}
	return fmt.Sprintf("%.0f %% of the error budget used", 100*late)
}
