package report

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/emulation/conditions"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/saved"
	"raftrig/internal/results/table"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

const longName = "hashiraft-with-a-name-that-is-rather-long"

// awkward is a cell that would be a formula, markup, or two cells.
const awkward = `=a|b, "c" <img src=x> *d*`

// workspace has the results of a user who has done one thing of each kind. Their seeds are their minutes.
func workspace(t *testing.T) string {
	dir := t.TempDir()
	store := func(r *record.Run) ladder.Row {
		r.Environment.Hostname = "secret-host"
		path, err := record.Create(filepath.Join(dir, r.Product), r)
		if err != nil {
			t.Fatal(err)
		}
		row := ladder.FromRun(r)
		row.Record, row.Repeat = filepath.Base(path), 1
		return row
	}
	list := func(name string, r *record.Run) {
		if err := ladder.Append(filepath.Join(dir, r.Product, name+".csv"), store(r)); err != nil {
			t.Fatal(err)
		}
	}
	save := func(s saved.Result, subjects []string, runs ...*record.Run) {
		for i, r := range runs {
			s.Runs = append(s.Runs, saved.Run{Subject: subjects[i%len(subjects)], Record: filepath.Join(dir, r.Product, store(r).Record)})
		}
		s.Started, s.Products = runs[0].Started, results.Distinct(runs, func(r *record.Run) string { return r.Product })
		if err := s.Write(filepath.Join(dir, s.Command)); err != nil {
			t.Fatal(err)
		}
	}
	store(syntheticRun("etcd", 300, 11000, 1))
	for i, rate := range []int64{2000, 5000, 8000, 12000} {
		list("k8", trials(longName, rate, rate < 10000, uint64(10+i), 1, shortRun)[0])
	}
	list("faults", with(syntheticRun("nats", 100, 11000, 20), func(r *record.Run) {
		broken := outage()
		r.Script, r.Series, r.Faults, r.Events = "calm kill leader for 5s", broken.Series, broken.Faults, broken.Events
		r.Faults[0].OutageS = 2.5
	}))
	rate := table.Series{Name: "etcd", Points: []table.Point{{Value: table.ConfirmedRate.Number(4000)}}}
	sustained := table.Chart{Kind: table.RateSearch, Panels: []table.Panel{{Series: []table.Series{rate}}}}
	save(saved.Result{Command: "choose", Answer: "etcd sustains 4k", Repeat: "raftrig choose", Charts: []table.Chart{sustained}, Blocks: []saved.Block{{Table: [][]string{{"product", "rate"}, {"etcd", "4k"}}}}},
		[]string{"etcd"}, slices.Concat(trials("etcd", 4000, true, 30, 3), trials("etcd", 8000, false, 33, 1))...)
	save(saved.Result{Command: "ab", Name: "batch", Answer: "B is worse", Problem: "side B is slower", Repeat: "raftrig etcd ab B=stock", Blocks: []saved.Block{
		{Table: [][]string{{"figure", "A", "B", "change", "what"}, {"p50", "1 ms", "2 ms", "+100%", awkward}, {"p99", "-", "4 ms", "-5%", "none"}}}, {Notes: []string{"a note", "  " + awkward}},
	}}, []string{"A", "B"}, syntheticRun("etcd", 1000, 9000, 40), syntheticRun("etcd", 1000, 2000, 41), syntheticRun("etcd", 1000, 900, 42))
	return dir
}

// fullReport adds published results with every part.
func fullReport(t *testing.T, own ...string) *Report {
	figures := t.TempDir()
	for _, preset := range conditions.Presets[1:] {
		for i := range 3 {
			writeRuns(t, figures, comparisonOf(fmt.Sprint("a-long-library-", i), preset, 1, 9e3/float64(1+i))...)
		}
	}
	writeRuns(t, figures, slices.Concat(comparisonOf("b", testPreset, 1, 1e3, setting("profile", "stock")), crashesOf("b", 2))...)
	writeFits(t, figures, testFits())
	r, err := Open(t.Context(), own, Options{Features: features, Published: figures, Reference: published})
	if err != nil || r.Notes != nil {
		t.Fatal(err, r.Notes)
	}
	return r
}

