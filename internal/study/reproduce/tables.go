package reproduce

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"raftrig/internal/analysis/swept"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/option"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/internal/study/modecheck"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// The figures are in the reference's units: whole microseconds, and requests per second.
var (
	throughput  = table.Throughput.In(table.Format{Marks: table.Unmarked})
	offeredRate = table.Figure{Key: "offered_per_s", Unit: table.PerSecond, Format: table.Format{Notation: table.ExactRate, Marks: table.Relations}}
	sentRate    = table.Figure{Key: "lowest_sent_per_s", Unit: table.PerSecond}
	maxLatency  = table.Figure{Key: "max_us", Unit: table.Microseconds, Better: table.Lower}
	scheduleLag = table.Figure{Key: "lag_p50_us", Unit: table.Microseconds, Better: table.Lower}
	dropShare   = table.Figure{Key: "drop_share", Unit: table.Ratio, Format: table.Format{Notation: table.Trimmed, Decimals: 1, Times: 100, Suffix: " %"}, Better: table.Lower}
	p50Change   = table.Figure{Key: "p50_change", Unit: table.Ratio, Format: table.Format{Notation: table.Change, Decimals: 1, Times: 100, Suffix: "%"}}
)

func percentile(rank float64) table.Figure {
	return table.Percentile(results.All, rank).In(table.Format{Marks: table.Unmarked})
}

// latency marks only a lower bound, which is a percentile among unanswered requests.
func latency(run *record.Run, rank float64) table.Value {
	v := percentile(rank).Measure(run)
	if v.Bound == results.AtLeast {
		return v.In(table.Format{Marks: table.Signs})
	}
	return v
}

func achieved(run *record.Run) table.Value {
	return throughput.Number(run.Throughput()).From(run.Started)
}

func largest(run *record.Run) table.Value {
	return maxLatency.Number(modecheck.LargestUS(run)).From(run.Started)
}

func offered(rate int64) table.Value { return offeredRate.Number(float64(rate)) }

// dropped has two decimals below 10 %.
func dropped(row ladder.Row) table.Value {
	v := dropShare.Number(row.DropShare())
	if v.Median() < 0.1 {
		v.Figure.Format.Decimals = 2
	}
	return v
}

func change(from, to float64) table.Value {
	if from > 0 && to > 0 {
		return p50Change.Number(to/from - 1)
	}
	return table.Value{Figure: p50Change}
}

// withPublished appends the reference's figure in parentheses, unless that is 0.
func withPublished(ours table.Value, published float64) table.Cell {
	if published == 0 {
		return table.Cell{ours}
	}
	return table.Cell{ours, table.Text(" ("), ours.Figure.Number(published), table.Text(")")}
}

// both appends the reference's part in parentheses, if it has measured the product.
func (p *product) both(ours, published table.Part) table.Cell {
	if !p.ref.measured {
		return table.Cell{ours}
	}
	return table.Cell{ours, table.Text(" ("), published, table.Text(")")}
}

func (p *product) sweepTable() section {
	t := newSection(fmt.Sprintf("Rate sweep of %s, BURST=%d", p.Name, p.ref.burst), "offered", "achieved", "p50", "p99", "dropped", "verdict")
	for _, x := range p.finished(partSweep) {
		r, was := p.results[x], p.ref.swept(x.Rate)
		t.Add(nil, p.both(offered(r.Knobs.Rate), offered(x.Rate)), withPublished(achieved(r.Run), was.Achieved),
			withPublished(latency(r.Run, 50), was.P50US), withPublished(latency(r.Run, 99), was.P99US),
			p.both(dropped(r.Row).From(r.Started), dropped(was)), table.Plain(remarks(r)+servedRemark(r.Run)))
	}
	return t
}

func (s *Study) zones() section {
	t := newSection("Comfort zones", "product", "edge", "p50 there", "p99 there", "knee", "max sustained", "verdict")
	for _, p := range s.products {
		runs := results.Map(p.finished(partSweep), func(x step) study.Result { return p.results[x] })
		planned := results.Where(p.steps, func(x step) bool { return x.Part == partSweep })
		if len(runs) == 0 || len(runs) < len(planned) {
			continue // a gap could hide the edge
		}
		z, err := zone.Of(ladder.Ladder{Product: p.Name, Rows: study.Rows(runs)}, zone.DefaultLimits())
		was, wasErr := zone.Of(p.ref.sweep, zone.DefaultLimits())
		if err = cmp.Or(err, wasErr); err != nil {
			t.notes = append(t.notes, fmt.Sprintf("%s: %v", p.Name, err))
			continue
		}
		if z.FirstFailing != nil { // overload above that is expected
			runs = results.Where(runs, func(r study.Result) bool { return r.Knobs.Rate <= z.FirstFailing.Rate })
		}
		var cells []table.Cell
		published := landmarks(was)
		for i, ours := range landmarks(z) {
			cells = append(cells, p.both(ours, published[i]))
		}
		t.Add([]string{p.Name}, append(cells, table.Plain(remarks(runs...)))...)
	}
	return t
}

