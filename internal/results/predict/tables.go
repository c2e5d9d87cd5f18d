package predict

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/figures"
	"raftrig/internal/text/cell"
)

// Targets of the error on held-out conditions.
const targetP50, targetCeiling = 0.10, 0.20

// WriteFormulas writes the fits as a Markdown table.
func WriteFormulas(w io.Writer, fits []*Fit) error {
	rows := [][]string{{"product", "p50", "p99", "ceiling", "error when left out"}}
	ignored := map[string]int{}
	var fitted []observation
	for _, f := range fits {
		row := []string{cmp.Or(figures.ShortVersion(f.Setup.Version), f.Product), "-", "-", "-", f.LeftOut.String()}
		if f.P50 != nil {
			row[1] = f.P50.Formula.String()
			fitted = append(fitted, observation{Point: f.P50.Range.Min}, observation{Point: f.P50.Range.Max})
		}
		if f.P99 != nil {
			row[2] = strings.TrimSuffix("p50 + "+f.P99.Formula.plus(-1, f.P50.Formula).String(), " + ")
		}
		if c := f.Ceiling; c != nil {
			var parts []string
			if c.Product != nil {
				parts = append(parts, c.Product.rateString())
			}
			if c.Bound != nil {
				parts = append(parts, fmt.Sprintf("about %s (%s)", c.Bound.rateString(), c.BoundBy))
			}
			row[3] = cmp.Or(strings.Join(parts, "; "), "-")
		}
		for reason, n := range f.Ignored {
			ignored[reason] += n
		}
		rows = append(rows, row)
	}
	if fitted == nil {
		return fmt.Errorf("no run has a latency to fit (%s)", reasons(ignored))
	}
	r := rangeOf(fitted)
	text := fmt.Sprintf("The runs have %v. They cover RTT %s, SYNC_LATENCY %s and RATE %s.", fits[0].Workload,
		span(r.Min.RTTMS, r.Max.RTTMS, milliseconds), span(r.Min.SyncMS, r.Max.SyncMS, milliseconds), span(r.Min.Rate, r.Max.Rate, perSecond))
	if len(ignored) > 0 {
		text += " Ignored runs: " + reasons(ignored) + "."
	}
	return writeTable(w, rows, text)
}

func writeTable(w io.Writer, rows [][]string, text string) error {
	if err := cell.WriteTable(w, "md", rows); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "\n%s\n", cell.Markdown(text))
	return err
}

// WriteHeldOut writes the checks against held-out runs, and how many meet the targets.
func WriteHeldOut(w io.Writer, fits []*Fit) error {
	var all []Check
	var unchecked []string
	for _, f := range fits {
		if all = append(all, f.HeldOut...); f.HeldOut == nil {
			unchecked = append(unchecked, f.Product)
		}
	}
	if all == nil {
		_, err := io.WriteString(w, "There are no held-out runs.\n")
		return err
	}
	met := func(figure string, target float64) string {
		checks := results.Where(all, func(c Check) bool { return c.Figure == figure && !c.PredictedAtLeast })
		return fmt.Sprintf("%d of %d", len(results.Where(checks, func(c Check) bool { return math.Abs(c.relative()) <= target })), len(checks))
	}
	text := fmt.Sprintf("%s medians are within the target of %.0f%%", met(figureP50, targetP50), 100*targetP50)
	if slices.ContainsFunc(all, func(c Check) bool { return c.Figure == figureCeiling && !c.PredictedAtLeast }) {
		text += fmt.Sprintf(", and %s ceilings within that of %.0f%%", met(figureCeiling, targetCeiling), 100*targetCeiling)
	}
	text += fmt.Sprintf(". %d of %d lower bounds were reached.",
		len(results.Where(all, Check.reached)), len(results.Where(all, func(c Check) bool { return c.PredictedAtLeast })))
	if unchecked != nil {
		text += " There is no VALID held-out run of " + strings.Join(unchecked, ", ") + "."
	}
	return writeTable(w, heldOutRows(fits), text)
}

// heldOutRows has each product's worst prediction of each figure.
func heldOutRows(fits []*Fit) [][]string {
	rows := [][]string{{"product", "worst median", "predicted", "measured", "error", "worst p99 error", "ceiling"}}
	miss := func(c Check) float64 {
		if c.reached() {
			return 0
		}
		return math.Abs(c.relative())
	}
	for _, f := range fits {
		worst := func(figure string) []string {
			checks := results.Where(f.HeldOut, func(c Check) bool { return c.Figure == figure })
			if len(checks) == 0 {
				return []string{"-", "-", "-", "-"}
			}
			return slices.MaxFunc(checks, func(a, b Check) int { return cmp.Compare(miss(a), miss(b)) }).cells()
		}
		if ceiling := worst(figureCeiling); f.HeldOut != nil {
			rows = append(rows, slices.Concat([]string{f.Product}, worst(figureP50), []string{worst(figureP99)[3], strings.TrimSuffix(ceiling[1]+": "+ceiling[3], ": -")}))
		}
	}
	return rows
}

// WriteEC2 writes the checks against the reference harness's figures.
func WriteEC2(w io.Writer, fits []*Fit) error {
	rows := [][]string{{"product", "figure", "predicted", "measured", "error"}}
	for _, f := range fits {
		for _, c := range f.EC2 {
			rows = append(rows, append([]string{f.Product}, c.cells()...))
		}
	}
	return cell.WriteTable(w, "md", rows)
}

// cells are the figure's name, the predicted and the measured value, and the error.
func (c Check) cells() []string {
	row := []string{c.Figure + " at " + perSecond(c.Rate), latencyText(c.Predicted, saturates), latencyText(c.Measured, saturates), fmt.Sprintf("%+.1f%%", 100*c.relative())}
	if c.Figure == figureCeiling {
		row[0], row[1], row[2] = c.Figure, ceilingText(c.Predicted, c.PredictedAtLeast), ceilingText(c.Measured, c.MeasuredAtLeast)
	} else if (c.Predicted == 0) != (c.Measured == 0) {
		row[3] = "wrong"
	}
	if c.reached() {
		row[3] = "reached"
	}
	return row
}