var viewRE = regexp.MustCompile(`(?s)<(?:main|template) data-view="([^"]*)"([^>]*)>(.*?)</(?:main|template)>`)

// viewsOf returns the HTML of each view in a page, by its ID.
func viewsOf(t *testing.T, page string) map[string]string {
	views := map[string]string{}
	for _, m := range viewRE.FindAllStringSubmatch(page, -1) {
		if views[m[1]] = m[3]; strings.Contains(m[2], "data-gzip") {
			packed, err := base64.StdEncoding.DecodeString(m[3])
			z, zipErr := gzip.NewReader(bytes.NewReader(packed))
			if err := errors.Join(err, zipErr); err != nil {
				t.Fatal(err)
			}
			text, _ := io.ReadAll(z)
			views[m[1]] = string(text)
		}
	}
	return views
}

func TestPageOpensWithWhatTheUserDid(t *testing.T) {
	r := fullReport(t, workspace(t))
	titles := results.Map(r.Entries, func(e *result) string { return e.Title })
	if want := []string{"A/B test “batch”: etcd", "Highest rate: etcd", "Faults: nats", "Sweep “k8”: " + longName, "Run 1: etcd at 300/s"}; !slices.Equal(titles, want) {
		t.Fatalf("%q, want %q", titles, want)
	}
	page := html(t, r)
	if home := viewRE.FindStringSubmatch(page)[1]; home != r.Entries[0].ID {
		t.Errorf("the page opens at %s", home)
	}
	views := viewsOf(t, page)
	for i, own := range [][]string{
		{"side B is slower", "p50 of B", "A cross is an INVALID run", "raftrig etcd ab B=stock"},
		{"etcd sustains 4k/s", "SLO p99&lt;20ms", "raftrig choose"},
		{"longest outage of nats was 2.50\u00a0s", "<th>kill leader for 5s", "raftrig nats faults RATE=100"},
		{"p99&lt;20ms", "<th>12k"},
		{"etcd served 300 req/s", "Verdict", "Diagnosis", "raftrig etcd up client stop"},
	} {
		e := r.Entries[i]
		for _, want := range append(own, "<h1>"+e.Title, "2026-01-02 03:", `class="answer">`, `<svg xmlns`, "<table") {
			if !strings.Contains(views[e.ID], want) {
				t.Errorf("%s lacks %s", e.Title, want)
			}
		}
		if strings.Contains(views[e.ID], "a-long-library") {
			t.Errorf("%s has published results", e.Title)
		}
	}
	if sweep := views[r.Entries[3].ID]; strings.Contains(sweep, "300/s") {
		t.Error("the sweep has a run of another command")
	}
}

// The last of so many views are compressed, where a search of the file would not find a host's name.
func TestEveryLinkOpensAView(t *testing.T) {
	dir := workspace(t)
	for seed := range uint64(plainViews) {
		writeRuns(t, dir, syntheticRun("etcd", 100, 1000, 100+seed))
	}
	r := fullReport(t, dir)
	page := html(t, r)
	views := viewsOf(t, page)
	all := page
	for _, text := range views {
		all += text
	}
	for _, m := range regexp.MustCompile(`href="#([^"]*)"`).FindAllStringSubmatch(all, -1) {
		if views[m[1]] == "" && m[1] != resultsTab {
			t.Errorf("no view %s", m[1])
		}
	}
	for _, x := range where(r.Runs, func(x *run) bool { return !x.Published }) {
		for _, want := range []string{"over time", "latency by percentile", "Verdict:", "cause: ", "raftrig " + x.Product + " up client stop"} {
			if !strings.Contains(views[x.ID], want) {
				t.Errorf("%s lacks %s", x.Title(), want)
			}
		}
	}
	for _, unwanted := range []string{"secret-host", "10.0.0.11", dir, "<img"} {
		if strings.Contains(all, unwanted) {
			t.Errorf("the page has %s", unwanted)
		}
	}
	if !strings.Contains(page, " data-gzip>") {
		t.Error("no view is compressed")
	}
}

