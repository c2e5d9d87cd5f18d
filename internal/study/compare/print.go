package compare

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis"
	"raftrig/internal/analysis/figures"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/record"
)

// Result has a Result per product in JSON.
func (y *Strategy) Result() render.Result {
	products := results.Map(y.subjects, resultOf)
	return render.With(products, y.document(results.Where(products, func(r Result) bool { return cmp.Or(r.Light, r.Moderate, r.Ceiling) != nil })))
}

// document has a table per class of product, and below them what qualifies their figures.
func (y *Strategy) document(products []Result) (d render.Document) {
	if len(products) == 0 {
		return nil
	}
	var notes, explanations render.Notes
	for _, class := range []struct {
		frontend string
		title    render.Heading
	}{{record.Common, "Libraries on the common front end"}, {record.Native, "Products with their own protocols"}} {
		members := results.Where(products, func(r Result) bool { return r.Frontend == class.frontend })
		if len(members) == 0 {
			continue
		}
		members = byMedian(members, apart(members)[0])
		d = append(d, class.title, y.table(members))
		notes = append(notes, y.findings(members)...)
		for _, r := range members {
			notes = append(notes, r.caveats()...)
		}
		explanations = append(explanations, causes(members)...)
	}
	return append(d, y.legend(products), notes, explanations)
}

// legend says what the figures mean, and what they were measured under.
func (y *Strategy) legend(products []Result) render.Notes {
	legend := render.Notes{setting(products)}
	floor, unit := "the floor", "write"
	if products[0].Reads > 0 {
		floor, unit = "the floor of those requests", "request"
		legend = append(legend, readsNote(products))
	}
	runs := "Each figure is one run."
	if y.Repeats > 1 {
		runs = fmt.Sprintf("They are those of the median of %d runs on one cluster, without INVALID or cold ones.", y.Repeats)
	}
	legend = append(legend, "Latencies are p50 / p99 in ms, and in parentheses p50 over "+floor+". "+runs,
		"Syncs (of all nodes), packets and bytes are per "+unit+" at the higher rate.")
	for _, f := range further(products) {
		legend = append(legend, "The column "+f.Heading+" has the lower / the higher rate.")
	}
	if products[0].hasDisk() {
		legend = append(legend, "Disk B/B is the bytes that a node wrote to its disk per byte of value, at the highest load.")
	}
	return legend
}

func (r Result) hasDisk() bool { return r.Conditions != nil && r.Conditions.Disk != nil }

// apart returns the requests that have results of their own. A product without a run does not know its load.
func apart(products []Result) []results.Requests {
	return results.Apart(slices.Max(results.Map(products, func(r Result) float64 { return r.Reads })))
}

// byMedian returns the products in the order of their p50 at the moderate load.
func byMedian(products []Result, q results.Requests) []Result {
	key := func(r Result) float64 { return cmp.Or(r.Moderate.p50Of(q).Median(), math.Inf(1)) }
	return slices.SortedStableFunc(slices.Values(products), func(a, b Result) int { return cmp.Compare(key(a), key(b)) })
}

// timings returns those of all runs in the table.
func timings(products []Result, q results.Requests) (all []results.Timing) {
	for _, r := range products {
		for _, m := range []*Measurement{r.Light, r.Moderate, r.Ceiling} {
			if m != nil {
				all = append(all, m.timing(q))
			}
		}
	}
	return all
}

// readsNote describes the reads, and has the floors.
func readsNote(products []Result) string {
	levels := results.Distinct(products, func(r Result) string { return r.Consistency })
	sentences := []string{fmt.Sprintf("%.3g%% of the requests are %s reads.", 100*products[0].Reads, strings.Join(levels, " or "))}
	for _, q := range apart(products) {
		sentences = append(sentences, q.FloorNote(timings(products, q), milliseconds))
	}
	return strings.Join(results.Where(sentences, func(s string) bool { return s != "" }), " ")
}

// setting describes what all products ran under.
func setting(products []Result) string {
	r, floors := products[0], []float64(nil)
	servers := strings.Join(append([]string{"DURABLE=" + cmp.Or(r.Durable, "unknown")}, r.variations...), ", ")
	text := fmt.Sprintf("Conditions: %v, %s.", r.Conditions, servers)
	if r.Conditions == nil && r.Topology == "local" {
		return fmt.Sprintf("No emulated conditions, %s. On loopback, the results show only CPU cost.", servers)
	} else if r.Conditions == nil {
		text = fmt.Sprintf("Topology: %s, %s.", cmp.Or(r.Topology, "unknown"), servers)
	}
	for _, t := range timings(products, results.All) {
		if t.FloorUS > 0 { // a run whose leader changed has none
			floors = append(floors, t.FloorUS)
		}
	}
	switch {
	case floors == nil && r.Conditions == nil:
		return text + " The floor is unknown: run raftrig node-rtt first."
	case floors == nil, r.Reads > 0: // readsNote has both floors
		return text
	case figures.Milliseconds(slices.Min(floors)) == figures.Milliseconds(slices.Max(floors)):
		return text + fmt.Sprintf(" Floor: %s.", milliseconds(floors[0]))
	}
	return text + fmt.Sprintf(" Floors: %s to %s.", figures.Milliseconds(slices.Min(floors)), milliseconds(slices.Max(floors)))
}

// medianName names the p50 of some requests in a sentence.
func medianName(q results.Requests) string {
	return map[results.Requests]string{results.All: "median", results.Writes: "write median", results.Reads: "read median"}[q]
}

