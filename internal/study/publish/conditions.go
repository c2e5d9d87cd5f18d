package publish

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/results"
	"raftrig/internal/results/figures"
	"raftrig/internal/results/rank"
	"raftrig/internal/study/survey"
	"raftrig/internal/text/cell"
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

// write writes one table, with the libraries above the whole systems, each sorted by name.
func (d distances) write(w io.Writer, header []string, row func(product string) []string) error {
	rows := [][]string{header}
	classOf := func(product string) rank.Class { return rank.Class{Frontend: d.described(product).Frontend()} }
	for _, class := range rank.Tables(slices.Sorted(maps.Keys(d)), classOf) {
		rows = append(rows, append([]string{"*" + classOf(class[0]).Title() + "*"}, make([]string, len(header)-1)...))
		for _, product := range class {
			rows = append(rows, row(product))
		}
	}
	return cell.WriteMarkdown(w, rows)
}

func (d distances) writeHeadlines(w io.Writer) error {
	header := []string{"p50 in ms at 2,000 writes/s"}
	for _, p := range conditions.Presets {
		header = append(header, fmt.Sprintf("%s (floor %d)", p.Name, (p.RTT+p.Sync).Milliseconds()))
	}
	return d.write(w, header, func(product string) []string {
		row := []string{figures.Link(product, d.described(product)["version"], "")}
		for _, preset := range conditions.PresetNames() {
			text := d[product][preset].Latency()
			if tolerance, exact := survey.Tolerance(d[product][preset].P50(), results.LatencyTie); exact {
				text += fmt.Sprintf(" ±%.0f%%", 100*tolerance)
			}
			row = append(row, text)
		}
		return row
	})
}

func (d distances) writeDetail(w io.Writer) (err error) {
	for _, p := range conditions.Presets {
		fmt.Fprintf(w, "### %s: round trip %d ms, sync %d ms\n\n", p.Name, p.RTT.Milliseconds(), p.Sync.Milliseconds())
		err = cmp.Or(err, d.write(w, append([]string{"product"}, survey.RepeatsHeader...), func(product string) []string {
			return append([]string{cell.Markdown(product)}, d[product][p.Name].Cells()...)
		}))
		fmt.Fprintln(w)
	}
	return err
}

func (d distances) writeCeilings(w io.Writer) error {
	rows := [][]string{{"product", "conditions", "ceiling"}}
	for _, product := range slices.Sorted(maps.Keys(d)) {
		for _, preset := range conditions.PresetNames() {
			if r, ok := d[product][preset]; ok {
				rows = append(rows, []string{cell.Markdown(product), preset, r.Ceiling()})
			}
		}
	}
	return cell.WriteMarkdown(w, rows)
}