func TestResultOutlivesItsRecords(t *testing.T) {
	dir := workspace(t)
	if err := errors.Join(os.RemoveAll(filepath.Join(dir, "etcd")), os.WriteFile(filepath.Join(dir, "ab/cut.result"), []byte(`{"command":`), 0o644)); err != nil {
		t.Fatal(err)
	}
	r := build(t, dir)
	if view := viewsOf(t, html(t, r))[r.Entries[0].ID]; !strings.Contains(view, "<td>2\u00a0ms") || len(r.Notes) != 1 || !strings.Contains(r.Notes[0], "cut.result") {
		t.Errorf("notes %q, view %s", r.Notes, view)
	}
}

// The diagnosis counts from the end of the warm-up, and so must the timeline above it.
func TestTimelineHasTheClockOfTheDiagnosis(t *testing.T) {
	c := timelineChart(outage(), false) // the election is 22.01 s after the first request, of which 10 s were the warm-up
	if got := c.X.Format(22); got != "12 s" || !slices.Contains(c.X.Marks, 10) || !strings.HasPrefix(c.Panels[2].Curves[0].Points[0].Tip, "12.0 s: ") {
		t.Errorf("the election is at %s; marks %v", got, c.X.Marks)
	}
	if len(c.Caption) != 1 || !strings.Contains(c.Caption[0], "has a gap") {
		t.Errorf("the gaps have no reason: %q", c.Caption)
	}
}

func TestConditionsAreInWords(t *testing.T) {
	r := syntheticRun("a", 100, 1000, 1)
	r.Cluster.Topology, r.Cluster.Emulated = "netns", true
	r.Conditions = &record.Conditions{RTTUS: []float64{100, 1000, 1000}, SyncUS: []float64{2000}, Congestion: "cubic"}
	if title, _ := placeText(r.Identity()); !strings.Contains(title, "emulated round trip 100\u00a0µs to 1\u00a0ms, sync 2\u00a0ms") || strings.Contains(title, "cubic") {
		t.Error(title)
	}
}

// The page knows neither this command nor its figure.
func TestNewCommandBringsItsTablesAndCharts(t *testing.T) {
	stall := table.Figure{Key: "stall_us", Heading: "longest stall", Unit: table.Microseconds, Format: table.Format{Notation: table.Latency, Marks: table.Relations}}
	rows, series := table.New([]string{"voters"}, stall), table.Series{Name: "etcd"}
	for _, voters := range []float64{3, 5} {
		v := stall.Number(1500 * voters).Bounded(results.AtLeast)
		rows.Add([]string{fmt.Sprint(voters)}, table.Cell{v})
		series.Points = append(series.Points, table.Point{X: voters, Value: v})
	}
	panels := []table.Panel{{Title: "stall", Format: stall.Format, Series: []table.Series{series}}}
	s := saved.Result{Command: "grow", Title: "Growth", Products: []string{"etcd"}, Blocks: blocks(render.Document{rows}), Charts: []table.Chart{
		{Kind: table.Lines, Title: "Stalls by voters", X: table.Axis{Title: "voters", Values: []float64{3, 5}}, Panels: panels},
		{Kind: table.Dots, Title: "Each stall", Panels: panels},
		{Kind: table.Dots, Title: "Damaged"}, {Kind: table.Lines, Title: "Empty"}, {Kind: "of a later release"},
	}}
	dir := t.TempDir()
	if err := s.Write(dir); err != nil {
		t.Fatal(err)
	}
	page := html(t, build(t, dir))
	for _, want := range []string{"<h1>Growth: etcd", "<th>longest stall", "<td>≥7.50\u00a0ms", "Stalls by voters", "Each stall", "lower bound"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
}
