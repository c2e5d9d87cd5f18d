// Package difference compares two sets of stored runs, A and B.
package difference

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"raftrig/internal/analysis/effect"
	"raftrig/internal/analysis/stats"
	"raftrig/internal/analysis/swept"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
	"raftrig/internal/text/runname"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Conditions must agree between the sides, unless they are allowed to differ. The rest
// of a run's identity is what was tested.
func Conditions() []string {
	return append([]string{"mode", "measure_s"}, slices.DeleteFunc(slices.Clone(record.Columns), record.Tested)...)
}

// Refusal is the reason why the selected runs cannot be compared. Programs exit with 2.
type Refusal struct{ error }

func refusef(format string, args ...any) error { return Refusal{fmt.Errorf(format, args...)} }

// Report is a comparison. A table may be empty.
type Report struct {
	Paths []string
	// Effects has every tested figure, and whether B is better or worse. Medians are those of
	// each load, with CPU time, syncs and bytes.
	Effects, Medians table.Table
	Differences      render.Table
	Notes            render.Notes
}

// Document implements render.Result.
func (r *Report) Document() render.Document {
	return render.Document{render.Lines{"A  " + r.Paths[0], "B  " + r.Paths[1]}, r.Effects, r.Medians, r.Differences, r.Notes}
}

// Files compares two sides, each a CSV file, a record or a pattern of such files. The
// conditions in allow may differ. INVALID runs count only if invalid is set.
func Files(a, b string, allow []string, invalid bool) (*Report, error) {
	for _, name := range allow {
		if !slices.Contains(Conditions(), name) {
			return nil, refusef("-allow %s: use any of %s (builds and server settings may always differ)", name, strings.Join(Conditions(), ","))
		}
	}
	paths := []string{a, b}
	report := &Report{Paths: paths}
	var sides sets
	names := [2]runNames{{}, {}}
	for i, path := range paths {
		rows, notes, err := readSet(path, invalid, names[i])
		if err != nil {
			return nil, err
		}
		sides[i], report.Notes = rows, append(report.Notes, notes...)
	}
	differences, err := Alike(paths, sides.runs, allow)
	if err != nil {
		return nil, err
	}
	report.Differences = [][]string{{"what differs", "A", "B"}}
	for _, d := range differences {
		report.Differences = append(report.Differences, []string{d.Name, cmp.Or(d.A, "unknown"), cmp.Or(d.B, "unknown")})
	}
	if a, b := names[0].String(), names[1].String(); a != b {
		report.Differences = slices.Insert(report.Differences, 1, []string{"name", a, b})
	}
	if len(report.Differences) == 1 {
		report.Differences = append(report.Differences, []string{"nothing recorded"})
	}
	first, last := sides[0][0].Settings, sides[1][len(sides[1])-1].Settings
	unknown := slices.DeleteFunc(first.Unknown(), func(column string) bool { return last.Column(column) != "" })
	if first.ConditionsUnknown() && last.ConditionsUnknown() {
		unknown = append(unknown, "emulated conditions")
	}
	if len(unknown) > 0 {
		report.Notes = append(report.Notes, "unknown on both sides: "+strings.Join(unknown, ", "))
	}
	verdict := []string{fmt.Sprintf("no verdict: a significance test takes at most %d runs", maxTestedRuns)}
	if len(sides[0])+len(sides[1]) <= maxTestedRuns {
		runs := slices.Collect(sides.runs)
		figures := effect.Of(runs, stats.Alpha)
		report.Effects, verdict = figures.Table(), Caveats(runs, stats.Alpha)
		report.Notes = append(figures.Conclusion(), report.Notes...)
	}
	var notes []string
	report.Medians, notes = medians(paths, sides)
	notes = slices.Concat(report.Notes, notes, Failures(sides.runs))
	report.Notes = append(verdict, results.Map(notes, func(note string) string { return "note: " + note })...)
	return report, nil
}

// maxTestedRuns is two of the largest plans. Finding their pairs copies the runs.
const maxTestedRuns = 20_000

// sets are the rows of A and of B. They may be large, so they are not copied.
type sets [2][]ladder.Row

func (s sets) runs(yield func(stats.Run) bool) {
	for i, rows := range s {
		for _, r := range rows {
			if !yield(stats.Run{Row: r, B: i == 1}) {
				return
			}
		}
	}
}

// runNames are the names of one side's runs.
type runNames map[string]bool

const unnamed = "unnamed"

func (n runNames) String() string {
	return cmp.Or(runname.Clean(strings.Join(slices.Sorted(maps.Keys(n)), ", ")), unnamed)
}

