package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/results"
)

// Answer implements [study.Answerer]. It is the first finding if all products may be ranked together,
// and otherwise lists their figures. With reads, it has a sentence for the writes and one for the reads.
func (y *Strategy) Answer() string {
	products := results.Map(y.subjects, resultOf)
	return strings.Join(results.Distinct(apart(products), func(q results.Requests) string { return y.answer(byMedian(products, q), q) }), " ")
}

func (y *Strategy) answer(products []Result, q results.Requests) string {
	timed := results.Where(products, func(r Result) bool { return r.Moderate.p50Of(q).Known() })
	if len(timed) > 1 && len(timed) == len(products) && len(results.Distinct(timed, func(r Result) string { return r.Frontend })) == 1 {
		if text := cmp.Or(incomparable(timed), y.ranking(timed, q)); text != "" {
			return text
		} else if findings := y.findings(timed); len(findings) > 0 && q == results.All {
			return findings[0]
		}
	}
	list := func(of func(Result) results.Value, format func(float64) string) string {
		return strings.Join(results.Map(products, func(r Result) string {
			if !of(r).Known() {
				return "unknown for " + r.Product
			}
			return of(r).Format(format) + " with " + r.Product
		}), ", ")
	}
	switch {
	case len(timed) > 0:
		return fmt.Sprintf("At %s req/s, the %s is %s.", figures.Rate(float64(y.Rate)), medianName(q), list(func(r Result) results.Value { return r.Moderate.p50Of(q) }, milliseconds))
	case slices.ContainsFunc(products, func(r Result) bool { return r.Highest().Known() }):
		return fmt.Sprintf("The ceiling is %s.", list(Result.Highest, perSecond))
	case slices.ContainsFunc(products, func(r Result) bool { return r.Light.p50Of(q).Known() }):
		return fmt.Sprintf("At the light load, the %s is %s.", medianName(q), list(func(r Result) results.Value { return r.Light.p50Of(q) }, milliseconds))
	}
	return "No product has a figure from a VALID run."
}
