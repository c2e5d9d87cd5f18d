package publish

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/render/cell"
	"raftrig/internal/results/archive"
	"raftrig/record"
)

// sizes writes the table of throughput and CPU time by the size of the values. The runs with the
// default size are those of the products' figures, and an archive has the others.
func (f files) sizes(dir, page string) error {
	all, err := read(records(dir, "*", "memory-*"))
	if err != nil {
		return err
	}
	err = archive.Records(filepath.Join(dir, "conditions", "sizes.tar.gz"), func(_ string, run *record.Run, err error) error {
		all = append(all, run)
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	byProduct, sizes := map[string][]*record.Run{}, map[int]bool{}
	for _, run := range all {
		byProduct[run.Product], sizes[run.Knobs.Size] = append(byProduct[run.Product], run), true
	}
	header, columns := []string{"product"}, slices.Sorted(maps.Keys(sizes))
	for _, size := range columns {
		header = append(header, fmt.Sprintf("%d B", size), "CPU")
	}
	described := func(product string) record.Identity { return byProduct[product][0].Identity() }
	table := productTable(header, maps.Keys(byProduct), described, func(product string) []string {
		row := []string{cell.Markdown(release(product, byProduct[product]))}
		for _, size := range columns {
			var runs figures.ClosedRuns
			for _, run := range byProduct[product] {
				if run.Knobs.Size == size {
					runs.Add(run)
				}
			}
			row = append(row, cell.Markdown(runs.String()), runs.CPU().String())
		}
		return row
	})
	return f.table(page, "sizes", table, figures.OriginsOf(all).Lines())
}