// readSet reads one side, a file or a pattern, and returns notes about its runs. It adds
// their names to names.
func readSet(path string, invalid bool, names runNames) (rows []ladder.Row, notes []string, err error) {
	var left, remote int
	files := []string{path}
	if strings.ContainsAny(path, "*?[") {
		files, err = filepath.Glob(path)
		if err != nil || len(files) == 0 {
			return nil, nil, refusef("%s: no file matches", path)
		}
		files = slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, ".partial.json") })
	}
	for _, file := range files {
		var l ladder.Ladder
		if record.IsName(file) {
			l.Rows = make([]ladder.Row, 1)
			var run *record.Run
			if l.Rows[0], run, err = ladder.ReadRecord(file); err == nil && results.Unfinished(run) {
				notes = append(notes, file+": left out, because the run was interrupted")
				continue
			} else if err == nil && run.Cluster.RemoteLeader() != nil {
				remote++
			}
			if err == nil && (invalid || run.Verdict.Valid) {
				names[cmp.Or(runname.Clean(run.Name), unnamed)] = true
			}
		} else if l, err = ladder.ReadFigures(file); err == nil {
			err = ladder.Check(l.Rows)
		}
		if err != nil {
			return nil, nil, err
		}
		kept := slices.DeleteFunc(l.Rows, func(r ladder.Row) bool { return !invalid && r.Invalid() != nil })
		if left += len(l.Rows) - len(kept); rows == nil {
			rows = kept
		} else {
			rows = append(rows, kept...)
		}
	}
	if len(rows)+left == 0 && notes != nil {
		return nil, nil, refusef("%s: no run to compare: each was interrupted", path)
	}
	if len(rows) == 0 {
		return nil, nil, refusef("%s: no run to compare, %d were left out as INVALID (-invalid includes them)", path, left)
	}
	if slices.ContainsFunc(rows, ladder.Row.Cold) {
		notes = append(notes, path+": has cold runs, which were measured before JIT compilation had settled")
	}
	if left > 0 {
		notes = append(notes, fmt.Sprintf("%s: %d runs left out as INVALID", path, left))
	}
	if remote > 0 {
		notes = append(notes, fmt.Sprintf("%s: %d runs had their leader outside the client's zone", path, remote))
	}
	return rows, notes, nil
}

// Alike returns the differences between the sides at the loads that both have. What was
// tested may differ, and so may the conditions in allow. Within a side nothing may.
func Alike(paths []string, runs iter.Seq[stats.Run], allow []string) ([]record.Difference, error) {
	type at struct {
		load string
		b    bool
	}
	first := map[at]ladder.Row{}
	var loads []string // of A, in order
	for r := range runs {
		key := at{r.Load(), r.B}
		if before, ok := first[key]; !ok {
			if first[key] = r.Row; !r.B {
				loads = append(loads, key.load)
			}
		} else if d := before.Differences(r.Row); len(d) > 0 {
			path := paths[0]
			if r.B {
				path = paths[1]
			}
			return nil, refusef("%s mixes builds or settings: %s in %s: select runs of one kind", path, d[0], r.File)
		}
	}
	var all []record.Difference
	common := false
	for _, load := range loads {
		r := first[at{load, false}]
		b, ok := first[at{load, true}]
		if !ok {
			continue
		}
		common = true
		var refused []string
		var why string
		for _, d := range r.Differences(b) {
			if r.Product != b.Product && slices.Contains([]string{"client", "program", "server", "build"}, d.Column()) {
				continue // as many as their settings have names, and they say nothing
			}
			if d.Name != "product" && !record.Tested(d.Column()) && !slices.Contains(allow, d.Column()) {
				why = cmp.Or(why, d.String())
				refused = append(refused, d.Column())
			}
			if !slices.Contains(all, d) {
				all = append(all, d)
			}
		}
		if why != "" {
			return nil, refusef("%s and %s are not comparable at %s: %s (-allow %s compares them anyway)",
				paths[0], paths[1], r.Load(), why, strings.Join(slices.Compact(refused), ","))
		}
	}
	if !common {
		return nil, refusef("%s and %s have no load in common", paths[0], paths[1])
	}
	return all, nil
}