// ranking is the sentence on the exact medians of some requests, or "" if they cannot be ranked.
func (y *Strategy) ranking(products []Result, q results.Requests) string {
	products = byMedian(products, q)
	if q == results.Reads && len(results.Distinct(products, func(r Result) string { return r.Consistency })) > 1 {
		each := results.Map(products, func(r Result) string { return r.Product + " " + r.Consistency })
		return "The reads are not ranked, because their levels differ: " + strings.Join(each, ", ") + "."
	}
	p50s := map[string]*results.Score{}
	results.Scoring{Tie: results.LatencyTie}.Rank(results.Map(products, func(r Result) *results.Score {
		p50s[r.Product] = &results.Score{Value: r.Moderate.p50Of(q)}
		return p50s[r.Product]
	}))
	timed := results.Where(products, func(r Result) bool { return p50s[r.Product].Place > 0 })
	if len(timed) == 0 {
		return ""
	}
	best, last := results.Where(timed, func(r Result) bool { return p50s[r.Product].Place == 1 }), timed[len(timed)-1].Product
	text := fmt.Sprintf("the %ss of %s are within 5%%", medianName(q), names(timed))
	if len(best) < len(timed) {
		text = fmt.Sprintf("the %s is lowest with %s (%s); %s takes %.2f times as long",
			medianName(q), names(best), milliseconds(p50s[best[0].Product].Median()), last, p50s[last].Ratio)
	}
	return fmt.Sprintf("At %s req/s, %s.", figures.Rate(float64(y.Rate)), text)
}

// incomparable says why no figure of these products may be ranked, or is empty.
func incomparable(products []Result) string {
	if slices.ContainsFunc(products, func(r Result) bool { return r.Durable != products[0].Durable }) {
		each := results.Map(products, func(r Result) string { return r.Product + " " + cmp.Or(r.Durable, "unknown") })
		return "The products are not ranked, because their durabilities differ: " + strings.Join(each, ", ") + "."
	}
	// Not every product can move its leader to the node that the others were measured with.
	positions := results.Map(products, func(r Result) *results.Score {
		return &results.Score{Value: cmp.Or(r.Moderate, r.Light, r.Ceiling).P50()}
	})
	if !results.SameFloor(positions) {
		return "The products are not ranked, because their leaders were at different distances from a quorum."
	}
	return ""
}

// findings rank only exact values.
func (y *Strategy) findings(products []Result) (sentences []string) {
	if why := incomparable(products); why != "" {
		return []string{why}
	}
	sentences = results.Distinct(apart(products), func(q results.Requests) string { return y.ranking(products, q) })
	limited := results.Where(products, func(r Result) bool { return r.Highest().IsExact() })
	open := results.Where(products, func(r Result) bool { return r.Highest().Bound == results.AtLeast })
	for _, r := range limited {
		why := "with CPU to spare"
		if r.Limit != nil && r.Limit.Causes[0].Name == diagnosis.SlowApply {
			why = "with its state machine at its limit"
		} else if r.Ceiling.CPULimited {
			why = "with its disks at their limit"
		}
		text := fmt.Sprintf("%s levels off at %s req/s %s", r.Product, figures.Rate(r.Ceiling.Throughput), why)
		if above := slices.DeleteFunc(slices.Concat(limited, open), func(o Result) bool { return o.Ceiling.Throughput <= results.RateTie*r.Ceiling.Throughput }); len(above) > 0 {
			text += ", below " + names(above)
		}
		sentences = append(sentences, text+".")
	}
	if open = slices.DeleteFunc(open, func(r Result) bool { return r.Window != "" }); len(open) > 0 {
		sentences = append(sentences, fmt.Sprintf("This host did not reach the ceiling of %s; a lower bound is no ranking.", names(open)))
	}
	return sentences
}

// caveats name a product's changed settings, those that have limited it, and why figures of it are
// missing from the table or from the findings.
func (r Result) caveats() (sentences []string) {
	if r.Departures != nil {
		sentences = append(sentences, r.Product+" departs from its profile: "+strings.Join(r.Departures, " ")+".")
	}
	if r.Window != "" {
		sentences = append(sentences, r.Product+": "+r.Window+".")
	}
	for i, m := range []*Measurement{r.Light, r.Moderate, r.Ceiling} {
		run := []string{"light load", "moderate load", "ceiling"}[i]
		if m != nil && !m.valid() {
			sentences = append(sentences, fmt.Sprintf("%s, %s: INVALID (%s); see %s", r.Product, run, strings.Join(m.Invalid, ", "), m.Record))
		} else if m != nil && m.CPULimited && m != r.Ceiling {
			sentences = append(sentences, fmt.Sprintf("%s, %s: the host's CPU was saturated, so the latency is an upper bound.", r.Product, run))
		}
	}
	if m := cmp.Or(r.Light, r.Moderate, r.Ceiling); slices.Contains(m.Invalid, "bypassed") {
		sentences = append(sentences, r.Product+" did not wait for the emulated disk, which cannot delay O_SYNC, AIO or io_uring: compare on a real disk, with SYNC_LATENCY=0 DATA_DIR=DIR.")
	}
	return sentences
}

func names(products []Result) string {
	all := results.Map(products, func(r Result) string { return r.Product })
	if n := len(all) - 1; n > 0 {
		return strings.Join(all[:n], ", ") + " and " + all[n]
	}
	return all[0]
}

func milliseconds(us float64) string { return figures.Milliseconds(us) + " ms" }
func perSecond(perS float64) string  { return figures.Rate(perS) + "/s" }
