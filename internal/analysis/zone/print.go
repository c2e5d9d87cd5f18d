package zone

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/analysis/swept"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/text/display"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// formatRate writes a rate, - for none.
func formatRate(r *int64) string {
	if r == nil {
		return "-"
	}
	return ladder.FormatRate(*r)
}

// FormatEdge writes the edge of a comfort zone, and marks one that is only a lower bound.
func FormatEdge(r *int64, lowerBound bool) string {
	if lowerBound {
		return ">= " + formatRate(r)
	}
	return formatRate(r)
}

// InvalidMark follows a rate whose medians depend on INVALID runs.
const InvalidMark = " (INVALID)"

// Headline says where the zone ends.
func (z Zone) Headline() string {
	edge := formatRate(z.Edge)
	if z.InvalidEdge() {
		edge += InvalidMark
	}
	switch {
	case z.Undecided():
		return z.Product + ": comfort zone not decided: no rate with enough requests passes"
	case z.Edge == nil && z.FirstFailing != nil && z.FirstFailing.Unproven():
		return fmt.Sprintf("%s: comfort zone not decided: the lowest rate, %s, proves no miss of the SLO", z.Product, ladder.FormatRate(z.FirstFailing.Rate))
	case z.Edge == nil:
		return fmt.Sprintf("%s: no comfort zone: the lowest rate, %s, fails", z.Product, ladder.FormatRate(z.Points[0].Rate))
	case z.LowerBound && !z.Points[len(z.Points)-1].Passes():
		return fmt.Sprintf("%s: comfort zone to %s at least: higher rates are not decided", z.Product, edge)
	case z.LowerBound:
		return fmt.Sprintf("%s: comfort zone to %s at least: the highest rate of the sweep passes", z.Product, edge)
	}
	return fmt.Sprintf("%s: comfort zone to %s", z.Product, edge)
}

// Document has the zone's curve, and below it its landmarks and what it was judged by.
func (z Zone) Document() render.Document {
	notes := render.Notes{"knee: " + z.Knee.describe()}
	add := func(format string, args ...any) { notes = append(notes, fmt.Sprintf(format, args...)) }
	if p := z.Floor; p != nil {
		add("p50 floor: %s", p.floor())
	}
	add("max sustained: %.0f/s, at %s offered", z.MaxSustained.Achieved, ladder.FormatRate(z.MaxSustained.Rate))
	if z.Cold {
		add("cold: the JIT compilers had not settled")
	}
	add("limits: p99/p50 %g, achieved %g, drops %g", z.Limits.Ratio, z.Limits.Achieved, z.Limits.Drops)
	if z.Limits.TailUS > 0 {
		add("  %s", z.Limits.ToleratedTail())
	}
	add("source: %s%s", z.File, settings(z))
	return render.Document{render.Lines{z.Headline()}, Curve(z.Points), notes}
}

// Curve has a row for each point, with the medians of its runs.
func Curve(points []Point) table.Styled {
	if len(points) == 0 {
		return table.Styled{}
	}
	figures := swept.Figures(points[0].Rows...)
	medians := results.Map(figures, func(f table.Figure) string { return "median " + f.Heading })
	t := table.Table{Header: slices.Concat([]string{"offered/s", "runs", "achieved/s"}, medians, []string{"result"})}
	for _, p := range points {
		cells := []table.Cell{{p.achieved()}}
		for _, f := range figures {
			cells = append(cells, table.Cell{p.Measure(f)})
		}
		t.Add([]string{ladder.FormatRate(p.Rate), strconv.Itoa(p.Runs)}, append(cells, table.Plain(p.Result()))...)
	}
	return table.Styled{Table: t, RightAligned: len(t.Header) - 1, Prose: true}
}

// Measure returns one of swept.Figures in the point's runs.
func (p Point) Measure(f table.Figure) table.Value {
	v := swept.Measure(f, p.Rows...)
	v.Invalid = p.Invalid()
	return v
}

func (p Point) achieved() table.Value {
	v := table.Throughput.In(table.Format{Marks: table.Unmarked}).With(results.Pool(p.Rows, func(r ladder.Row) (results.Sample, bool) { return r.Sample(r.Achieved), true }))
	v.Invalid = p.Invalid()
	return v
}

