// Package sizes shows what a node needs for a load: the tables and the chart of choose with RATE.
package sizes

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/sizing"
	"raftrig/internal/render"
	"raftrig/internal/results"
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
	if apply := r.Cluster.Apply(); apply > 0 {
		parts = append(parts, "APPLY="+record.ApplyText(apply))
	}
	if r.Cluster.Durable != "" {
		parts = append(parts, "DURABLE="+r.Cluster.Durable)
	}
	if r.Conditions != nil {
		parts = append(parts, strings.Join(r.Conditions.Options(), " "))
	}
	return strings.Join(parts, ", ") + "."
}

// column shows a resource in a unit.
type column struct {
	sizing.Resource
	name, unit string
	per        float64
}

var columns = []column{
	{sizing.Cores, "cores", "", 1}, {sizing.Memory, "memory", " MiB", 1 << 20}, {sizing.IOPS, "IOPS", "", 1},
	{sizing.Disk, "disk", " MiB/s", 1 << 20}, {sizing.Network, "network", " Mbit/s", 1e6 / 8},
}

func columnOf(r sizing.Resource) column {
	return columns[max(0, slices.IndexFunc(columns, func(c column) bool { return c.Resource == r }))]
}

func (c column) header() string { return c.name + c.unit }

// format has two significant digits, which is all that a short run supports. It drops what is below a thousandth.
func (c column) format(amount float64) string {
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.2g", amount/c.per), 64)
	if rounded >= 1000 {
		return figures.Rate(rounded)
	}
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%.3f", rounded), "0"), ".")
}

func (c column) need(s sizing.State) string {
	n, known := s.Needs[c.Resource]
	switch {
	case !known:
		return "-"
	case n.Low == n.High:
		return c.format(n.Value)
	}
	return fmt.Sprintf("%s (%s-%s)", c.format(n.Value), c.format(n.Low), c.format(n.High))
}

func (c column) parts(a sizing.Answer) string {
	p, known := a.Parts[c.Resource]
	if !known {
		return "-"
	}
	perGroups := "-"
	if p.PerGroup != nil {
		perGroups = c.format(100 * *p.PerGroup)
	}
	return strings.Join([]string{c.format(p.Fixed), perGroups, c.format(1000 * p.PerRequest)}, "/")
}

func percent(share float64) string {
	if share >= 0.1 {
		return fmt.Sprintf("%.0f%%", 100*share)
	}
	return column{per: 0.01}.format(share) + "%"
}

// use is a share of a limit, or a multiple of it if the need is higher.
func use(n sizing.Need) string {
	if n.Use() <= 1 {
		return percent(n.Use())
	}
	return times(n) + " the limit"
}

func times(n sizing.Need) string {
	if n.Use() < 1.1 {
		return fmt.Sprintf("%.2f times", n.Use())
	}
	return fmt.Sprintf("%.1f times", n.Use())
}

// Document has the verdicts, the needs and their parts, in a table each.
func (r Report) Document() render.Document {
	d := render.Document{render.Lines{r.Answer(), r.Setting}, r.verdicts(), r.needs(), r.parts(), r.notes()}
	return slices.DeleteFunc(d, func(b render.Block) bool { t, isTable := b.(render.Table); return isTable && len(t) < 2 })
}

// table has a row for each state of each product for which cells returns any. The row of an outage follows its product's.
func (r Report) table(header []string, cells func(sizing.State) []string) render.Table {
	t := render.Table{header}
	for _, a := range r.Products {
		for _, s := range a.States {
			if row := cells(s); row != nil {
				t = append(t, append([]string{label(a, s)}, row...))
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

func boundName(l sizing.Latency) string {
	return results.SLOPercentile{Of: l.Of, Rank: l.Rank}.String()
}

func (r Report) verdicts() render.Table {
	header := slices.Concat([]string{"product", "SLO"}, results.Map(r.bounds(), func(l sizing.Latency) string { return boundName(l) + " ms (floor)" }))
	return r.table(append(header, "runs out first"), func(s sizing.State) []string {
		row := slices.Concat([]string{string(s.Verdict)}, slices.Repeat([]string{"-"}, len(r.bounds())+1))
		copy(row[1:], results.Map(s.Latency, latencyText))
		if s.First != "" {
			row[len(row)-1] = columnOf(s.First).name + " " + use(s.Needs[s.First])
		}
		return row
	})
}

func latencyText(l sizing.Latency) string {
	text := l.Bound.Sign() + figures.Milliseconds(l.US)
	if l.FloorUS > 0 {
		text += " (" + figures.Milliseconds(l.FloorUS) + ")"
	}
	if text += " " + string(l.Finding); l.Share < 1 {
		text += " at " + percent(l.Share)
	}
	return text
}

// invalidMark follows the basis of needs that come from an INVALID run.
const invalidMark = "!"

func (r Report) needs() render.Table {
	return r.table(slices.Concat([]string{"a node needs", "from"}, results.Map(columns, column.header)), func(s sizing.State) []string {
		if s.Needs == nil {
			return nil
		}
		from := percent(s.Share)
		if s.Invalid != nil {
			from += invalidMark
		}
		return append([]string{from}, results.Map(columns, func(c column) string { return c.need(s) })...)
	})
}

func (r Report) parts() render.Table {
	t := render.Table{append([]string{"parts"}, results.Map(columns, column.header)...)}
	for _, a := range r.Products {
		if len(a.Parts) > 0 {
			t = append(t, append([]string{a.Product}, results.Map(columns, func(c column) string { return c.parts(a) })...))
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
	for _, c := range columns {
		if limit := s.Needs[c.Resource].Limit; limit > 0 {
			known = append(known, fmt.Sprintf("%s %.0f%s", c.name, limit/c.per, c.unit))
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
		return fmt.Sprintf("%s (needs about %s the %s limit)", a.Product, times(s.Needs[s.First]), columnOf(s.First).name)
	}
	return a.Product
}
