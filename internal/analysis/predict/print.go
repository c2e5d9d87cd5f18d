package predict

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/text/listing"
)

// Question is what raftrig predict was asked.
type Question struct {
	// Point has no Rate for one closed-loop client, whose writes never wait for each other.
	Point
	// Zones are those of the nodes, if the round trip is between zones. None holds a majority.
	Zones    []string
	ClientAt int
	// OnFleet means that the point is the fleet's own, and Emulate that it differs from a real fleet's.
	OnFleet, Emulate bool
	// Notes say where the point came from, and what is missing.
	Notes []string
	// Products selects and names the products; nil is all that have a fit.
	Products []Product
	// Source says in a few words what was fitted.
	Source string
}

// Product has the name that its records carry, and the name or folder by which PRODUCTS selects it.
type Product struct{ Name, Given string }

// Answer returns the predictions. It fails if no selected product has a fit.
func Answer(fits []*Fit, q Question) (render.Result, error) {
	if q.Products == nil {
		for _, f := range fits {
			q.Products = append(q.Products, Product{f.Product, f.Product})
		}
	}
	var all []Prediction
	var missing, cold []string
	alike := map[string][]string{} // products by their command without them
	for _, p := range q.Products {
		f := &Fit{Product: p.Name}
		if i := slices.IndexFunc(fits, func(f *Fit) bool { return f.Product == p.Name }); i >= 0 {
			f = fits[i]
		}
		e := q.predict(f)
		e.Command = f.command(q, p.Given)
		all = append(all, e)
		alike[f.command(q)] = append(alike[f.command(q)], p.Given)
		if f.Used == 0 {
			missing = append(missing, fmt.Sprintf("%s (%s)", p.Name, cmp.Or(f.Declined, reasons(f.Ignored), "no runs")))
		} else if f.Cold {
			cold = append(cold, p.Name)
		}
	}
	if len(missing) == len(all) {
		return nil, errors.New(strings.TrimSuffix("no fit in "+q.Source+" for "+strings.Join(missing, ", "), " for ") +
			": run raftrig compare under several emulated conditions, and then predict RECORDS=results")
	}
	commands := results.Distinct(all, func(e Prediction) string {
		if q.Rate == 0 {
			return e.Command
		}
		return e.Fit.command(q, alike[e.Fit.command(q)]...)
	})
	if missing != nil {
		q.Notes = append(q.Notes, "There is no fit for "+strings.Join(missing, ", ")+".")
	}
	if cold != nil {
		q.Notes = append(q.Notes, "The runs of "+strings.Join(cold, ", ")+" are cold: they do not show that JIT compilation had settled, so a warm JVM may be much faster.")
	}
	if slices.ContainsFunc(all, func(e Prediction) bool {
		return q.Zones != nil && e.Fit.Used > 0 && e.Fit.Workload.Nodes != len(q.Zones)
	}) {
		q.Notes = append(q.Notes, fmt.Sprintf("The fitted runs have another number of nodes than %d: the floor is the same, but a leader's work grows with its followers.", len(q.Zones)))
	}
	if q.Rate == 0 {
		q.Notes = append(q.Notes, "One client's writes never wait for each other, so these are the formulas at a rate of 0.")
	}
	value := answer{q.Point, q.Source, all, q.floorMS(), q.Zones, q.ClientAt, q.Notes}
	all = results.Where(all, func(e Prediction) bool { return e.Fit.Used > 0 })
	slices.SortStableFunc(all, func(a, b Prediction) int {
		return cmp.Or(cmp.Compare(a.Fit.Setup.Frontend, b.Fit.Setup.Frontend), cmp.Compare(cmp.Or(a.P50MS, 1e18), cmp.Or(b.P50MS, 1e18)))
	})
	return render.With(value, render.Document{
		render.Heading(fmt.Sprintf("Predicted for %s %s", q.options(), q.load())), q.table(all),
		render.Notes(append(notes(all, q.Source), q.Notes...)),
		render.Heading("To measure it"), render.Code(commands),
	}), nil
}

// answer is the JSON form of the predictions.
type answer struct {
	Point
	Source      string       `json:"source"`
	Predictions []Prediction `json:"predictions"`
	FloorMS     float64      `json:"floor_ms"`
	Zones       []string     `json:"zones,omitempty"`
	ClientAt    int          `json:"client_at,omitempty"`
	Notes       []string     `json:"notes,omitempty"`
}

// The figures of a prediction.
var (
	inMillis    = table.Format{Notation: table.Significant, Suffix: " ms"}
	inPerSecond = table.Format{Notation: table.SignificantRate, Suffix: "/s"}

	predictedP50 = table.Figure{Key: "p50_ms", Unit: table.Millis, Format: inMillis, Better: table.Lower}
	predictedP99 = table.Figure{Key: "p99_ms", Unit: table.Millis, Format: inMillis, Better: table.Lower}
	latencyFloor = table.Figure{Key: "floor_ms", Unit: table.Millis, Format: inMillis}
	errorShare   = table.Figure{Key: "error", Unit: table.Ratio, Format: table.Format{Times: 100, Suffix: "%"}, Better: table.Lower}
)