// landmarks are a zone's edge, the p50 and p99 there, its knee and its highest throughput.
func landmarks(z zone.Zone) []table.Part {
	var edge table.Part = table.Text("none")
	var rows []ladder.Row
	if at := z.AtEdge; at != nil {
		edge, rows = offered(at.Rate).Bounded(results.AtLeast.If(z.LowerBound)), at.Rows
	} else if z.Undecided() {
		edge = table.Text(record.NotDecided)
	}
	knee := table.Value{Figure: offeredRate}
	if z.Knee.Rate != nil {
		knee = offered(*z.Knee.Rate)
	}
	return []table.Part{edge, percentile(50).With(swept.Latency(50, rows...)), percentile(99).With(swept.Latency(99, rows...)), knee, throughput.Number(z.MaxSustained.Achieved)}
}

func (s *Study) closedTable() section {
	t := newSection("Closed loop, 100 outstanding", "product", "throughput", "p50", "p99", "p99.99", "max", "verdict")
	for _, p := range s.products {
		if r, ok := p.results[closedStep]; ok {
			was := p.ref.closed
			t.Add([]string{p.Name}, withPublished(achieved(r.Run), was.Achieved), withPublished(latency(r.Run, 50), was.P50US), withPublished(latency(r.Run, 99), was.P99US),
				withPublished(latency(r.Run, 99.99), was.P9999US), withPublished(largest(r.Run), was.MaxUS), table.Plain(remarks(r)))
		}
	}
	return t
}

func (s *Study) burstTable() section {
	t := newSection("Burst comparison", "product", "offered", option.BURST.String(), "p50", "p99", "verdict")
	for _, p := range s.products {
		for _, x := range p.finished(partBurst) {
			r, was := p.results[x], p.ref.figuresOf(x)
			t.Add([]string{p.Name}, p.both(offered(r.Knobs.Rate), offered(x.Rate)), table.Plain(fmt.Sprint(x.Burst)),
				withPublished(latency(r.Run, 50), was.P50US), withPublished(latency(r.Run, 99), was.P99US), table.Plain(remarks(r)+servedRemark(r.Run)))
		}
	}
	return t
}

func (s *Study) agreeTable() section {
	t := newSection("Cross-mode agreement", "product", "rate", "closed p50", "open p50", "delta", "lag p50", "within 15%", "verdict")
	for _, p := range s.products {
		closed, open := p.results[agreeClosedStep], p.results[agreeOpenStep]
		if closed.Run == nil || open.Run == nil {
			continue
		}
		delta, within := table.Value{Figure: p50Change}, table.Text("no")
		d, meaning, err := modecheck.Agree(closed.Run, open.Run)
		if err == nil {
			delta = change(1, 1+d).From(closed.Started, open.Started)
		} else {
			meaning = err.Error()
		}
		if err == nil && math.Abs(d) <= modecheck.AgreeLimit {
			within = "yes"
		} else {
			t.notes = append(t.notes, p.Name+": "+strings.ReplaceAll(meaning, "\n", " "))
		}
		lag, _ := open.Lag.At(50)
		wasClosed, wasOpen := p.ref.agreeClosed, p.ref.agreeOpen
		t.Add([]string{p.Name}, withPublished(achieved(closed.Run), wasClosed.Achieved),
			withPublished(latency(closed.Run, 50), wasClosed.P50US), withPublished(latency(open.Run, 50), wasOpen.P50US),
			p.both(delta, change(wasClosed.P50US, wasOpen.P50US)), table.Cell{scheduleLag.Number(lag.US).From(open.Started)},
			p.both(within, table.Text("yes")), table.Plain(remarks(closed, open)))
	}
	return t
}

func (s *Study) stallTable() section {
	t := newSection("Stall check: the leader is paused for 500 ms", "product", "open loop: lowest rate sent", "max latency", "closed loop: lowest rate sent", "passed")
	for _, p := range s.products {
		open, closed := p.results[p.ref.stallOpenStep()], p.results[stallClosedStep]
		if closed.Run == nil || open.Run == nil {
			continue
		}
		sentOpen, openFaults := lowestSent(open)
		sentClosed, closedFaults := lowestSent(closed)
		passed := table.Text("yes")
		for _, fault := range slices.Concat(openFaults, closedFaults) {
			passed, t.notes = "no", append(t.notes, p.Name+": "+fault)
		}
		t.Add([]string{p.Name}, withPublished(sentOpen, p.ref.stall.Achieved), withPublished(largest(open.Run), p.ref.stall.MaxUS),
			table.Cell{sentClosed}, p.both(passed, table.Text("yes")))
		if open.PausedS > 0 && closed.PausedS > 0 {
			t.notes = append(t.notes, fmt.Sprintf("%s: the pause lasted %.0f ms in the open loop and %.0f ms in the closed loop", p.Name, 1e3*open.PausedS, 1e3*closed.PausedS))
		}
	}
	return t
}

// lowestSent returns the fewest requests that a run sent in a second from its pause on, and why it fails the stall check.
func lowestSent(r study.Result) (sent table.Value, faults []string) {
	seconds, faults, err := modecheck.Stalled(r.Run, r.Paused, stallLength.Seconds())
	if err != nil {
		faults = append(faults, err.Error())
	}
	seconds = slices.DeleteFunc(seconds, func(x record.Second) bool { return x.Second < r.Paused })
	if len(seconds) == 0 {
		return table.Value{Figure: sentRate}, faults
	}
	fewest := slices.MinFunc(seconds, func(a, b record.Second) int { return cmp.Compare(a.Sent, b.Sent) })
	return sentRate.Number(float64(fewest.Sent)).From(r.Started), faults
}
