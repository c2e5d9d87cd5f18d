package report

import (
	"cmp"
	"fmt"
	"html/template"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/render"
	"raftrig/internal/report/curves"
	"raftrig/internal/results/saved"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// sweepsOf pools runs of one group into a sweep for each label. It is for runs that no single command has made.
func sweepsOf(runs []*run, limits zone.Limits) curves.Set {
	var all []ladder.Ladder
	for _, product := range byProduct(where(runs, func(x *run) bool { return x.inSeries() && x.poolable() })) {
		kinds := sortedBy(product, func(x *run) string { return x.Label })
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

// publishedSweeps returns those that the README draws, or nil.
func (r *Report) publishedSweeps() *result {
	archive := filepath.Join(r.options.Published, curves.Archive) + string(filepath.Separator)
	runs := where(r.Runs, func(x *run) bool {
		name, inArchive := strings.CutPrefix(x.File, archive)
		return x.Published && inArchive && !curves.InSecondSet(name) && !curves.Replaced(x.Rec)
	})
	if len(runs) == 0 {
		return nil
	}
	set := curves.OfRuns("", zone.DefaultLimits(), records(slices.Concat(byProduct(runs)...))).Public()
	e := newResult(saved.Result{Answer: set.Answer(), Blocks: blocks(render.Document{set.Table(), render.Lines{"Latencies are p50 / p99 in ms."}})}, nil)
	e.Drawings = []template.HTML{set.PublishedChart().HTML()}
	e.typesetTables()
	return e
}

// others returns the published sweeps that nobody has judged.
func (r *Report) others() (all []*result) {
	for _, g := range r.Groups {
		if !g.Elsewhere || !g.runs[0].Published {
			continue
		}
		if set := sweepsOf(g.runs, r.options.limits()); len(set.Sweeps) > 0 {
			e := sweepResult(set, filesOf(g.runs))
			e.complete()
			e.typesetTables()
			all = append(all, e)
		}
	}
	return all
}
