package publish

import (
	"cmp"
	"fmt"
	"io"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/results"
	"raftrig/internal/results/figures"
	"raftrig/internal/results/rank"
	"raftrig/internal/study/survey"
	"raftrig/internal/text/cell"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// distances writes the tables of the comparisons under the presets.
type distances survey.Distances

// conditions writes the tables of the comparisons in the archives of dir/conditions.
func (f files) conditions(dir, readme, results string) error {
	t, s, err := survey.ReadPublished(dir)
	tuned, stock := distances(t), distances(s)
	if len(tuned) > 0 {
		f.floorChart(filepath.Join(dir, "floor.svg"), tuned)
		err = cmp.Or(f.table(readme, "conditions", tuned.writeHeadlines), f.table(results, "conditions", tuned.writeDetail))
	}
	if len(stock) > 0 {
		err = cmp.Or(err, f.table(results, "ceilings", stock.writeCeilings))
	}
	return err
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

// writeProducts writes one table, with the libraries above the whole systems, each sorted by name.
func writeProducts(w io.Writer, header []string, products iter.Seq[string], described func(string) record.Identity, row func(product string) []string) error {
	rows := [][]string{header}
	classOf := func(product string) rank.Class { return rank.Class{Frontend: described(product).Frontend()} }
	for _, class := range rank.Tables(slices.Sorted(products), classOf) {
		rows = append(rows, append([]string{"*" + classOf(class[0]).Title() + "*"}, make([]string, len(header)-1)...))
		for _, product := range class {
			rows = append(rows, row(product))
		}
	}
	return cell.WriteMarkdown(w, rows)
}

func (d distances) origins() figures.Origins {
	var runs []*record.Run
	for _, presets := range d {
		for _, r := range presets {
			runs = slices.Concat(runs, r.All, r.OneCore)
		}
	}
	return figures.OriginsOf(runs)
}

func (d distances) writeHeadlines(w io.Writer) error {
	header := []string{"p50 in ms at 2,000 writes/s"}
	for _, p := range conditions.Presets {
		header = append(header, fmt.Sprintf("%s (floor %d)", p.Name, (p.RTT+p.Sync).Milliseconds()))
	}
	return writeProducts(w, header, maps.Keys(d), d.described, func(product string) []string {
		row := []string{figures.Link(product, d.described(product)["version"], "")}
		for _, preset := range conditions.PresetNames() {
			r := d[product][preset]
			row = append(row, r.Latency()+tolerated(r.P50(), results.LatencyTie))
		}
		return row
	})
}

// tolerated follows a figure with what recheck tolerates, or says that it has too few runs for that.
func tolerated(v results.Value, tie float64) string {
	if tolerance, ok := survey.Tolerance(v, tie); ok {
		return fmt.Sprintf(" ±%.0f%%", 100*tolerance)
	} else if n := len(v.Samples); n > 0 && n < survey.MinRepeats {
		return " (" + plural.Count(n, "run") + ")"
	}
	return ""
}

// writeDetail covers the chart's preset. The report page has the others.
func (d distances) writeDetail(w io.Writer) error {
	return cmp.Or(writeProducts(w, append([]string{floorPreset}, survey.RepeatsHeader...), maps.Keys(d), d.described, func(product string) []string {
		return append([]string{cell.Markdown(product)}, d[product][floorPreset].Cells()...)
	}), d.origins().Write(w))
}

func (d distances) writeCeilings(w io.Writer) error {
	rows := [][]string{{"product", "conditions", "ceiling", "tolerance"}}
	for _, product := range slices.Sorted(maps.Keys(d)) {
		for _, preset := range conditions.PresetNames() {
			if r, ok := d[product][preset]; ok {
				rows = append(rows, []string{cell.Markdown(product), preset, r.Ceiling(), strings.TrimSpace(tolerated(r.Highest(), results.RateTie))})
			}
		}
	}
	return cmp.Or(cell.WriteMarkdown(w, rows), d.origins().Write(w))
}