// Result says whether the rate passes, and what qualifies its figures.
func (p Point) Result() string {
	text := "fails: " + p.Why()
	switch {
	case p.Passes() && p.Beyond:
		text = "beyond the edge"
	case p.Passes():
		text = "passes"
	case p.Undecided != "":
		text = record.NotDecided + ": " + p.Undecided
	case p.Unproven() && len(p.Failures) == 1 && !p.Noise:
		text = record.NotDecided + ": " + p.Why()
	case p.Noise:
		text = "ignored, as a single run between two passing rates: " + p.Why()
	}
	if o := p.SLO; o != nil && o.Missed > 0 && o.Runs > 1 {
		text += fmt.Sprintf("%s %d of %d runs missed the SLO", map[bool]string{true: ", although", false: ";"}[p.Passes()], o.Missed, o.Runs)
	}
	if i := slices.IndexFunc(p.Rows, func(r ladder.Row) bool { return r.Confounder() != "" }); i >= 0 {
		text += "; " + p.Rows[i].Confounder().Doubt()
	}
	if len(p.Distrust) > 0 {
		text += fmt.Sprintf("; a run is INVALID (%s)", strings.Join(p.Distrust, ", "))
	}
	if served := swept.Served(p.Rows...); served != "" {
		text += "; served only: " + served
	}
	return text
}

func (p Point) floor() string { return swept.Text(50, p.Rows...) + " at " + ladder.FormatRate(p.Rate) }

// describe names only the symptoms that the sweep has reached.
func (k Knee) describe() string {
	if k.Rate == nil {
		return "not reached in this sweep"
	}
	var symptoms []string
	add := func(symptom string, from *int64) {
		if from != nil {
			symptoms = append(symptoms, symptom+" from "+formatRate(from))
		}
	}
	add("p50 rises", k.P50)
	add("p99 rises", k.Tail)
	add("throughput falls behind", k.Throughput)
	return formatRate(k.Rate) + " (" + strings.Join(symptoms, ", ") + ")"
}

// ToleratedTail explains why rates pass although their tail is far from their median.
func (l Limits) ToleratedTail() string {
	return fmt.Sprintf("p99 is already %s at the lowest rate, more than %g x p50: other rates pass with up to %g x that", display.Latency(l.TailUS), DefaultLimits().Ratio, l.Ratio)
}

// settings that are known, in a fixed order. The groups are too long for a line;
// -format json has them.
func settings(z Zone) string {
	text := ""
	for _, name := range record.Columns {
		if v := z.Settings[name]; v != "" {
			text += ", " + name + " " + v
		}
	}
	return text
}

// Table has a row per zone below a header, for people.
func Table(zones []Zone) render.Table {
	rows := [][]string{{"product", "comfort zone", "p50 / p99 there", "p50 floor", "knee", "max sustained", "first rate that fails, and why"}}
	for _, z := range zones {
		row := []string{z.Product, FormatEdge(z.Edge, z.LowerBound), "-", "-", formatRate(z.Knee.Rate), fmt.Sprintf("%.0f/s", z.MaxSustained.Achieved), "-"}
		if z.InvalidEdge() {
			row[1] += InvalidMark
		}
		if p := z.AtEdge; p != nil {
			row[2] = swept.Text(50, p.Rows...) + " / " + swept.Text(99, p.Rows...)
		} else if z.Undecided() {
			row[1] = record.NotDecided
		}
		if p := z.Floor; p != nil {
			row[3] = p.floor()
		}
		if p := z.FirstFailing; p != nil {
			row[6] = fmt.Sprintf("%s: %s", ladder.FormatRate(p.Rate), p.Why())
		}
		rows = append(rows, row)
	}
	return rows
}

// CSVTable has a row per zone below a header, for programs.
func CSVTable(zones []Zone) render.Table {
	rows := [][]string{{
		"file", "product", "edge", "lower_bound", "p50_us", "p99_us", "floor_us", "floor_rate",
		"knee", "knee_p50", "knee_tail", "knee_throughput", "max_sustained", "first_failing", "why",
	}}
	// What there is none of is empty.
	whole := func(r *int64) string {
		if r == nil {
			return ""
		}
		return strconv.FormatInt(*r, 10)
	}
	real := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
	for _, z := range zones {
		row := []string{z.File, z.Product, whole(z.Edge), strconv.FormatBool(z.LowerBound), "", "", "", "",
			whole(z.Knee.Rate), whole(z.Knee.P50), whole(z.Knee.Tail), whole(z.Knee.Throughput), real(z.MaxSustained.Achieved), "", ""}
		if p := z.AtEdge; p != nil {
			if row[4] = real(p.P50US); p.P99US > 0 {
				row[5] = real(p.P99US)
			}
		} else if z.Undecided() {
			row[14] = z.Points[0].Why()
		}
		if p := z.Floor; p != nil {
			row[6], row[7] = real(p.P50US), whole(&p.Rate)
		}
		if p := z.FirstFailing; p != nil {
			row[13], row[14] = whole(&p.Rate), p.Why()
		}
		rows = append(rows, row)
	}
	return rows
}
