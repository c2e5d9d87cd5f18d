package curves

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/swept"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/results/table"
	"raftrig/internal/text/listing"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Document has the answer and the details.
func (s Set) Document() render.Document {
	return append(render.Document{render.Lines{s.Answer()}}, s.Details()...)
}

// Details are the tables, and what qualifies them.
func (s Set) Details() render.Document {
	return append(render.Document{s.Table(), s.Notes()}, s.split()...)
}

// Answer states the highest good rates in one sentence.
func (s Set) Answer() string {
	switch len(s.Sweeps) {
	case 0:
		return "No run was made."
	case 1:
		return s.Sweeps[0].answer(s.criterion())
	}
	classes := rank.GroupBy(s.Sweeps, Sweep.class)
	return "Highest good rate " + s.criterion() + ": " + listing.JoinFunc(classes, "; ", func(class []Sweep) string {
		text := listing.JoinFunc(class, ", ", func(w Sweep) string { return w.Product + " " + w.Highest() })
		if len(classes) > 1 {
			text = class[0].through() + ", " + text
		}
		return text
	}) + "."
}

// criterion says what makes a rate good, beside its throughput.
func (s Set) criterion() string {
	if slo := s.slo(); len(slo) > 0 {
		return "within " + slo.String()
	} else if s.Sweeps[0].Rows[0].SLO != "" {
		return "within the SLO"
	}
	return "in the comfort zone"
}

func (w Sweep) answer(criterion string) string {
	good := w.good()
	switch {
	case w.violated():
		return w.Product + " has a safety violation, so no rate counts."
	case w.Undecided():
		return fmt.Sprintf("%s has no rate that is known to be %s: the runs at %s had too few requests.", w.Product, criterion, perSecond(w.Points[0].Rate))
	case w.MetAboveFailure() != nil:
		return fmt.Sprintf("%s has no highest good rate %s: %s passes, but the lower rate %s does not.", w.Product, criterion, perSecond(w.MetAboveFailure().Rate), perSecond(w.FirstFailing.Rate))
	case good.Rate == 0 && w.confounded():
		return fmt.Sprintf("%s has no rate that is known to be %s: the lowest, %s, is not decided.", w.Product, criterion, perSecond(w.FirstFailing.Rate))
	case good.Rate == 0 && !w.Limited():
		return fmt.Sprintf("%s has no rate that is known to be %s: the lowest, %s, fails in INVALID runs.", w.Product, criterion, perSecond(w.FirstFailing.Rate))
	case good.Rate == 0:
		return fmt.Sprintf("%s has no rate %s: the lowest, %s, fails.", w.Product, criterion, perSecond(w.FirstFailing.Rate))
	}
	text := fmt.Sprintf("%s sustains %s %s, with p50 %s and p99 %s", w.Product, w.Highest(), criterion, swept.Text(50, good.Rows...), swept.Text(99, good.Rows...))
	switch {
	case w.Limited():
		return text + "; " + perSecond(w.FirstFailing.Rate) + " fails."
	case w.confounded():
		return text + "; " + perSecond(w.FirstFailing.Rate) + " is not decided."
	case w.FirstFailing != nil:
		return text + "; " + perSecond(w.FirstFailing.Rate) + " fails, but only in INVALID runs."
	case good.Rate < w.Points[len(w.Points)-1].Rate:
		return text + "; higher rates are not decided."
	}
	return text + "; no higher rate was tried."
}

// confounded reports whether the zone ends at a rate whose miss the rig may explain.
func (w Sweep) confounded() bool {
	p := w.FirstFailing
	return p != nil && p.Unproven() && slices.ContainsFunc(p.Rows, func(r ladder.Row) bool { return r.Confounder() != "" })
}

// Highest is the highest good rate, as in "at least 5k/s", or says why there is none.
func (w Sweep) Highest() string { return w.highest().String() }

var highestGoodRate = table.Figure{Key: "highest_good_per_s", Unit: table.PerSecond, Format: table.Format{Notation: table.ExactRate, Suffix: "/s"}, Better: table.Higher}

func (w Sweep) highest() table.Cell {
	good := w.good()
	switch {
	case w.violated():
		return table.Plain("none (safety violation)")
	case good.Rate == 0 && (w.Undecided() || !w.Limited() || w.MetAboveFailure() != nil):
		return table.Plain(record.NotDecided)
	case good.Rate == 0:
		return table.Plain("none")
	}
	rate := highestGoodRate.Number(float64(good.Rate)).Bounded(results.AtLeast.If(!w.Limited()))
	if good.Invalid() {
		rate.Invalid = true
		return table.Cell{rate}.Then(zone.InvalidMark)
	}
	return table.Cell{rate}
}

func perSecond(rate int64) string { return ladder.FormatRate(rate) + "/s" }

