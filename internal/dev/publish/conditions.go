package publish

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/emulation/conditions"
	"raftrig/internal/render"
	"raftrig/internal/render/cell"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/study/compare"
	"raftrig/internal/study/hostspeed"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// distances writes the tables of the comparisons under the presets.
type distances compare.Distances

// conditions writes the tables of the comparisons in the archives of dir/conditions.
func (f files) conditions(dir, readme, results string) error {
	t, s, err := compare.ReadPublished(dir)
	tuned, stock := distances(t), distances(s)
	calibration, unread := hostspeed.Published(dir)
	if err = cmp.Or(err, unread); err != nil {
		return err
	}
	if rates := tuned.rates(); len(rates) > 1 {
		return fmt.Errorf("%s: some latencies were repeated at %d writes/s and others at %d: measure all products alike", dir, rates[0], rates[1])
	} else if hosts := rank.GroupBy(tuned.runs(), func(r *record.Run) string { return r.Environment.CPU }); len(hosts) > 1 && calibration.WriteUS > 0 {
		return fmt.Errorf("%s: the latencies are from both %s and %s, but share one calibration: measure all products on one host", dir, hosts[0][0].Environment.CPU, hosts[1][0].Environment.CPU)
	} else if models := rank.GroupBy(tuned.runs(), func(r *record.Run) string { return fmt.Sprint(r.Conditions.Model) }); len(models) > 1 {
		return fmt.Errorf("%s: the latencies are from %d models of the emulator: measure all products alike", dir, len(models))
	} else if len(rates) > 0 {
		f.floorChart(filepath.Join(dir, "floor.svg"), tuned)
		err = cmp.Or(f.table(readme, "conditions", tuned.headlines()), f.table(results, "conditions", tuned.detail(), tuned.origins()))
	}
	if len(stock) > 0 {
		err = cmp.Or(err, f.table(results, "ceilings", stock.ceilings(), stock.origins()))
	}
	return err
}

// rates lists the loads that were repeated.
func (d distances) rates() []int64 {
	found := map[int64]bool{}
	for _, presets := range d {
		for _, r := range presets {
			found[r.Rate()] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// described returns an identity that has the product's version and front end.
func (d distances) described(product string) record.Identity {
	for _, preset := range conditions.PresetNames() {
		if all := d[product][preset].All; len(all) > 0 {
			return all[0].Identity()
		}
	}
	return nil
}

func (d distances) release(product string) string {
	return release(product, distances{product: d[product]}.runs())
}

// release names a product by the releases that its runs measured, which need not be its default.
func release(product string, runs []*record.Run) string {
	names := results.Map(runs, func(r *record.Run) string { return cmp.Or(figures.ShortVersion(r.Identity()["version"]), product) })
	slices.Sort(names)
	return strings.Join(slices.Compact(names), " and ")
}

// productTable returns one table, with the libraries above the whole systems, each sorted by name.
func productTable(header []string, products iter.Seq[string], described func(string) record.Identity, row func(product string) []string) render.Block {
	rows := [][]string{header}
	classOf := func(product string) rank.Class { return rank.Class{Frontend: described(product).Frontend()} }
	for _, class := range rank.Tables(slices.Sorted(products), classOf) {
		rows = append(rows, append([]string{"*" + classOf(class[0]).Title() + "*"}, make([]string, len(header)-1)...))
		for _, product := range class {
			rows = append(rows, row(product))
		}
	}
	return render.Linked(withoutEmptyColumns(rows))
}

// withoutEmptyColumns removes what was measured for no product.
func withoutEmptyColumns(rows [][]string) [][]string {
	for column := len(rows[0]) - 1; column > 0; column-- {
		if !slices.ContainsFunc(rows[1:], func(row []string) bool { return row[column] != "" && row[column] != "-" }) {
			rows = results.Map(rows, func(row []string) []string { return slices.Concat(row[:column], row[column+1:]) })
		}
	}
	return rows
}

func (d distances) runs() (runs []*record.Run) {
	for _, presets := range d {
		for _, r := range presets {
			runs = slices.Concat(runs, r.All, r.OneCore)
		}
	}
	return runs
}

func (d distances) origins() render.Lines { return figures.OriginsOf(d.runs()).Lines() }

func (d distances) headlines() render.Block {
	header := []string{fmt.Sprintf("p50 in ms at %d writes/s", d.rates()[0])}
	for _, p := range conditions.Presets {
		header = append(header, fmt.Sprintf("%s (floor %d)", p.Name, (p.RTT+p.Sync).Milliseconds()))
	}
	return productTable(header, maps.Keys(d), d.described, func(product string) []string {
		row := []string{figures.Link(product, d.described(product)["version"], "")}
		for _, preset := range conditions.PresetNames() {
			r := d[product][preset]
			ms, exact := compare.ToleranceMS(r.P50())
			row = append(row, r.Latency()+tolerated(r.P50(), fmt.Sprintf("%.2f", ms), exact))
		}
		return row
	})
}

// tolerated follows a figure with what recheck tolerates, or says that it has too few runs for that.
func tolerated(v results.Value, tolerance string, exact bool) string {
	if exact {
		return " ±" + tolerance
	} else if n := len(v.Samples); n > 0 && n < compare.MinRepeats {
		return " (" + plural.Count(n, "run") + ")"
	}
	return ""
}

// detail covers the chart's preset. The report page has the others.
func (d distances) detail() render.Block {
	header := append([]string{floorPreset}, compare.RepeatsHeader...)
	header[slices.Index(header, "spread")] += " at " + figures.Rate(float64(d.rates()[0])) + "/s"
	return productTable(header, maps.Keys(d), d.described, func(product string) []string {
		return append([]string{cell.Markdown(d.release(product))}, d[product][floorPreset].Cells()...)
	})
}

func (d distances) ceilings() render.Block {
	rows := [][]string{{"product", "conditions", "ceiling", "tolerance"}}
	for _, product := range slices.Sorted(maps.Keys(d)) {
		for _, preset := range conditions.PresetNames() {
			if r, ok := d[product][preset]; ok {
				share, exact := compare.Tolerance(r.Highest(), results.RateTie)
				rows = append(rows, []string{cell.Markdown(d.release(product)), preset, r.Ceiling(), strings.TrimSpace(tolerated(r.Highest(), fmt.Sprintf("%.0f%%", 100*share), exact))})
			}
		}
	}
	return render.Linked(rows)
}
