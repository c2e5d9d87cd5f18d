package report

import (
	"cmp"
	"html/template"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"raftrig/internal/fault/faultcost"
	"raftrig/internal/option"
	"raftrig/internal/option/repeat"
	"raftrig/internal/render"
	"raftrig/internal/report/curves"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/results/saved"
	"raftrig/internal/text/plural"
	"raftrig/internal/text/textfile"
)

// result is one thing that the user did: a command with its runs, or a single run.
type result struct {
	saved.Result
	ID, Title string
	// Runs are those whose records or rows the report has, the oldest first.
	Runs []*run
	// Subjects has the side of each run of ab, by its number.
	Subjects map[int]string
	// Drawings are its charts as HTML.
	Drawings []template.HTML
	// complete adds what only the result's own view needs. It is nil for a single run.
	complete func()
	once     sync.Once
}

// kinds names the results of commands. Any other is named after its command.
var kinds = map[string]string{
	"sweep": "Sweep", "compare": "Comparison", "choose": "Highest rate", "ab": "A/B test", "tune": "Tuning",
	"faults": "Faults", "edge": "Edge", "client": "Repeated runs",
}

func newResult(s saved.Result, runs []*run) *result {
	const mostNamed = 4
	of := strings.Join(s.Products, ", ")
	if len(s.Products) > mostNamed {
		of = plural.Count(len(s.Products), "product")
	}
	kind := cmp.Or(s.Title, kinds[s.Command], capital(s.Command))
	if s.Name != "" && s.Name != s.Command {
		kind += " “" + s.Name + "”"
	}
	if len(s.Blocks) > 0 && len(s.Blocks[0].Lines) > 0 && s.Blocks[0].Lines[0] == s.Answer {
		s.Blocks[0].Lines = s.Blocks[0].Lines[1:]
	}
	s.Answer = typeset(sentence(s.Answer))
	slices.SortStableFunc(runs, func(a, b *run) int { return cmp.Compare(a.Started, b.Started) })
	return &result{Result: s, Title: strings.TrimSuffix(kind+": "+of, ": "), Runs: runs}
}

func capital(text string) string {
	for _, first := range text {
		return string(unicode.ToUpper(first)) + strings.TrimPrefix(text, string(first))
	}
	return ""
}

// sentence ends a text with a period. It keeps its first letter, which may be a product's.
func sentence(text string) string { return strings.TrimSuffix(text, ".") + "." }

var (
	relationRE = regexp.MustCompile(`(^|[ (])([<>])= ?(\d)`)
	unitRE     = regexp.MustCompile(`(\d) (us|ms|s|MiB|%)($|[ ,;.)])`)
)

// typeset gives a terminal's figures the signs of a page, and keeps each with its unit.
func typeset(text string) string {
	text = relationRE.ReplaceAllStringFunc(text, strings.NewReplacer("<= ", "≤", "<=", "≤", ">= ", "≥", ">=", "≥").Replace)
	return unitRE.ReplaceAllStringFunc(text, strings.NewReplacer(" us", "\u00a0µs", " ms", "\u00a0ms", " s", "\u00a0s", " MiB", "\u00a0MiB", " %", "%").Replace)
}

// typesetTables prints the result's tables for the page, which is the last step before its template.
func (e *result) typesetTables() {
	for i, b := range e.Blocks {
		e.Blocks[i].Figures, e.Blocks[i].Table = nil, results.Map(b.Printed(), func(row []string) []string { return results.Map(row, typeset) })
	}
}

// When it began; empty where that is not known.
func (e *result) When() string {
	if e.Started.IsZero() {
		return ""
	}
	return e.Started.UTC().Format("2006-01-02 15:04 UTC")
}

// Host describes that of its first run.
func (e *result) Host() string {
	if len(e.Runs) == 0 {
		return ""
	}
	return e.Runs[0].Group.Host
}

