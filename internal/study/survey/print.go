package survey

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/text/cell"
	"raftrig/record"
)

// Single runs that differ by less than these factors are called equal. They are the tolerances
// within which results are expected to repeat.
const latencyTie, ceilingTie = 1.05, 1.10

// Report implements study.Strategy.
func (y *Strategy) Report() error {
	var results []Result
	for _, s := range y.subjects {
		results = append(results, resultOf(s))
	}
	if y.Format == "json" {
		return cell.WriteJSON(y.Out, results)
	}
	results = slices.DeleteFunc(results, func(r Result) bool { return cmp.Or(r.Light, r.Moderate, r.Ceiling) == nil })
	if len(results) == 0 {
		return nil
	}
	var b bytes.Buffer
	line := func(text string) {
		if y.Format == "md" {
			text = "- " + cell.Markdown(text)
		}
		fmt.Fprintln(&b, text)
	}
	line(setting(results))
	for _, class := range []struct{ frontend, title string }{{record.Common, "Libraries on the common front end"}, {record.Native, "Products with their own protocols"}} {
		members := slices.DeleteFunc(slices.Clone(results), func(r Result) bool { return r.Frontend != class.frontend })
		if len(members) == 0 {
			continue
		}
		slices.SortStableFunc(members, func(a, b Result) int { return cmp.Compare(sortKey(a.Moderate), sortKey(b.Moderate)) })
		fmt.Fprintf(&b, "\n%s:\n\n", class.title)
		if err := cell.WriteTable(&b, y.Format, y.rows(members)); err != nil {
			return err
		}
		fmt.Fprintln(&b)
		for _, text := range slices.Concat(y.findings(members), windows(members), rejections(members)) {
			line(text)
		}
	}
	fmt.Fprintln(&b)
	line("Latencies are p50 / p99 in ms, and in parentheses p50 over the floor. Each figure is one run.")
	line("Syncs (of all nodes), packets and bytes are per write at the higher rate.")
	_, err := b.WriteTo(y.Out)
	return err
}

func sortKey(m *Measurement) float64 {
	if !m.valid() || m.P50US == 0 {
		return 1e18
	}
	return m.P50US
}

// floors returns the distinct floors of the products. A run whose leader changed has none.
func floors(results []Result) (us []float64) {
	for _, r := range results {
		for _, m := range []*Measurement{r.Light, r.Moderate, r.Ceiling} {
			if m != nil && m.FloorUS > 0 && !slices.Contains(us, m.FloorUS) {
				us = append(us, m.FloorUS)
			}
		}
	}
	return us
}

// setting describes what all products ran under.
func setting(results []Result) string {
	r := results[0]
	if r.Conditions == nil {
		return fmt.Sprintf("No emulated conditions, DURABLE=%s. On loopback, the results show only CPU cost.", cmp.Or(r.Durable, "unknown"))
	}
	text := fmt.Sprintf("Conditions: %v, DURABLE=%s.", r.Conditions, cmp.Or(r.Durable, "unknown"))
	if us := floors(results); len(us) == 1 {
		text += fmt.Sprintf(" Floor: %s.", milliseconds(us[0]))
	}
	return text
}

func (y *Strategy) rows(results []Result) [][]string {
	rows := [][]string{{"product", "at " + rate(float64(max(1, y.Rate/10))) + "/s", "at " + rate(float64(y.Rate)) + "/s", "ceiling", "limited by", "syncs", "packets", "bytes"}}
	for _, r := range results {
		m := cmp.Or(r.Moderate, new(Measurement))
		rows = append(rows, []string{r.Product, latency(r.Light), latency(r.Moderate), ceilingText(r), cmp.Or(r.LimitedBy, "-"),
			digits(m.SyncsPerWrite), digits(m.PacketsPerWrite), digits(m.BytesPerWrite)})
	}
	return rows
}

func latency(m *Measurement) string {
	switch {
	case m == nil:
		return "-"
	case !m.valid():
		return "INVALID"
	}
	text := digits(m.P50US/1e3) + " / " + digits(m.P99US/1e3)
	if m.FloorUS > 0 && m.P50US > 0 {
		text += fmt.Sprintf(" (%.2f)", m.P50US/m.FloorUS)
	}
	return text
}

