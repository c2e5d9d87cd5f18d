package tuning

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"raftrig/internal/analysis/effect"
	"raftrig/internal/render"
	"raftrig/internal/results/table"
	"raftrig/internal/text/plural"
)

// Headline is the answer in one sentence.
func (r *Result) Headline() string {
	switch {
	case r.Outcome == Overloaded:
		return "no candidate reliably served the load without losing or queueing requests"
	case r.Outcome == Uncompared:
		return "nothing was compared, because no candidate but the starting point was measured"
	case r.Outcome == Rejected:
		return "the fastest settings did not pass a leader crash, and are not recommended"
	case r.Gain != nil:
		text := fmt.Sprintf("%s %s with %s (95%% confidence interval %s)", r.Goal, change(r.Gain.Percent), plural.Count(len(r.Changes), "change"), r.Gain.interval())
		if r.Relieves {
			text = "no longer overloaded, and " + text
		}
		if r.Unproven != "" {
			reason, _, _ := strings.Cut(r.Unproven, ": ") // the remedy follows
			text = "not proven: " + text + ", but " + reason
		}
		return text
	case r.Detectable == 0:
		return "no better setting was found"
	}
	return fmt.Sprintf("no better setting was found (minimum detectable effect: %s %s)", r.Goal, change(r.Detectable))
}

// change is from the starting point, in percent. It has a decimal where it is small, or would round to -100%.
func change(percent float64) table.Value {
	f := table.Figure{Key: "percent", Unit: table.Percent, Format: table.Format{Notation: table.Change, Suffix: "%"}}
	if math.Abs(percent) < 10 || -100 < percent && percent <= -99 {
		f.Format.Decimals = 1
	}
	return f.Number(percent)
}

func (f Figure) interval() table.Cell {
	if f.Interval == nil {
		return table.Unknown()
	}
	return table.Cell{change(f.Interval[0]), table.Text(" to "), change(f.Interval[1])}
}

// figureNamed declares one whose name ends in its unit, as "p99, ms" does.
func figureNamed(name string) table.Figure {
	_, unit, _ := strings.CutLast(name, ", ")
	return table.Figure{Key: table.KeyOf(name), Heading: name, Unit: table.Unit(unit), Format: effect.NumberFormat.Marked(table.Relations)}
}

// maxSkipped keeps the answer within a screen.
const maxSkipped = 3

// Document implements render.Result.
func (r *Result) Document() render.Document {
	d := render.Document{render.Lines{r.Product + ": " + r.Headline()}}
	d = append(append(d, r.tables()...), append(r.remarks(), r.Quick.Lines()...))
	if r.Command != "" {
		d = append(d, render.Code{r.Command})
	}
	return d
}

func (r *Result) tables() render.Document {
	if r.Gain == nil {
		return nil
	}
	changes := render.Table{{"change", "was", "in the library"}}
	for _, c := range r.Changes {
		changes = append(changes, []string{c.Setting, cmp.Or(c.From, "-"), cmp.Or(c.Library, "-")})
	}
	figures := table.Table{Header: []string{"figure", "start", "winner", "change", "interval"}}
	for _, f := range append([]Figure{*r.Gain}, r.Costs...) {
		declared := figureNamed(f.Name)
		start, winner := declared.Number(f.Start).Bounded(f.StartBound), declared.Number(f.Winner).Bounded(f.WinnerBound)
		figures.Add([]string{f.Name}, table.Cell{start}, table.Cell{winner}, table.Cell{change(f.Percent)}, f.interval())
	}
	return render.Document{changes, figures}
}

// String leaves out the reason, which may name a host.
func (c *Crash) String() string {
	line := fmt.Sprintf("leader crash: safety check %s, recovery %s", cmp.Or(c.SafetySummary, c.Safety), c.Recovery)
	if c.OutageS > 0 {
		line += fmt.Sprintf(", unavailable for %.1f s", c.OutageS)
	}
	return line
}

func (r *Result) remarks() (lines render.Lines) {
	if c := r.Crash; c != nil {
		lines = append(lines, strings.TrimSuffix(c.String()+": "+c.Reason, ": "))
	}
	skipped := 0
	for _, c := range r.Race {
		if c.Failure == "" {
			continue
		}
		if skipped++; skipped <= maxSkipped {
			lines = append(lines, fmt.Sprintf("skipped %s: %s", strings.Join(c.Changes, " "), c.Failure))
		}
	}
	if skipped > maxSkipped {
		lines = append(lines, fmt.Sprintf("skipped %d more, which FORMAT=json lists", skipped-maxSkipped))
	}
	for _, note := range r.Notes {
		lines = append(lines, "note: "+note)
	}
	return append(lines, r.Method()+SeePage)
}

// SeePage ends the last remark, except on that page.
const SeePage = "; the report page has a chart"

// Method says what the result rests on.
func (r *Result) Method() string {
	text := fmt.Sprintf("%s of %s", plural.Count(r.Runs, "run"), plural.Count(len(r.Race), "candidate"))
	if r.Pairs > 0 {
		text += fmt.Sprintf(", then %s for the best", plural.Count(r.Pairs, "fresh pair"))
	}
	return fmt.Sprintf("%s, in %v", text, time.Duration(r.TookS)*time.Second)
}
