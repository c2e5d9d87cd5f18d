package report

import (
	"cmp"
	"math"
	"slices"

	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/results/table"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// barTable is a table of figures, of which each may have a bar of its share of the column's largest.
type barTable struct {
	Title, Class string
	Head         []string
	Rows         []barRow
}

type barRow struct {
	Label, Colour string
	More, Link    string
	Cells         []barCell
}

// barCell has More in small print below Main.
type barCell struct {
	Main, More table.Cell
	Bar        float64 // percent; 0 for none
}

func cellOf(v table.Value) barCell { return barCell{Main: table.Cell{v}} }

// length is the median for which its bar stands, or 0.
func (c barCell) length() float64 {
	if values := c.Main.Values(); len(values) > 0 {
		return values[0].Median()
	}
	return 0
}

// pageLatency is the format of times in microseconds.
var pageLatency = table.Format{Notation: table.PageLatency}

// bars of cells that belong together by what group says of their column.
func (t *barTable) bars(group func(column int) int) {
	longest := map[int]float64{}
	for _, row := range t.Rows {
		for i, c := range row.Cells {
			longest[group(i)] = max(longest[group(i)], c.length())
		}
	}
	for _, row := range t.Rows {
		for i := range row.Cells {
			if c := &row.Cells[i]; c.length() > 0 {
				c.Bar = math.Round(1000*c.length()/longest[group(i)]) / 10
			}
		}
	}
}

// classify names the class of the table's rows, and draws bars if they may be ranked.
func (t *barTable) classify(c rank.Class, group func(column int) int) {
	if t.Class = c.Heading(); c.Ranked() {
		t.bars(group)
	}
}

var durables = []string{record.Memory, record.Written, record.Synced}

// Durability puts runs side by side that differ in what an acknowledged write survives.
func (c *choice) Durability() (all []barTable) {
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
func durability(runs []*run) (t barTable, ok bool) {
	with := func(runs []*run, d string) []*run {
		return where(runs, func(r *run) bool { return r.Settings["durable"] == d })
	}
	t.Head = results.Where(durables, func(d string) bool { return len(with(runs, d)) > 0 })
	if len(t.Head) < 2 {
		return t, false
	}
	shown := table.Percentile(results.All, 99).In(pageLatency).Named("p99 latency")
	if runs[0].Mode == record.ClosedLoop {
		shown = requestsPerSecond
	}
	t.Title = runs[0].LoadText() + ": " + shown.Heading
	for _, own := range byProduct(runs) {
		row := barRow{Label: own[0].Name, Colour: own[0].Colour}
		for _, d := range t.Head {
			runs := with(own, d)
			if len(runs) == 0 {
				row.Cells = append(row.Cells, barCell{Main: table.Unknown()})
				continue
			}
			runs = where(runs, func(r *run) bool { return r.Name == runs[0].Name })
			c := cellOf(shown.Measure(records(runs)...))
			c.More = table.Cell{table.Text("p50 "), table.Percentile(results.All, 50).In(pageLatency).Measure(records(runs)...)}
			if disk := runs[0].Rec.Cluster.Disk(); disk != nil {
				c.More = append(c.More, table.Text(", idle fsync "), idleSync.Number(disk.P50US))
			}
			row.Cells = append(row.Cells, c)
		}
		t.Rows = append(t.Rows, row)
	}
	t.classify(runs[0].class(), func(int) int { return 0 })
	return t, true
}

var (
	idleSync          = table.Figure{Key: "idle_sync_p50_us", Unit: table.Microseconds, Format: pageLatency, Better: table.Lower}
	requestsPerSecond = table.Throughput.Named("requests/s").In(wholeNumber(""))
)

// wholeNumber rounds a half up.
func wholeNumber(suffix string) table.Format {
	return table.Format{Notation: table.Whole, Suffix: suffix}
}

// Costs tabulates the servers' resource usage per request for each group and class, at the
// load that most of its runs have in common.
func (b *board) Costs() (all []barTable) {
	for _, group := range b.groups() {
		for _, runs := range rank.Split(where(group, func(r *run) bool { return !math.IsNaN(r.LeaderCPUUS) }), (*run).class) {
			if runs = common(runs); len(runs) > 0 {
				all = append(all, costs(runs))
			}
		}
	}
	return all
}

func costs(runs []*run) barTable {
	shown := []costColumn{
		{Figure: table.LeaderCPU.In(pageLatency)}, {Figure: table.FollowerCPU.In(pageLatency)},
		costInRows("disk_bytes", "written to disk", table.Bytes, func(r ladder.Row) float64 { return r.DiskB }),
		costInRows("network_bytes", "sent between nodes", table.Bytes, func(r ladder.Row) float64 { return r.NodesB }),
		costInRows("memory_mb", "memory per node", table.Megabytes, func(r ladder.Row) float64 { return r.MemoryMB }),
		{Figure: requestsPerSecond},
	}
	if slices.ContainsFunc(runs, func(r *run) bool { return r.Rec.Emulation != nil }) {
		shown = append(shown, emulatedCosts(runs[0].Rec.CostUnit())...) // a group has one share of reads
	}
	t := barTable{Title: runs[0].Group.Title + ", " + runs[0].LoadText(), Head: results.Map(shown, func(c costColumn) string { return c.Heading })}
	for _, own := range sortedBy(runs, func(r *run) string { return r.Name }) {
		cells := results.Map(shown, func(c costColumn) barCell { return cellOf(c.value(own)) })
		t.Rows = append(t.Rows, barRow{Label: own[0].Name, Colour: own[0].Colour, Cells: cells})
	}
	t.classify(runs[0].class(), func(column int) int { return max(1, column) }) // one scale for both kinds of CPU time
	return t
}

// costColumn is measured in the runs' records, unless their rows have it.
type costColumn struct {
	table.Figure
	// inRow is NaN for a run that lacks the figure.
	inRow func(ladder.Row) float64
}

func costInRows(key, heading string, unit table.Unit, inRow func(ladder.Row) float64) costColumn {
	format := wholeNumber("\u00a0" + string(unit)).Marked(table.BoundWords)
	return costColumn{table.Figure{Key: key, Heading: heading, Unit: unit, Format: format, Better: table.Lower}, inRow}
}

func (c costColumn) value(runs []*run) table.Value {
	if c.inRow == nil {
		return c.Measure(records(runs)...)
	}
	v := table.Value{Figure: c.Figure}
	for _, row := range rows(runs) {
		if cost := c.inRow(row); !math.IsNaN(cost) {
			v.Add(row.Sample(cost))
		}
	}
	return v
}

// emulatedCosts are the emulator's counts per write or request, for all nodes together.
func emulatedCosts(per string) []costColumn {
	cost := func(name string, unit table.Unit, format table.Format, of func(*record.Run) float64) costColumn {
		heading := name + " per " + per
		measure := func(runs ...*record.Run) results.Value { return results.Of(runs, of) }
		return costColumn{Figure: table.Figure{Key: table.KeyOf(heading), Heading: heading, Unit: unit, Format: format, Better: table.Lower, Of: measure}}
	}
	return []costColumn{
		cost("syncs", table.Count, table.Format{Decimals: 2}, func(r *record.Run) float64 { return r.PerRequest().Syncs }),
		cost("packets", table.Count, table.Format{Decimals: 2}, func(r *record.Run) float64 { return r.PerRequest().Packets }),
		cost("frame bytes", table.Bytes, wholeNumber("\u00a0B"), func(r *record.Run) float64 { return r.PerRequest().Bytes }),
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
