package size

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/sizing"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// Report is the answer for all products.
type Report struct {
	sizing.Load
	SLO      string          `json:"slo"`
	Setting  string          `json:"setting"`
	Products []sizing.Answer `json:"products"`
}

// Setting describes a load, with what a run of it or of a share has recorded.
func Setting(l sizing.Load, r *record.Run) string {
	groups := plural.Count(l.Groups, "group")
	if l.Active < l.Groups {
		groups = fmt.Sprintf("%d of %s", l.Active, groups)
	}
	parts := []string{fmt.Sprintf("%s req/s to %s", figures.Rate(float64(l.Rate)), groups)}
	if r.Knobs.Arrival != "" {
		parts = append(parts, "ARRIVAL="+r.Knobs.Arrival)
	}
	if r.Knobs.Burst > 1 {
		parts = append(parts, fmt.Sprintf("BURST=%d", r.Knobs.Burst))
	}
	parts = append(parts, fmt.Sprintf("%.0f%% reads", 100*r.Knobs.Reads), fmt.Sprintf("values of %d B", r.Knobs.MeanSize()), plural.Count(len(r.Cluster.Nodes), "node"))
	parts = append(parts, r.Variations()...)
	if r.Cluster.Durable != "" {
		parts = append(parts, "DURABLE="+r.Cluster.Durable)
	}
	if r.Conditions != nil {
		parts = append(parts, strings.Join(r.Conditions.Options(), " "))
	}
	return strings.Join(parts, ", ") + "."
}

// Document has the verdicts, the needs and their parts, in a table each.
func (r Report) Document() render.Document {
	return render.Document{render.Lines{r.Answer(), r.Setting}, r.verdicts(), r.needs(), r.parts(), r.notes()}
}

// byState has a row for each state of each product for which cells returns any. The row of an outage follows its product's.
func (r Report) byState(t table.Table, cells func(sizing.State) []table.Cell) table.Table {
	for _, a := range r.Products {
		for _, s := range a.States {
			if row := cells(s); row != nil {
				t.Add([]string{label(a, s)}, row...)
			}
		}
	}
	return t
}

func label(a sizing.Answer, s sizing.State) string {
	if s.Down == "" {
		return a.Product
	}
	return "- " + s.Down + " down"
}

// bounds returns a Latency for each bound of the SLO, or none if no load has run.
func (r Report) bounds() []sizing.Latency {
	for _, a := range r.Products {
		if len(a.Curve) > 0 {
			return a.Curve[0].Latency
		}
	}
	return nil
}

func percentileOf(l sizing.Latency) table.Figure {
	return table.SLOPercentile(results.SLOPercentile{Of: l.Of, Rank: l.Rank})
}

// further lists the further figures that a healthy cluster has at any load.
func (r Report) further() (all []table.Figure) {
	for _, a := range r.Products {
		for _, p := range a.Curve {
			all = table.Union(all, p.Further.Figures())
		}
	}
	return all
}

// furtherCell is as in "1.5 ms at 50%".
func furtherCell(s sizing.State, f table.Figure) table.Cell {
	v := s.Further.Of(f)
	cell := table.Cell{v}
	if v.Invalid {
		cell = cell.Then(" " + string(sizing.Invalid))
	}
	if v.Known() && s.Latency[0].Share < 1 {
		return append(cell, table.Text(" at "), percent(loadShare, s.Latency[0].Share))
	}
	return cell
}

func (r Report) verdicts() table.Table {
	latencies := results.Map(r.bounds(), func(l sizing.Latency) string { return percentileOf(l).Heading + " ms (floor)" })
	further := r.further()
	header := append(table.New(append([]string{"product", "SLO"}, latencies...), further...).Header, "runs out first")
	return r.byState(table.Table{Header: header}, func(s sizing.State) []table.Cell {
		row := slices.Concat([]table.Cell{table.Plain(string(s.Verdict))}, slices.Repeat([]table.Cell{table.Unknown()}, len(latencies)+len(further)+1))
		copy(row[1:], results.Map(s.Latency, latencyCell))
		copy(row[1+len(latencies):], results.Map(further, func(f table.Figure) table.Cell { return furtherCell(s, f) }))
		if s.First != "" {
			row[len(row)-1] = append(table.Plain(resourceOf(s.First).name+" "), use(s.Needs[s.First])...)
		}
		return row
	})
}

// latencyCell is as in "2.5 (1.2) met at 50%": the latency, its floor, what it shows, and the share of the load.
func latencyCell(l sizing.Latency) table.Cell {
	cell := table.Cell{latencyOf(l)}
	if l.FloorUS > 0 {
		cell = append(cell, table.Text(" ("), floor.Number(l.FloorUS), table.Text(")"))
	}
	cell = cell.Then(" " + string(l.Finding))
	if l.Share < 1 {
		return append(cell, table.Text(" at "), percent(loadShare, l.Share))
	}
	return cell
}

