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
	v := swept.Achieved(p.Rows...)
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

func (p Point) floor() table.Cell {
	return table.Cell{p.Measure(table.P50), table.Text(" at "), rateOf(floorRate, &p.Rate)}
}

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

// The landmarks of a zone.
var (
	edgeRate     = landmark("edge_per_s")
	floorRate    = landmark("floor_per_s")
	kneeRate     = landmark("knee_per_s")
	maxSustained = table.Figure{Key: "max_sustained_per_s", Unit: table.PerSecond, Format: table.Format{Suffix: "/s"}, Better: table.Higher}
)

func landmark(key string) table.Figure {
	return table.Figure{Key: key, Unit: table.PerSecond, Format: table.Format{Notation: table.ExactRate, Marks: table.SpacedRelations}, Better: table.Higher}
}

// rateOf is unknown for nil.
func rateOf(f table.Figure, rate *int64) table.Value {
	if rate == nil {
		return table.Value{Figure: f}
	}
	return f.Number(float64(*rate))
}

func (z Zone) edge() table.Value {
	v := rateOf(edgeRate, z.Edge).Bounded(results.AtLeast.If(z.LowerBound))
	v.Invalid = z.InvalidEdge()
	return v
}

// Table has a row per zone, for people.
func Table(zones []Zone) table.Table {
	t := table.Table{Header: []string{"product", "comfort zone", "p50 / p99 there", "p50 floor", "knee", "max sustained", "first rate that fails, and why"}}
	for _, z := range zones {
		edge, latency, floor, failing := table.Cell{z.edge()}, table.Unknown(), table.Unknown(), table.Unknown()
		if z.InvalidEdge() {
			edge = edge.Then(InvalidMark)
		}
		if p := z.AtEdge; p != nil {
			latency = table.Cell{p.Measure(table.P50), table.Text(" / "), p.Measure(table.P99)}
		} else if z.Undecided() {
			edge = table.Plain(record.NotDecided)
		}
		if z.Floor != nil {
			floor = z.Floor.floor()
		}
		if p := z.FirstFailing; p != nil {
			failing = table.Cell{rateOf(table.FailedRate, &p.Rate)}.Then(": " + p.Why())
		}
		t.Add([]string{z.Product}, edge, latency, floor, table.Cell{rateOf(kneeRate, z.Knee.Rate)}, table.Cell{maxSustained.Number(z.MaxSustained.Achieved)}, failing)
	}
	return t
}

// csvCell has all digits of a value, without a unit or a mark. It is empty if the value is unknown.
func csvCell(v table.Value) table.Cell {
	if !v.Known() {
		return nil
	}
	return table.Cell{v.In(table.Format{Notation: table.AllDigits, Marks: table.Unmarked})}
}

// CSVTable has a row per zone, for programs.
func CSVTable(zones []Zone) table.Table {
	t := table.Table{Header: []string{
		"file", "product", "edge", "lower_bound", "p50_us", "p99_us", "floor_us", "floor_rate",
		"knee", "knee_p50", "knee_tail", "knee_throughput", "max_sustained", "first_failing", "why",
	}}
	for _, z := range zones {
		var p50, p99, floor, floorAt, failing, why table.Cell
		if p := z.AtEdge; p != nil {
			p50, p99 = csvCell(table.P50.Number(p.P50US)), csvCell(table.P99.Positive(p.P99US))
		} else if z.Undecided() {
			why = table.Plain(z.Points[0].Why())
		}
		if p := z.Floor; p != nil {
			floor, floorAt = csvCell(table.P50.Number(p.P50US)), csvCell(rateOf(floorRate, &p.Rate))
		}
		if p := z.FirstFailing; p != nil {
			failing, why = csvCell(rateOf(table.FailedRate, &p.Rate)), table.Plain(p.Why())
		}
		knee := func(rate *int64) table.Cell { return csvCell(rateOf(kneeRate, rate)) }
		t.Add([]string{z.File, z.Product}, csvCell(z.edge()), table.Plain(strconv.FormatBool(z.LowerBound)), p50, p99, floor, floorAt,
			knee(z.Knee.Rate), knee(z.Knee.P50), knee(z.Knee.Tail), knee(z.Knee.Throughput), csvCell(maxSustained.Number(z.MaxSustained.Achieved)), failing, why)
	}
	return t
}