// medians of both sides at each load, closed ones by threads, then open ones by
// rate; notes name bounds, and the loads of only one side. It sorts the sets.
func medians(paths []string, rest sets) (t table.Table, notes []string) {
	t.Header = []string{"load", "figure", "A median", "from..to", "B median", "from..to", "B - A"}
	less := func(x, y *ladder.Row) bool {
		return cmp.Or(cmp.Compare(x.Offered, y.Offered), cmp.Compare(x.Threads, y.Threads)) < 0
	}
	for _, set := range rest {
		sort.Slice(set, func(i, j int) bool { return less(&set[i], &set[j]) })
	}
	for len(rest[0])+len(rest[1]) > 0 {
		next := rest[0]
		if len(next) == 0 || len(rest[1]) > 0 && less(&rest[1][0], &next[0]) {
			next = rest[1]
		}
		load := next[0].Load()
		var sides [2]zone.Point
		for i, set := range rest {
			n := slices.IndexFunc(set, func(r ladder.Row) bool { return r.Load() != load })
			if n < 0 {
				n = len(set)
			}
			sides[i].Rows, rest[i] = set[:n], set[n:]
		}
		if i := slices.IndexFunc(sides[:], func(p zone.Point) bool { return len(p.Rows) == 0 }); i >= 0 {
			notes = append(notes, load+" in "+paths[1-i]+" only")
			continue
		}
		for i, p := range sides {
			if bounds := swept.Bounds(p.Rows...); bounds != "" {
				notes = append(notes, load+" in "+paths[i]+": "+bounds)
			}
		}
		// Medians over different runs could put a percentile below a lower one.
		complete := results.Where(stats.Metrics, func(m stats.Metric) bool {
			return len(sides[0].Values(m.Of))+len(sides[1].Values(m.Of)) == len(sides[0].Rows)+len(sides[1].Rows)
		})
		used := slices.DeleteFunc(slices.Clone(effect.Costs), func(m stats.Metric) bool {
			uses := func(r ladder.Row) bool { return m.Of(r) > 0 }
			return !slices.ContainsFunc(sides[0].Rows, uses) && !slices.ContainsFunc(sides[1].Rows, uses)
		})
		t.Rows = append(t.Rows, medianRows(load, sides, append(complete, used...))...)
	}
	return t, notes
}

// medianChange is that from the median of A to the median of B.
var medianChange = table.Figure{Key: "percent", Unit: table.Percent, Format: table.Format{Notation: table.Change, Decimals: 1, Suffix: " %"}}

// medianRows has a row for each metric that both sides have.
func medianRows(load string, sides [2]zone.Point, metrics []stats.Metric) (rows []table.Row) {
	for _, m := range metrics {
		if a, b := Measure(m, sides[0]), Measure(m, sides[1]); a.Known() && b.Known() {
			change := medianChange.Samples([]float64{100 * (b.Median()/a.Median() - 1)})
			rows = append(rows, table.Row{Settings: []string{load, a.Figure.Heading}, Cells: []table.Cell{{a}, a.Range(".."), {b}, b.Range(".."), {change}}})
		}
	}
	return rows
}

// Measure returns a metric of those runs of a load that have it.
func Measure(m stats.Metric, p zone.Point) table.Value {
	f := effect.FigureOf(m)
	if m.Rank > 0 {
		if v := swept.Latency(m.Rank, p.Rows...); v.Known() { // it has the bound
			return f.With(v)
		}
	}
	return f.With(results.Value{Samples: p.Values(m.Of)})
}

// Caveats says what the significance tests rest on, and which could not be made.
func Caveats(runs []stats.Run, alpha float64) (notes []string) {
	found, pairs, err := stats.Compare(runs, alpha)
	if err != nil {
		return []string{"no verdict: " + err.Error()}
	}
	for _, m := range stats.Tested() {
		if !slices.ContainsFunc(found, func(d stats.Difference) bool { return d.Figure == m.Name }) {
			name := effect.Readable(m.Name)
			notes = append(notes, name+" was not tested: too few runs acknowledged enough requests")
		}
	}
	first := len(results.Where(stats.Pairs(runs), func(x [2]ladder.Row) bool { return x[0].Started < x[1].Started }))
	if first == 0 || first == pairs {
		notes = append(notes, "one side ran first in every pair, so the difference includes any order effect; use the order A B B A")
	}
	return append(notes, fmt.Sprintf("%d pairs; the false-positive rate is at most %g%%, and a minimum detectable effect is at 80%% power", pairs, 100*stats.Alpha))
}

// Failures names each side that left 1% or more of its requests unacknowledged, because its
// latency then says little.
func Failures(runs iter.Seq[stats.Run]) (notes []string) {
	for _, side := range []string{"A", "B"} {
		var acknowledged, failed float64
		for r := range runs {
			if r.B == (side == "B") {
				acknowledged, failed = acknowledged+r.Achieved*r.MeasureS, failed+float64(r.Failed+r.Unanswered)
			}
		}
		if sent := acknowledged + failed; acknowledged == 0 || failed >= sent/100 {
			notes = append(notes, fmt.Sprintf("%s's requests failed: %.0f of %.0f were acknowledged", side, acknowledged, sent))
		}
	}
	return notes
}
