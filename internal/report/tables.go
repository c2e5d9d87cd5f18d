package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// table of figures, of which each may have a bar of its share of the column's largest.
type table struct {
	Title, Class string
	Head         []string
	Rows         []tableRow
}

type tableRow struct {
	Label, Colour string
	More, Link    string
	Cells         []cell
}

type cell struct {
	Text, More string
	value      float64
	Bar        float64 // percent; 0 for none
}

// bars of cells that belong together by what group says of their column.
func (t *table) bars(group func(column int) int) {
	most := map[int]float64{}
	for _, row := range t.Rows {
		for i, c := range row.Cells {
			most[group(i)] = max(most[group(i)], c.value)
		}
	}
	for _, row := range t.Rows {
		for i := range row.Cells {
			if c := &row.Cells[i]; c.value > 0 {
				c.Bar = math.Round(1000*c.value/most[group(i)]) / 10
			}
		}
	}
}

// classify names the class of the table's rows, and draws bars if they may be ranked.
func (t *table) classify(c rank.Class, group func(column int) int) {
	if t.Class = c.Heading(); c.Ranked() {
		t.bars(group)
	}
}

var durables = []string{record.Memory, record.Written, record.Synced}

// Durability puts runs side by side that differ in what an acknowledged write survives.
func (c *choice) Durability() (all []table) {
	var runs []*run
	for _, b := range c.Boards {
		runs = append(runs, b.runs...)
	}
	for _, family := range rank.GroupBy(runs, func(x *run) string { return rank.Key(x.Group.place, "durable", "size") }) {
		for _, mode := range []string{"closed", "open"} {
			for _, runs := range rank.Split(slices.DeleteFunc(slices.Clone(family), func(r *run) bool { return r.Mode != mode }), (*run).class) {
				if t, ok := durability(common(runs)); ok {
					all = append(all, t)
				}
			}
		}
	}
	return all
}

// durability has a row per product, for runs of one class. If the runs of a
// cell differ in other settings, the newest kind counts.
func durability(runs []*run) (t table, ok bool) {
	with := func(runs []*run, d string) []*run {
		return where(runs, func(r *run) bool { return r.Settings["durable"] == d })
	}
	t.Head = results.Where(durables, func(d string) bool { return len(with(runs, d)) > 0 })
	if len(t.Head) < 2 {
		return t, false
	}
	closed := runs[0].Mode == "closed"
	t.Title = runs[0].LoadText() + ": p99 latency"
	if closed {
		t.Title = runs[0].LoadText() + ": requests/s"
	}
	for _, own := range byProduct(runs) {
		row := tableRow{Label: own[0].Name, Colour: own[0].Colour}
		for _, d := range t.Head {
			runs := with(own, d)
			if len(runs) == 0 {
				row.Cells = append(row.Cells, cell{Text: "-"})
				continue
			}
			runs = where(runs, func(r *run) bool { return r.Name == runs[0].Name })
			c := cellOf(results.Latency(99, records(runs)...), chart.FormatUS)
			if closed {
				c = cellOf(results.Throughput(records(runs)...), whole(""))
			}
			c.More = "p50 " + results.Latency(50, records(runs)...).Format(chart.FormatUS)
			if disk := runs[0].Rec.Cluster.Disk(); disk != nil {
				c.More += ", idle fsync " + chart.FormatUS(disk.P50US)
			}
			row.Cells = append(row.Cells, c)
		}
		t.Rows = append(t.Rows, row)
	}
	t.classify(runs[0].class(), func(int) int { return 0 })
	return t, true
}

func cellOf(v results.Value, format func(float64) string) cell {
	return cell{Text: v.Format(format), value: v.Median()}
}

func whole(unit string) func(float64) string {
	return func(v float64) string { return digits(v, 0) + unit }
}

// Costs tabulates the servers' resource usage per request for each group and class, at the
// load that most of its runs have in common.
func (b *board) Costs() (all []table) {
	for _, group := range b.groups() {
		for _, runs := range rank.Split(where(group, func(r *run) bool { return !math.IsNaN(r.LeaderCPUUS) }), (*run).class) {
			if runs = common(runs); len(runs) > 0 {
				all = append(all, costs(runs))
			}
		}
	}
	return all
}

