package report

import (
	"cmp"
	"fmt"
	"html/template"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/report/curves"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// sweepsOf pools runs of one group into a sweep for each label that has at least some rates. It is for
// runs that no single command has made.
func sweepsOf(runs []*run, limits zone.Limits, rates int) curves.Set {
	var all []ladder.Ladder
	for _, product := range byProduct(where(runs, func(x *run) bool { return x.inSeries() && x.poolable() })) {
		kinds := results.Where(sortedBy(product, func(x *run) string { return x.Label }), func(own []*run) bool {
			return len(results.Distinct(own, (*run).LoadText)) >= rates
		})
		for _, own := range kinds {
			l := ladder.Ladder{Product: own[0].Product, Rows: rows(own)}
			if len(kinds) > 1 {
				l.Product = own[0].Label
			}
			all = append(all, l)
		}
	}
	return curves.Of(runs[0].Group.Title, limits, all...).WithRecords(filesOf(runs).record)
}

// runFiles finds a run by its record, or else by its row.
type runFiles map[string]*run

func filesOf(runs []*run) runFiles {
	all := runFiles{}
	for _, x := range runs {
		if x.Rec != nil {
			all[absolute(x.File)] = x
		} else {
			all[rowKey(x.Row)] = x
		}
	}
	return all
}

func rowKey(row ladder.Row) string { return fmt.Sprint(absolute(row.File), ":", row.Line) }

func (f runFiles) run(row ladder.Row) *run {
	return cmp.Or(f[absolute(row.File)], f[absolute(row.RecordPath())], f[rowKey(row)])
}

// record returns nil for a row without one.
func (f runFiles) record(row ladder.Row) *record.Run { return cmp.Or(f.run(row), new(run)).Rec }

// curveRates is the least number of rates that make a curve. A comparison has two.
const curveRates = 4

// Curves draws latency against rate for the published runs. A sweep of the user's has its own view.
func (b *board) Curves() (all []template.HTML) {
	for _, group := range b.groups() {
		for _, runs := range rank.Split(group, (*run).class) {
			if set := sweepsOf(runs, b.limits, curveRates); b.published() && len(set.Sweeps) > 0 {
				all = append(all, set.Chart().HTML())
			}
		}
	}
	return all
}

// others returns the published sweeps that nobody has judged.
func (r *Report) others() (all []*result) {
	for _, g := range r.Groups {
		if !g.Elsewhere || !g.runs[0].Published {
			continue
		}
		if set := sweepsOf(g.runs, r.options.limits(), 1); len(set.Sweeps) > 0 {
			e := sweepResult(set, filesOf(g.runs))
			e.complete()
			e.typesetTables()
			all = append(all, e)
		}
	}
	return all
}
