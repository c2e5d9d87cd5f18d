package publish

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/render/cell"
	"raftrig/internal/report/curves"
	"raftrig/internal/results"
	"raftrig/internal/results/archive"
	"raftrig/internal/system/osfile"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// A sweep is one product's runs in one set, and their comfort zone.
type sweep struct {
	curves.Sweep
	runs []*record.Run
}

// sweeps are by product. The chart shows the first set, and the second checks its highest sustained rates.
type sweeps struct{ first, second map[string]*sweep }

// readSweeps reads the archive of the rate sweeps. It omits the runs that the host disturbed, which
// could pass for an overload.
func readSweeps(path string) (sweeps, error) {
	all := sweeps{map[string]*sweep{}, map[string]*sweep{}}
	err := archive.Records(path, func(name string, run *record.Run, err error) error {
		if err != nil || curves.Replaced(run) {
			return err
		}
		set := all.first
		if curves.InSecondSet(name) {
			set = all.second
		}
		set[run.Product] = cmp.Or(set[run.Product], new(sweep))
		set[run.Product].runs = append(set[run.Product].runs, run)
		return nil
	})
	for _, s := range all.list() {
		s.Sweep = curves.OfRuns("", zone.DefaultLimits(), s.runs).Sweeps[0]
	}
	return all, err
}

func (all sweeps) list() []*sweep {
	return slices.AppendSeq(slices.Collect(maps.Values(all.first)), maps.Values(all.second))
}

// knees writes the chart of the rate sweeps and their table, if dir has them, and otherwise the overloads.
func (f files) knees(dir, page string) error {
	path := filepath.Join(dir, curves.Archive)
	if osfile.Absent(path) {
		return f.overloads(dir, page)
	}
	all, err := readSweeps(path)
	if err != nil || len(all.first) == 0 {
		return err
	}
	var runs []*record.Run
	for _, s := range all.list() {
		runs = append(runs, s.runs...)
	}
	f[filepath.Join(dir, "knees.svg")] = all.chart()

	header := []string{"product", "highest sustained rate", "in the second set", "first rate that fails", "share of the CPU there"}
	described := func(product string) record.Identity { return all.first[product].runs[0].Identity() }
	row := func(product string) []string {
		s := all.first[product]
		return []string{cell.Markdown(release(product, s.runs)), s.highestCell(), all.second[product].highestCell(), s.failingCell(), s.cpuCell()}
	}
	return f.table(page, "knees", productTable(header, maps.Keys(all.first), described, row), figures.OriginsOf(runs).Lines())
}

// chart draws the first set.
func (all sweeps) chart() []byte {
	var runs []*record.Run
	for _, product := range slices.Sorted(maps.Keys(all.first)) {
		runs = append(runs, all.first[product].runs...)
	}
	return curves.OfRuns("", zone.DefaultLimits(), runs).PublishedChart().File()
}

func (s *sweep) at(rate int64) []*record.Run {
	return results.Where(s.runs, func(r *record.Run) bool { return r.Knobs.Rate == rate })
}

func (s *sweep) highestCell() string {
	if s == nil {
		return "not checked"
	}
	return s.Highest()
}

func (s *sweep) failingCell() string {
	if s.FirstFailing == nil {
		return "not reached"
	}
	return ladder.FormatRate(s.FirstFailing.Rate) + "/s"
}

// cpuCell has the median share of the first host's CPU time that the runs at the first failing rate used.
func (s *sweep) cpuCell() string {
	if s.FirstFailing == nil {
		return "-"
	}
	var shares []float64
	for _, r := range s.at(s.FirstFailing.Rate) {
		if len(r.Hosts) > 0 {
			shares = append(shares, r.Hosts[0].Run)
		}
	}
	return fmt.Sprintf("%.0f%%", 100*results.Median(shares))
}