func costs(runs []*run) table {
	t := table{
		Title: runs[0].Group.Title + ", " + runs[0].LoadText(),
		Head:  []string{"leader CPU", "follower CPU", "written to disk", "sent between nodes", "memory per node", "requests/s"},
	}
	emulated := slices.ContainsFunc(runs, func(r *run) bool { return r.Rec != nil && r.Rec.Emulation != nil })
	if emulated {
		unit := records(where(runs, func(r *run) bool { return r.Rec != nil }))[0].CostUnit() // a group has one share of reads
		t.Head = append(t.Head, "syncs per "+unit, "packets per "+unit, "frame bytes per "+unit)
	}
	for _, runs := range sortedBy(runs, func(r *run) string { return r.Name }) {
		size := func(unit string, of func(ladder.Row) float64) cell {
			return cellOf(results.Value{Samples: zone.Point{Rows: rows(runs)}.Values(of)}, whole("\u00a0"+unit))
		}
		t.Rows = append(t.Rows, tableRow{Label: runs[0].Name, Colour: runs[0].Colour, Cells: []cell{
			cellOf(results.LeaderCPU(records(runs)...), chart.FormatUS), cellOf(results.FollowerCPU(records(runs)...), chart.FormatUS),
			size("B", func(r ladder.Row) float64 { return r.DiskB }), size("B", func(r ladder.Row) float64 { return r.NodesB }),
			size("MB", func(r ladder.Row) float64 { return r.MemoryMB }), cellOf(results.Throughput(records(runs)...), whole("")),
		}})
		if row := &t.Rows[len(t.Rows)-1]; emulated {
			row.Cells = append(row.Cells, emulatedCosts(records(runs))...)
		}
	}
	t.classify(runs[0].class(), func(column int) int { return max(1, column) }) // one scale for both kinds of CPU time
	return t
}

// emulatedCosts are the emulator's counts per request, for all nodes together.
func emulatedCosts(runs []*record.Run) []cell {
	hundredths := func(v float64) string { return fmt.Sprintf("%.2f", v) }
	return []cell{
		cellOf(results.Of(runs, func(r *record.Run) float64 { return r.PerRequest().Syncs }), hundredths),
		cellOf(results.Of(runs, func(r *record.Run) float64 { return r.PerRequest().Packets }), hundredths),
		cellOf(results.Of(runs, func(r *record.Run) float64 { return r.PerRequest().Bytes }), whole("\u00a0B")),
	}
}

// breakdown is where the time of a run's writes went.
type breakdown struct {
	*run
	Bars []stageBar
}

type stageBar struct {
	Name, Total string
	Stages      []stage
}

type stage struct {
	Name, Text  string
	At, Percent float64
	Shade       int
}

// Stages of the load that most runs of a group have in common, of each kind the newest.
func (b *board) Stages() (all [][]breakdown) {
	for _, group := range b.groups() {
		var newest []*run
		for _, same := range sortedBy(common(where(group, func(r *run) bool { return r.Rec != nil && r.Rec.Stages != nil })), func(r *run) string { return r.Label }) {
			newest = append(newest, same[0])
		}
		if bars := breakdowns(newest); len(bars) > 0 {
			all = append(all, bars)
		}
	}
	return all
}

// breakdowns of the runs that know their stages, on one scale for p50 and one for p99.
func breakdowns(runs []*run) (all []breakdown) {
	sum := func(stages []record.Stage) (us float64) {
		for _, s := range stages {
			us += max(0, s.US)
		}
		return us
	}
	most := [2]float64{}
	runs = slices.DeleteFunc(slices.Clone(runs), func(r *run) bool { return r.Rec == nil || r.Rec.Stages == nil || sum(r.Rec.Stages.P50) <= 0 })
	for _, one := range runs {
		most = [2]float64{max(most[0], sum(one.Rec.Stages.P50)), max(most[1], sum(one.Rec.Stages.P99))}
	}
	for _, one := range runs {
		b := breakdown{run: one}
		for i, stages := range [][]record.Stage{one.Rec.Stages.P50, one.Rec.Stages.P99} {
			total := sum(stages)
			if total <= 0 {
				continue
			}
			bar := stageBar{Name: []string{"p50", "p99"}[i], Total: chart.FormatUS(total)}
			at := 0.0
			for _, s := range stages {
				if !(s.US > 0) {
					continue
				}
				part := math.Round(1e4*s.US/most[i]) / 100
				bar.Stages = append(bar.Stages, stage{s.Name, chart.FormatUS(s.US), at, part, max(0, slices.Index(record.StageNames[:], s.Name))})
				at = math.Round(100*(at+part)) / 100
			}
			b.Bars = append(b.Bars, bar)
		}
		all = append(all, b)
	}
	return all
}

// groups splits the board's runs into those that may share a chart.
func (b *board) groups() [][]*run {
	return rank.GroupBy(b.runs, func(x *run) *group { return x.Group })
}

// common are the sound runs of the load that most kinds of run in a group have in common,
// the newest of each first.
func common(runs []*run) []*run {
	loads := rank.GroupBy(where(runs, func(r *run) bool { return r.sound() && !r.Faults() }), (*run).LoadText)
	if loads == nil {
		return nil
	}
	kinds := func(runs []*run) int {
		return len(rank.GroupBy(runs, func(r *run) string { return r.Label + r.Settings["durable"] }))
	}
	return slices.MinFunc(loads, func(a, b []*run) int {
		return cmp.Or(cmp.Compare(kinds(b), kinds(a)), cmp.Compare(len(b), len(a)), cmp.Compare(a[0].LoadText(), b[0].LoadText()))
	})
}