// estimate is unknown for 0.
func estimate(f table.Figure, x float64) table.Value {
	v := f.Positive(x)
	v.Estimate = true
	return v
}

func (e Prediction) ceiling() table.Value {
	return estimate(table.Ceiling.In(inPerSecond), e.Ceiling).Bounded(results.AtLeast.If(e.AtLeast))
}

func (q Question) table(all []Prediction) table.Table {
	loadHeading := "at this rate"
	if q.Rate == 0 {
		loadHeading = "one client"
	}
	t := table.Table{Header: []string{"product", "front end", "p50", "p99", "ceiling", "limited by", loadHeading, "error"}}
	for _, e := range all {
		p50, load := table.Cell{estimate(predictedP50, e.P50MS)}, table.Plain(e.Load)
		if slices.Contains(e.Withheld, figureP50) {
			p50 = table.Cell{table.Text("floor "), latencyFloor.Number(q.floorMS())}
		}
		if q.Rate == 0 {
			load = table.Cell{estimate(table.Throughput.In(inPerSecond), e.Throughput)}
		}
		if e.Cold {
			e.Product += " (cold)"
		}
		t.Add([]string{e.Product, e.Fit.Setup.Frontend},
			p50, table.Cell{estimate(predictedP99, e.P99MS)}, table.Cell{e.ceiling()}, table.Plain(cmp.Or(e.LimitedBy, "-")), load, e.Errors.cell())
	}
	return t
}

// notes say how far the predictions can be trusted.
func notes(all []Prediction, source string) (sentences []string) {
	outside, ignored, used := map[string][]string{}, map[string]int{}, 0
	var versions, builds []string
	for _, e := range all {
		if v := e.Fit.Setup.Version; v != "" {
			versions = append(versions, v)
		}
		byRange := map[string][]string{}
		for _, figure := range []string{figureP50, figureP99, figureCeiling} {
			for _, r := range e.Outside[figure] {
				byRange[r] = append(byRange[r], figure)
			}
		}
		for r, names := range byRange {
			text := strings.Join(names, ", ") + ": " + r
			outside[text] = append(outside[text], e.Product)
		}
		for reason, n := range e.Fit.Ignored {
			ignored[reason] += n
		}
		used, builds = used+e.Fit.Used, append(builds, e.Fit.Builds...)
	}
	some := func(products []string) string {
		if len(products) == len(all) {
			return ""
		}
		return " for " + strings.Join(products, ", ")
	}
	for _, r := range slices.Sorted(maps.Keys(outside)) {
		sentences = append(sentences, fmt.Sprintf("Outside the fitted range of %s%s.", r, some(outside[r])))
	}
	if slices.ContainsFunc(all, func(e Prediction) bool { return e.Withheld != nil }) {
		sentences = append(sentences, "A figure is withheld outside the fitted range, near a ceiling, and if its error exceeds 50%. The floor is the round trips plus one sync.")
	}
	sentences = append(sentences, "The error of p50 / p99 / ceiling is the largest at the nearest measured points, each predicted without its own runs. A lower bound has none.",
		fmt.Sprintf("Fitted to %d runs in %s: %v.", used, source, all[0].Fit.Workload))
	if versions != nil {
		sentences = append(sentences, "Servers: "+strings.Join(versions, "; ")+".")
	}
	if builds != nil {
		sentences = append(sentences, "The runs were measured"+figures.ByBuilds(builds...)+".")
	}
	if len(ignored) > 0 {
		sentences = append(sentences, "Ignored runs: "+reasons(ignored)+".")
	}
	return sentences
}

// cell has those of p50, p99 and the ceiling.
func (e Errors) cell() table.Cell {
	return table.Join(" / ", results.Map([]*float64{e.P50, e.P99, e.Ceiling}, func(share *float64) table.Cell {
		if share == nil {
			return table.Unknown()
		}
		return table.Cell{errorShare.Number(*share)}
	})...)
}

func reasons(counts map[string]int) string {
	counted := func(reason string) string { return fmt.Sprintf("%s: %d", reason, counts[reason]) }
	return listing.JoinFunc(slices.Sorted(maps.Keys(counts)), "; ", counted)
}

func latencyText(ms float64, none string) string {
	if ms == 0 {
		return none
	}
	return milliseconds(ms)
}

func digits(v float64) string { return table.Format{Notation: table.Significant}.Number(v) }

func milliseconds(ms float64) string { return inMillis.Number(ms) }

func perSecond(rate float64) string { return inPerSecond.Number(rate) }

func span(least, most float64, format func(float64) string) string {
	if least == most {
		return "only " + format(least)
	}
	return format(least) + " to " + format(most)
}
