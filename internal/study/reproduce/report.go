package reproduce

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/served"
	"raftrig/internal/study"
	"raftrig/internal/study/modecheck"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Legend explains the cells of all tables.
const Legend = "Values in parentheses were published by " + Credit + ". Rates are in req/s and latencies in us."

// Table is one section of the report. Its first row, if any, is the header.
type Table struct {
	Title string     `json:"title"`
	Rows  [][]string `json:"rows,omitempty"`
	Notes []string   `json:"notes,omitempty"`
}

// result has the tables, the note of a quick study and the servers' versions.
func (s *Study) result() render.Result {
	var d render.Document
	if !s.Began().IsZero() {
		d = append(d, render.Lines{Legend})
	}
	for _, t := range s.tables() {
		d = append(d, render.Heading(t.Title), render.Table(t.Rows), render.Notes(t.Notes))
	}
	subjects := results.Map(s.products, func(p *product) *study.Subject { return p.Subject })
	return render.Append(s.note.Add(render.With(s.value(), d)), study.Servers(subjects...))
}

// tables returns the sections that have results.
func (s *Study) tables() []Table {
	all := []Table{s.differences(), s.zones()}
	for _, p := range s.products {
		all = append(all, p.sweepTable())
	}
	all = append(all, s.closedTable(), s.burstTable(), s.agreeTable(), s.stallTable())
	all = slices.DeleteFunc(all, func(t Table) bool { return len(t.Rows) < 2 })
	gaps := Table{Title: "Not measured"}
	for _, p := range s.products {
		if n := len(p.steps) - len(p.results); n > 0 {
			gaps.Notes = append(gaps.Notes, strings.TrimSuffix(fmt.Sprintf("%s: %d of %d runs; %s", p.Name, n, len(p.steps), p.Skipped), "; "))
		}
		for _, err := range p.Problems {
			gaps.Notes = append(gaps.Notes, p.Name+": "+study.OneLine(err))
		}
	}
	if gaps.Notes != nil {
		all = append(all, gaps)
	}
	return all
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

// beside appends a published figure, if there is one.
func beside(ours string, published float64) string {
	if published == 0 {
		return ours
	}
	return ours + " (" + whole(published) + ")"
}

// both is beside for formatted values.
func (p *product) both(ours, published string) string {
	if !p.ref.measured {
		return ours
	}
	return ours + " (" + published + ")"
}

// latency formats a percentile. One among unanswered requests is a lower bound.
func latency(run *record.Run, rank float64) string {
	if v := results.Latency(rank, run); v.Known() {
		return v.If(v.Bound == results.AtLeast).Sign() + whole(v.Median())
	}
	return "-"
}

func change(from, to float64) string {
	if !(from > 0 && to > 0) {
		return "-"
	}
	return fmt.Sprintf("%+.1f%%", 100*(to/from-1))
}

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

func (p *product) sweepTable() Table {
	t := Table{Title: fmt.Sprintf("Rate sweep of %s, BURST=%d", p.Name, p.ref.burst), Rows: [][]string{{"offered", "achieved", "p50", "p99", "dropped", "verdict"}}}
	for _, x := range p.finished(partSweep) {
		r, was := p.results[x], p.ref.swept(x.Rate)
		t.Rows = append(t.Rows, []string{
			p.both(ladder.FormatRate(r.Knobs.Rate), ladder.FormatRate(x.Rate)), beside(whole(r.Throughput()), was.Achieved),
			beside(latency(r.Run, 50), was.P50US), beside(latency(r.Run, 99), was.P99US),
			p.both(zone.Percent(r.Row.DropShare()), zone.Percent(was.DropShare())), remarks(r) + servedRemark(r.Run),
		})
	}
	return t
}

func (s *Study) zones() Table {
	t := Table{Title: "Comfort zones", Rows: [][]string{{"product", "edge", "p50 there", "p99 there", "knee", "max sustained", "verdict"}}}
	for _, p := range s.products {
		runs := results.Map(p.finished(partSweep), func(x step) study.Result { return p.results[x] })
		planned := results.Where(p.steps, func(x step) bool { return x.Part == partSweep })
		if len(runs) == 0 || len(runs) < len(planned) {
			continue // a gap could hide the edge
		}
		z, err := zone.Of(ladder.Ladder{Product: p.Name, Rows: study.Rows(runs)}, zone.DefaultLimits())
		was, wasErr := zone.Of(p.ref.sweep, zone.DefaultLimits())
		if err = cmp.Or(err, wasErr); err != nil {
			t.Notes = append(t.Notes, fmt.Sprintf("%s: %v", p.Name, err))
			continue
		}
		row, cells, published := []string{p.Name}, zoneCells(z), zoneCells(was)
		if z.FirstFailing != nil { // overload above that is expected
			runs = results.Where(runs, func(r study.Result) bool { return r.Knobs.Rate <= z.FirstFailing.Rate })
		}
		for i, text := range cells {
			row = append(row, p.both(text, published[i]))
		}
		t.Rows = append(t.Rows, append(row, remarks(runs...)))
	}
	return t
}

func zoneCells(z zone.Zone) []string {
	cells := []string{"none", "-", "-", "-", whole(z.MaxSustained.Achieved)}
	if at := z.AtEdge; at != nil {
		cells[0], cells[1], cells[2] = ladder.FormatRate(at.Rate), whole(at.P50US), whole(at.P99US)
	} else if z.Undecided() {
		cells[0] = record.NotDecided
	}
	if z.LowerBound {
		cells[0] = ">=" + cells[0]
	}
	if z.Knee.Rate != nil {
		cells[3] = ladder.FormatRate(*z.Knee.Rate)
	}
	return cells
}

func (s *Study) closedTable() Table {
	t := Table{Title: "Closed loop, 100 outstanding", Rows: [][]string{{"product", "throughput", "p50", "p99", "p99.99", "max", "verdict"}}}
	for _, p := range s.products {
		if r, ok := p.results[closedStep]; ok {
			was := p.ref.closed
			t.Rows = append(t.Rows, []string{p.Name, beside(whole(r.Throughput()), was.Achieved), beside(latency(r.Run, 50), was.P50US), beside(latency(r.Run, 99), was.P99US),
				beside(latency(r.Run, 99.99), was.P9999US), beside(whole(modecheck.LargestUS(r.Run)), was.MaxUS), remarks(r)})
		}
	}
	return t
}

func (s *Study) burstTable() Table {
	t := Table{Title: "Burst comparison", Rows: [][]string{{"product", "offered", "BURST", "p50", "p99", "verdict"}}}
	for _, p := range s.products {
		for _, x := range p.finished(partBurst) {
			r, was := p.results[x], p.ref.figuresOf(x)
			t.Rows = append(t.Rows, []string{p.Name, p.both(ladder.FormatRate(r.Knobs.Rate), ladder.FormatRate(x.Rate)), fmt.Sprint(x.Burst),
				beside(latency(r.Run, 50), was.P50US), beside(latency(r.Run, 99), was.P99US), remarks(r) + servedRemark(r.Run)})
		}
	}
	return t
}

func (s *Study) agreeTable() Table {
	t := Table{Title: "Cross-mode agreement", Rows: [][]string{{"product", "rate", "closed p50", "open p50", "delta", "lag p50", "within 15%", "verdict"}}}
	for _, p := range s.products {
		closed, open := p.results[agreeClosedStep], p.results[agreeOpenStep]
		if closed.Run == nil || open.Run == nil {
			continue
		}
		delta, within := "-", "no"
		d, meaning, err := modecheck.Agree(closed.Run, open.Run)
		if err == nil {
			delta = change(1, 1+d)
		} else {
			meaning = err.Error()
		}
		if err == nil && math.Abs(d) <= modecheck.AgreeLimit {
			within = "yes"
		} else {
			t.Notes = append(t.Notes, p.Name+": "+strings.ReplaceAll(meaning, "\n", " "))
		}
		lag, _ := open.Lag.At(50)
		a, b := p.ref.agreeClosed, p.ref.agreeOpen
		t.Rows = append(t.Rows, []string{p.Name, beside(whole(closed.Throughput()), a.Achieved), beside(latency(closed.Run, 50), a.P50US), beside(latency(open.Run, 50), b.P50US),
			p.both(delta, change(a.P50US, b.P50US)), whole(lag.US), p.both(within, "yes"), remarks(closed, open)})
	}
	return t
}

func (s *Study) stallTable() Table {
	t := Table{Title: "Stall check: the leader is paused for 500 ms", Rows: [][]string{{"product", "open loop: lowest rate sent", "max latency", "closed loop: lowest rate sent", "passed"}}}
	for _, p := range s.products {
		open, closed := p.results[p.ref.stallOpenStep()], p.results[stallClosedStep]
		if closed.Run == nil || open.Run == nil {
			continue
		}
		passed := "yes"
		lowest := func(r study.Result) string {
			around, faults, err := modecheck.Stalled(r.Run, r.Paused, stallLength.Seconds())
			if err != nil {
				faults = append(faults, err.Error())
			}
			for _, fault := range faults {
				passed, t.Notes = "no", append(t.Notes, p.Name+": "+fault)
			}
			if around = slices.DeleteFunc(around, func(x record.Second) bool { return x.Second < r.Paused }); len(around) == 0 {
				return "-"
			}
			return fmt.Sprint(slices.MinFunc(around, func(a, b record.Second) int { return cmp.Compare(a.Sent, b.Sent) }).Sent)
		}
		row := []string{p.Name, beside(lowest(open), p.ref.stall.Achieved), beside(whole(modecheck.LargestUS(open.Run)), p.ref.stall.MaxUS), lowest(closed)}
		t.Rows = append(t.Rows, append(row, p.both(passed, "yes")))
		if open.PausedS > 0 && closed.PausedS > 0 {
			t.Notes = append(t.Notes, fmt.Sprintf("%s: the pause lasted %.0f ms in the open loop and %.0f ms in the closed loop", p.Name, 1e3*open.PausedS, 1e3*closed.PausedS))
		}
	}
	return t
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