func ceilingText(r Result) string {
	switch {
	case r.Ceiling == nil:
		return "-"
	case !r.Ceiling.valid():
		return "INVALID"
	case r.LimitedBy != byProduct:
		return "at least " + rate(r.Ceiling.Throughput) + "/s"
	}
	return rate(r.Ceiling.Throughput) + "/s"
}

// findings rank only VALID runs, and call no product slower for a figure that the host has limited.
func (y *Strategy) findings(results []Result) (sentences []string) {
	// Not every product can move its leader to the node that the others were measured with.
	if len(floors(results)) > 1 {
		return []string{"The products are not ranked, because their leaders were at different distances from a quorum."}
	}
	var timed, limited, open []Result
	for _, r := range results {
		// A latency on a saturated host is an upper bound, which can still be the lowest.
		if m := r.Moderate; m.valid() && m.P50US > 0 && (!m.CPULimited || timed == nil) {
			timed = append(timed, r)
		}
		if r.Ceiling.valid() && r.LimitedBy == byProduct {
			limited = append(limited, r)
		} else if r.Ceiling.valid() {
			open = append(open, r)
		}
	}
	if len(timed) > 1 { // they are in the order of their medians
		first, last := timed[0].Moderate.P50US, timed[len(timed)-1]
		best := slices.DeleteFunc(slices.Clone(timed), func(r Result) bool { return r.Moderate.P50US > latencyTie*first })
		at := fmt.Sprintf("At %s req/s, ", rate(float64(y.Rate)))
		if len(best) == len(timed) {
			sentences = append(sentences, fmt.Sprintf("%sthe medians of %s are within 5%%.", at, names(timed)))
		} else {
			sentences = append(sentences, fmt.Sprintf("%sthe median is lowest with %s (%s); %s takes %.2f times as long.",
				at, names(best), milliseconds(first), last.Product, last.Moderate.P50US/first))
		}
	}
	for _, r := range limited {
		text := fmt.Sprintf("%s levels off at %s req/s with CPU to spare", r.Product, rate(r.Ceiling.Throughput))
		if above := slices.DeleteFunc(slices.Concat(limited, open), func(o Result) bool { return o.Ceiling.Throughput <= ceilingTie*r.Ceiling.Throughput }); len(above) > 0 {
			text += ", below " + names(above)
		}
		sentences = append(sentences, text+".")
	}
	if open = slices.DeleteFunc(open, func(r Result) bool { return r.Window != "" }); len(open) > 0 {
		sentences = append(sentences, fmt.Sprintf("This host did not reach the ceiling of %s; a lower bound is no ranking.", names(open)))
	}
	return sentences
}

// windows name the settings that have limited a product.
func windows(results []Result) (sentences []string) {
	for _, r := range results {
		if r.Window != "" {
			sentences = append(sentences, r.Product+": "+r.Window+".")
		}
	}
	return sentences
}

// rejections say why figures are missing from the table, or from the findings.
func rejections(results []Result) (sentences []string) {
	for _, r := range results {
		for i, m := range []*Measurement{r.Light, r.Moderate, r.Ceiling} {
			run := []string{"light load", "moderate load", "ceiling"}[i]
			if m != nil && !m.valid() {
				sentences = append(sentences, fmt.Sprintf("%s, %s: INVALID (%s); see %s", r.Product, run, strings.Join(m.Invalid, ", "), m.Record))
			} else if m != nil && m.CPULimited && m != r.Ceiling {
				sentences = append(sentences, fmt.Sprintf("%s, %s: the host's CPU was saturated, so the latency is an upper bound.", r.Product, run))
			}
		}
	}
	return sentences
}

func names(results []Result) string {
	var all []string
	for _, r := range results {
		all = append(all, r.Product)
	}
	if n := len(all) - 1; n > 0 {
		return strings.Join(all[:n], ", ") + " and " + all[n]
	}
	return all[0]
}

// digits formats three significant digits, or a dash for 0.
func digits(v float64) string {
	switch {
	case v == 0:
		return "-"
	case v >= 100:
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}

func milliseconds(us float64) string { return digits(us/1e3) + " ms" }

func rate(perS float64) string {
	if perS >= 1000 {
		return digits(perS/1e3) + "k"
	}
	return strconv.FormatFloat(perS, 'f', 0, 64)
}
