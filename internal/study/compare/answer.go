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
// and otherwise lists their figures.
func (y *Strategy) Answer() string {
	products := results.Map(y.subjects, resultOf)
	slices.SortStableFunc(products, func(a, b Result) int { return cmp.Compare(sortKey(a.Moderate), sortKey(b.Moderate)) })
	timed := results.Where(products, func(r Result) bool { return r.Moderate.P50().Known() })
	if len(timed) > 1 && len(timed) == len(products) && len(results.Distinct(timed, func(r Result) string { return r.Frontend })) == 1 {
		if findings := y.findings(timed); len(findings) > 0 {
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
		return fmt.Sprintf("At %s req/s, the median is %s.", figures.Rate(float64(y.Rate)), list(func(r Result) results.Value { return r.Moderate.P50() }, milliseconds))
	case slices.ContainsFunc(products, func(r Result) bool { return r.Highest().Known() }):
		return fmt.Sprintf("The ceiling is %s.", list(Result.Highest, perSecond))
	case slices.ContainsFunc(products, func(r Result) bool { return r.Light.P50().Known() }):
		return fmt.Sprintf("At the light load, the median is %s.", list(func(r Result) results.Value { return r.Light.P50() }, milliseconds))
	}
	return "No product has a figure from a VALID run."
}
