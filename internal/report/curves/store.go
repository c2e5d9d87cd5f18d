package curves

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/option"
	"raftrig/internal/option/repeat"
	"raftrig/internal/results/saved"
	"raftrig/internal/system/osfile"
	"raftrig/internal/system/owned"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/secret"
	"raftrig/internal/text/textfile"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// A comparison is a folder with these two files, and with a CSV file for each product.
const (
	planFile  = "sweeps.plan"
	chartFile = "chart.svg"
)

const maxPlanBytes = 1 << 20

// plan is the content of a planFile.
type plan struct {
	Name    string   `json:"name"`
	Planned int      `json:"runs_per_product"`
	Command string   `json:"command"`
	Lacks   []string `json:"lacks,omitempty"`
}

// CSV returns the path of a product's rows in a stored comparison.
func (s Set) CSV(product string) string { return filepath.Join(s.Path, product+".csv") }

// Store writes a comparison into the folder Path, and returns the path of its chart.
func (s Set) Store() (chart string, err error) {
	data, err := json.Marshal(plan{s.Name, s.Planned, s.Command, s.Lacks})
	if err = cmp.Or(err, os.MkdirAll(s.Path, 0o755)); err != nil {
		return "", err
	}
	chart = filepath.Join(s.Path, chartFile)
	if err := cmp.Or(record.WriteFile(filepath.Join(s.Path, planFile), append(data, '\n')), s.Draw(chart)); err != nil {
		return "", err
	}
	for _, w := range s.Sweeps {
		err = errors.Join(err, ladder.Write(s.CSV(w.Product), w.Rows))
	}
	return chart, err
}

// Draw writes the chart to an SVG file, unless that is the user's own. The chart names no host.
func (s Set) Draw(path string) error {
	if err := owned.Chart.Check(path); err != nil {
		return err
	}
	return record.WriteFile(path, s.Public().Chart().File())
}

// depth is that of results/compare/TIME-NAME below results.
const depth = 2

// Find returns the sets in CSV files and folders, the newest first. It leaves out closed loops and
// runs with faults, and notes the files that it cannot read.
func Find(paths []string, l zone.Limits) (sets []Set, notes []string) {
	f := finder{limits: l, seen: map[string]bool{}}
	for _, path := range paths {
		f.visit(path, depth)
	}
	slices.SortStableFunc(f.sets, func(a, b Set) int { return b.Started.Compare(a.Started) })
	return f.sets, f.notes
}

type finder struct {
	limits zone.Limits
	seen   map[string]bool
	sets   []Set
	notes  []string
}

// visit reads a file, or a folder with that many levels of folders below it.
func (f *finder) visit(path string, levels int) {
	if filepath.Ext(path) == ".csv" && osfile.IsRegular(path) {
		f.add(f.sweep(path))
		return
	}
	entries, _ := os.ReadDir(path) // any other file has no sweep
	var tables []string
	for _, e := range entries {
		switch below := filepath.Join(path, e.Name()); {
		case filepath.Ext(below) == ".csv" && osfile.IsRegular(below):
			tables = append(tables, below)
		case levels > 0 && e.Type()&(fs.ModeDir|fs.ModeSymlink) != 0 && !strings.HasSuffix(below, saved.RunsSuffix):
			f.visit(below, levels-1)
		}
	}
	if osfile.IsRegular(filepath.Join(path, planFile)) {
		f.add(f.comparison(path, tables))
		return
	}
	for _, table := range tables {
		f.add(f.sweep(table))
	}
}

func (f *finder) add(s Set) {
	if len(s.Sweeps) > 0 {
		f.sets = append(f.sets, s)
	}
}

// again reports whether a path has been visited before.
func (f *finder) again(path string) bool {
	whole, _ := filepath.Abs(path) // without it, a file may be read twice
	defer func() { f.seen[whole] = whole != "" }()
	return f.seen[whole]
}

// read returns no rows for a file that is no rate sweep, or that was read before.
func (f *finder) read(path string) ladder.Ladder {
	if f.again(path) {
		return ladder.Ladder{}
	}
	l, err := ladder.ReadFigures(path)
	if err != nil {
		f.notes = append(f.notes, err.Error())
	}
	if err != nil || slices.ContainsFunc(l.Rows, func(r ladder.Row) bool { return r.Mode != record.OpenLoop || r.Settings["client.faults"] != "" }) {
		return ladder.Ladder{}
	}
	return l
}

func (f *finder) comparison(dir string, tables []string) Set {
	if f.again(dir) {
		return Set{}
	}
	var all []ladder.Ladder
	for _, table := range tables {
		all = append(all, f.read(table))
	}
	p, path := plan{Name: filepath.Base(dir)}, filepath.Join(dir, planFile)
	if data, err := textfile.Read(path, maxPlanBytes); err != nil || json.Unmarshal(data, &p) != nil {
		f.notes = append(f.notes, fmt.Sprintf("%s: not the plan of a comparison, so its command is unknown", path))
	}
	s := Of(p.Name, f.limits, all...)
	s.Path, s.Planned, s.Command, s.Lacks = dir, p.Planned, p.Command, p.Lacks
	return s
}

func (f *finder) sweep(path string) Set {
	s := Of(strings.TrimSuffix(filepath.Base(path), ".csv"), f.limits, f.read(path))
	s.Path = path
	var stored schedule
	if data, err := textfile.Read(textfile.Stem(path)+".plan", maxPlanBytes); err == nil && json.Unmarshal(data, &stored) == nil && s.Sweeps != nil {
		s.Planned = len(stored.Rates) * stored.Repeats
		s.Command, s.Lacks = stored.command(s)
	}
	return s
}

// schedule is the part of a sweep's NAME.plan that says what was asked for.
type schedule struct {
	Rates   []int64  `json:"rates"`
	Repeats int      `json:"repeats"`
	Knobs   []string `json:"knobs"`
}

// QuickWarmup is the least warm-up of a sweep with QUICK.
const QuickWarmup = 2 * time.Second

// command returns the one that repeats a sweep. It is empty without a record, which has the cluster's options.
func (stored schedule) command(s Set) (line string, lacks []string) {
	first := s.Sweeps[0].sample()
	if first == nil {
		return "", nil
	}
	hide, err := record.Hider([]*record.Run{first}, nil, nil)
	if err != nil {
		return "", nil
	}
	given := append([]string{option.RATES.Is(listing.JoinFunc(stored.Rates, ",", ladder.FormatRate)), option.REPEATS.Is(stored.Repeats)}, stored.Knobs...)
	name := renamedRE.ReplaceAllString(s.Name, "")
	if full, quick := strings.CutSuffix(name, option.QuickSuffix); quick && first.Quick {
		// As the user's, the warm-up of QUICK would no longer wait for a steady state.
		name, given = full, append(slices.DeleteFunc(given, func(o string) bool { return o == option.WARMUP.Is(QuickWarmup) }), option.QUICK.Is(1))
	}
	if name != "sweep" {
		given = append(given, option.NAME.Is(name))
	}
	plan := repeat.Plan{Command: "sweep", Product: first.Product, Options: option.Set{}.With(given...).For("sweep"), Running: true, First: first}
	return plan.Line(func(text string) string {
		if secret.IsSealed(text) {
			return ""
		}
		return hide(text)
	})
}

// renamedRE matches what the name of an earlier sweep has gained.
var renamedRE = regexp.MustCompile(`\.\d+$`)