// findResults lists what the user did, newest first. A run that belongs to no command is a result of its own.
func (r *Report) findResults(paths, files []string) {
	o := r.options
	own := where(r.Runs, func(x *run) bool { return !x.Published })
	byFile := filesOf(own)
	add := func(e *result) {
		for _, x := range e.Runs {
			x.Entry = e
		}
		r.Entries = append(r.Entries, e)
	}
	stored, problems := o.Features.Results(files, o.Private)
	r.Notes = append(r.Notes, results.Map(problems, error.Error)...)
	for _, s := range stored {
		add(savedResult(s, byFile))
	}
	sets, _ := curves.Find(paths, o.limits()) // reading the runs has noted the same files
	for _, set := range sets {
		add(sweepResult(set.WithRecords(byFile.record), byFile))
	}
	left := func(x *run) bool { return x.Entry == nil && x.Rec != nil }
	for _, runs := range rank.GroupBy(where(own, func(x *run) bool { return left(x) && x.sheet != "" && x.Faults() }), func(x *run) string { return x.sheet }) {
		add(olderFaults(runs))
	}
	for _, x := range where(own, left) {
		r.Entries = append(r.Entries, &result{Result: saved.Result{Started: x.Rec.Started, Answer: x.Answer(), Problem: x.problem()}, ID: x.ID, Title: x.Title()})
	}
	slices.SortStableFunc(r.Entries, func(a, b *result) int { return b.Started.Compare(a.Started) })
	ids := names{}
	for _, e := range slices.Backward(r.Entries) {
		if e.ID == "" && e.Started.IsZero() {
			e.ID = ids.unique(e.Command + " " + e.Name)
		} else if e.ID == "" {
			e.ID = ids.unique(e.Command + " " + e.Started.UTC().Format("20060102T150405"))
		}
	}
}

// names counts the uses of each.
type names map[string]int

// unique returns a label's [fileName], with a number if that is taken.
func (n names) unique(label string) string {
	name := fileName(label)
	if n[name]++; n[name] > 1 {
		return n.unique(name[:min(len(name), 70)] + " " + strconv.Itoa(n[name]))
	}
	return name
}

func savedResult(s saved.Result, byFile runFiles) *result {
	var runs []*run
	sides := map[int]string{}
	for _, named := range s.Runs {
		if x := byFile[absolute(named.Record)]; x != nil {
			if runs = append(runs, x); named.Subject != x.Product {
				sides[x.Number] = named.Subject
			}
		}
	}
	e := newResult(s, runs)
	e.Subjects, e.complete = sides, e.draw
	return e
}

func sweepResult(set curves.Set, byFile runFiles) *result {
	s := saved.Result{Command: "sweep", Name: set.Name, Started: set.Started, Answer: set.Answer(), Repeat: set.Command, Lacks: set.Lacks}
	var runs []*run
	for _, sweep := range set.Sweeps {
		s.Products = append(s.Products, sweep.Product)
		for _, row := range sweep.Rows {
			if x := byFile.run(row); x != nil {
				runs = append(runs, x)
			}
		}
	}
	if len(set.Sweeps) > 1 {
		s.Command = "compare"
	}
	e := newResult(s, runs)
	e.complete = func() {
		e.Drawings, e.Blocks = []template.HTML{set.Chart().HTML()}, blocks(set.Details())
	}
	return e
}

// olderFaults is a fault campaign that has only its CSV file, as earlier releases left it.
func olderFaults(runs []*run) *result {
	slices.Reverse(runs)
	first := runs[0]
	costs := faultcost.Of(records(runs), results.Map(runs, func(x *run) string { return "run " + x.Caption() }))
	name, _, _ := strings.Cut(filepath.Base(textfile.Stem(first.sheet)), ".") // an earlier plan has a number
	options := slices.DeleteFunc(first.Rec.Options(), func(s string) bool {
		v, _ := option.ParseVar(s)
		o := option.Lookup(v.Name)
		return o == nil || o.Group != option.Load || option.In(v.Name, option.MODE, option.SEED, option.MEASURE)
	})
	s := saved.Result{Command: "faults", Name: name, Products: []string{first.Product}, Started: first.Rec.Started, Answer: costs.Answer()}
	plan := repeat.Plan{Command: s.Command, Product: first.Product, First: first.Rec}
	plan.Options = option.Set{}.With(slices.Concat(first.Rec.Cluster.Options, options)...).With(option.REPEATS.Is(len(runs)))
	s.Repeat, s.Lacks = plan.Line(asItIs)
	s.Blocks = blocks(faultcost.Report([]*faultcost.Product{costs}).Document())
	e := newResult(s, runs)
	e.complete = e.draw
	return e
}

func asItIs(text string) string { return text }

func blocks(d render.Document) []saved.Block { return saved.Blocks(d, asItIs) }