// Table has a row for each rate of one sweep. Of several, it has a row for each and a column for each rate.
func (s Set) Table() table.Styled {
	if len(s.Sweeps) == 1 {
		return zone.Curve(s.Sweeps[0].Points)
	}
	rates, figures, mixed := s.rates(), s.cellFigures(), len(results.Distinct(s.Sweeps, Sweep.class)) > 1
	t := table.Table{Header: append([]string{"product", "highest good rate"}, results.Map(rates, func(rate int64) string { return "at " + perSecond(rate) })...)}
	for _, w := range s.Sweeps {
		name := w.Product
		if mixed {
			name += " (" + w.class() + ")"
		}
		latencies := results.Map(rates, func(rate int64) table.Cell { return w.cell(rate, figures) })
		t.Add([]string{name}, append([]table.Cell{w.highest()}, latencies...)...)
	}
	return table.Styled{Table: t}
}

// cellFigures are those in each cell of a table of several sweeps.
func (s Set) cellFigures() []table.Figure {
	latencies, others := s.figures()
	return append(results.Map(latencies, func(f table.Figure) table.Figure { return f.In(cellFormat) }), others...)
}

// cellLegend names them.
func (s Set) cellLegend() string {
	headings := func(all []table.Figure) []string {
		return results.Map(all, func(f table.Figure) string { return f.Heading })
	}
	latencies, others := s.figures()
	text := "Latencies are " + strings.Join(headings(latencies), " / ") + " in ms"
	if others != nil {
		text += ", followed by " + strings.Join(headings(others), ", then ")
	}
	return text + "."
}

func (w Sweep) cell(rate int64, figures []table.Figure) table.Cell {
	i := slices.IndexFunc(w.Points, func(p zone.Point) bool { return p.Rate == rate })
	if i < 0 {
		return table.Unknown()
	}
	p := w.Points[i]
	cell := table.Join(" / ", results.Map(figures, func(f table.Figure) table.Cell { return table.Cell{p.Measure(f)} })...)
	switch {
	case disturbed(p), p.Invalid() && p.Passes():
		return cell.Then(" INVALID")
	case p.Undecided != "":
		return cell.Then(" undecided")
	case !p.Passes():
		return cell.Then(" fails")
	}
	return cell
}

// Notes say why each sweep's first bad rate fails, and what qualifies its figures. They read the records at that rate.
func (s Set) Notes() (notes render.Notes) {
	if len(s.Sweeps) > 1 {
		notes = append(notes, s.cellLegend()+" "+s.method())
	}
	for _, w := range s.Sweeps {
		if len(s.Sweeps) > 1 {
			notes = append(notes, w.briefly()...)
		} else if !w.violated() && w.FirstFailing != nil {
			notes = append(notes, w.Change().Lines(false)...)
		}
		notes = append(notes, s.caveats(w)...)
	}
	return notes
}

// briefly has a line for the first rate that does not pass, and one for its cause.
func (w Sweep) briefly() []string {
	i := slices.IndexFunc(w.Points, func(p zone.Point) bool { return !p.Passes() && !p.Noise && p.Rate > w.good().Rate })
	switch {
	case w.violated() || i < 0:
		return nil
	case w.FirstFailing == nil:
		return []string{fmt.Sprintf("%s at %s is %s", w.Product, perSecond(w.Points[i].Rate), w.Points[i].Why())}
	}
	failure := w.Product + " fails at " + perSecond(w.FirstFailing.Rate)
	if !w.Limited() { // the cause may be the host's
		return []string{failure + ", but only in INVALID runs: " + w.FirstFailing.Why()}
	}
	return append([]string{failure + ": " + w.FirstFailing.Why()}, w.Change().CauseLines(true)...)
}

func (s Set) caveats(w Sweep) (notes []string) {
	add := func(format string, args ...any) { notes = append(notes, w.Product+": "+fmt.Sprintf(format, args...)) }
	if len(w.Rows) < s.Planned {
		add("only %d of %d runs were made", len(w.Rows), s.Planned)
	}
	// The table and the notes of a single sweep have these already.
	if doubted := results.Where(w.Points, func(p zone.Point) bool { return p.Distrust != nil }); len(doubted) > 0 && len(s.Sweeps) > 1 {
		add("INVALID runs at %s", listing.JoinFunc(doubted, ", ", func(p zone.Point) string {
			return fmt.Sprintf("%s (%s)", perSecond(p.Rate), strings.Join(p.Distrust, ", "))
		}))
	}
	if w.Limits.TailUS > 0 && w.Rows[0].SLO == "" && (len(s.Sweeps) > 1 || w.FirstFailing == nil) {
		add("%s", w.Limits.ToleratedTail())
	}
	return append(notes, w.warnings()...)
}

// warnings are the caveats that a chart must carry with it.
func (w Sweep) warnings() (notes []string) {
	if w.Cold {
		notes = append(notes, w.Product+": cold: a run was measured before the JIT compilers had settled")
	}
	if relaxed := cmp.Or(w.sample(), new(record.Run)).Verdict.Relaxed(); relaxed != nil {
		notes = append(notes, w.Product+": the runs were judged with relaxed limits: "+strings.Join(relaxed, " "))
	}
	return notes
}
