package publish

import (
	"fmt"
	"maps"
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/render"
	"raftrig/internal/render/cell"
	"raftrig/internal/study/compare"
	"raftrig/record"
)

// volume writes the section on a disk with limits, if dir has its runs.
func (f files) volume(dir, page string) error {
	volumes, err := compare.ReadVolumes(dir)
	if err != nil || len(volumes) == 0 {
		return err
	}
	all := slices.Concat(slices.Collect(maps.Values(volumes))...)
	intro := fmt.Sprintf("## On a small volume\n\nThe runs have `%v` and values of %d bytes.\n", all[0].Conditions, all[0].Knobs.Size)
	if open := all.Mode(record.OpenLoop); len(open) > 0 {
		intro += fmt.Sprintf("The runs with snapshots are at %s writes/s.\n", figures.Rate(float64(open[0].Knobs.Rate)))
	}
	intro += "[The method](recheck.md#the-small-volume) explains the columns."
	described := func(product string) record.Identity { return volumes[product][0].Identity() }
	table := productTable(append([]string{"product"}, compare.VolumeHeader...), maps.Keys(volumes), described, func(product string) []string {
		return append([]string{cell.Markdown(release(product, volumes[product]))}, volumes[product].Cells()...)
	})
	return f.table(page, "disk", render.Source(intro), table, figures.OriginsOf(all).Lines())
}