// invalidMark follows the basis of needs that come from an INVALID run.
const invalidMark = "!"

func (r Report) needs() table.Table {
	return r.byState(table.New([]string{"a node needs"}, append([]table.Figure{loadShare}, resourceFigures()...)...), func(s sizing.State) []table.Cell {
		if s.Needs == nil {
			return nil
		}
		from := table.Cell{percent(loadShare, s.Share)}
		if s.Invalid != nil {
			from = from.Then(invalidMark)
		}
		return append([]table.Cell{from}, results.Map(resources, func(res resource) table.Cell { return withRange(res.need(s)) })...)
	})
}

func (r Report) parts() table.Table {
	t := table.New([]string{"parts"}, resourceFigures()...)
	for _, a := range r.Products {
		if len(a.Parts) > 0 {
			t.Add([]string{a.Product}, results.Map(resources, func(res resource) table.Cell { return res.parts(a) })...)
		}
	}
	return t
}

// doubts explain the findings that are no evidence.
var doubts = []struct {
	sizing.Finding
	text string
}{
	{sizing.HostBusy, "late, but the shared host may be the cause"}, {sizing.Mixed, "one run met the bound and another missed it"},
	{sizing.TooFew, "too few requests for this percentile"}, {sizing.Invalid, "the run was INVALID"},
	{sizing.Bursting, "met, but a node exceeded its instance type's baseline bandwidth: use a type with more"},
}

func (r Report) notes() (notes render.Notes) {
	var sized []sizing.State
	var latencies []sizing.Latency
	var invalid []string
	for _, a := range r.Products {
		for _, s := range a.States {
			if latencies, invalid = append(latencies, s.Latency...), append(invalid, s.Invalid...); s.Needs != nil {
				sized = append(sized, s)
			} else if s.Reason != "" {
				notes = append(notes, fmt.Sprintf("%s is not sized: %s.", strings.Join(strings.Fields(a.Product+" "+with(s)), " "), s.Reason))
			}
		}
	}
	if sized != nil {
		notes = append(notes, "Parts are fixed/per 100 groups/per 1k req/s. Memory is a minimum, because logs grow until compacted.", limitsNote(sized[0]))
	}
	if slices.ContainsFunc(sized, func(s sizing.State) bool { return s.Basis == sizing.Estimated }) {
		notes = append(notes, "Needs from under 100% of the load are estimates, with their range. A share can miss an SLO, but not meet it.")
	}
	for _, doubt := range doubts {
		if slices.ContainsFunc(latencies, func(l sizing.Latency) bool { return l.Finding == doubt.Finding }) {
			notes = append(notes, fmt.Sprintf("%s: %s.", doubt.Finding, doubt.text))
		}
	}
	if invalid != nil {
		notes = append(notes, fmt.Sprintf("%s marks needs from an INVALID run (%s).", invalidMark, strings.Join(slices.Compact(slices.Sorted(slices.Values(invalid))), ", ")))
	}
	return notes
}

func with(s sizing.State) string {
	if s.Down == "" {
		return ""
	}
	return "with " + s.Down + " down"
}

func limitsNote(s sizing.State) string {
	var known, unknown []string
	for _, c := range resources {
		if limit := s.Needs[c.Resource].Limit; limit > 0 {
			known = append(known, fmt.Sprintf("%s %.0f%s", c.name, limit/c.Format.Per, c.unit))
		} else {
			unknown = append(unknown, c.name)
		}
	}
	note := "Limits per node: " + cmp.Or(strings.Join(known, ", "), "none")
	if unknown != nil {
		note += "; unknown for " + listing.And(unknown)
	}
	return note + "."
}

// Answer is one sentence on the SLO.
func (r Report) Answer() string {
	var clauses []string
	for _, x := range []struct {
		sizing.Verdict
		words string
	}{{sizing.Met, "met by"}, {sizing.Undecided, "undecided for"}, {sizing.Missed, "missed by"}} {
		if own := results.Where(r.Products, func(a sizing.Answer) bool { return a.Verdict == x.Verdict }); len(own) > 0 {
			clauses = append(clauses, x.words+" "+listing.And(results.Map(own, qualified)))
		}
	}
	return fmt.Sprintf("At %s req/s, %s is %s.", figures.Rate(float64(r.Rate)), r.SLO, cmp.Or(strings.Join(clauses, "; "), "undecided"))
}

// qualified names a product, with the outage if only that decides its verdict, or else a limit that it exceeds.
func qualified(a sizing.Answer) string {
	switch s := healthy(a); {
	case len(a.States) > 1 && s.Verdict != a.Verdict:
		return fmt.Sprintf("%s (%s)", a.Product, with(a.States[1]))
	case s.Basis == sizing.Estimated && s.Needs[s.First].Use() > 1:
		return fmt.Sprintf("%s (needs about %s the %s limit)", a.Product, multiple(s.Needs[s.First]), resourceOf(s.First).name)
	}
	return a.Product
}
