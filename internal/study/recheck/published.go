package recheck

import (
	"maps"
	"slices"

	"raftrig/internal/results/figures"
	"raftrig/internal/study/survey"
	"raftrig/record"
	"raftrig/sweep/search"
	"raftrig/sweep/zone"
)

// Filter selects figures. Without Kinds, it selects all kinds.
type Filter struct {
	Products, Presets, Kinds []string
	NoLoopback               bool
}

// Published returns the figures of a folder of figures, with those of one method next to each other.
func Published(dir string, filter Filter) ([]*Figure, error) {
	tuned, stock, err := survey.ReadPublished(dir)
	if err != nil {
		return nil, err
	}
	var all []*Figure
	for _, kind := range []string{latency, ceiling} {
		for _, preset := range filter.Presets {
			all = slices.Concat(all, claims(tuned, kind, preset, record.Tuned), claims(stock, kind, preset, record.Stock))
		}
	}
	if !filter.NoLoopback {
		products, err := figures.ReadAll(dir)
		if err != nil {
			return nil, err
		}
		all = append(all, failovers(products)...)
	}
	return slices.DeleteFunc(all, func(f *Figure) bool {
		return !slices.Contains(filter.Products, f.Product) || len(filter.Kinds) > 0 && !slices.Contains(filter.Kinds, f.Kind)
	}), nil
}

func claims(d survey.Distances, kind, preset, profile string) (all []*Figure) {
	for _, product := range slices.Sorted(maps.Keys(d)) {
		repeats, unit := d[product][preset], "req/s"
		c, ok := repeats.CeilingClaim()
		if kind == latency {
			c, ok = repeats.LatencyClaim()
			c.Median, unit = c.Median/1e3, "ms"
		}
		if ok {
			all = append(all, &Figure{
				Product: product, Kind: kind, Conditions: preset, Profile: profile, Unit: unit, Version: repeats.All[0].Version,
				Published: c.Median, Low: c.Median * (1 - c.Tolerance), High: c.Median * (1 + c.Tolerance),
			})
		}
	}
	return all
}

// failovers tolerate the published range. The median of three more crashes falls into the
// range of nine with a probability of 91%.
func failovers(products []*figures.Product) (all []*Figure) {
	for _, p := range products {
		if n := len(p.Outages); n >= search.MinCrashes && !p.OutagesInvalid && !p.OutageOpen {
			all = append(all, &Figure{
				Product: p.Product, Kind: failover, Profile: record.Tuned, Unit: "s", Version: p.Parts[figures.PartCrashes].Version,
				Published: zone.Median(p.Outages), Low: p.Outages[0], High: p.Outages[n-1],
			})
		}
	}
	return all
}
