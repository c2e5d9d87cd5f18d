package report

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/internal/catalog"
	"raftrig/internal/emulation/conditions"
	"raftrig/record"
)

var testPreset = conditions.Presets[slices.Index(conditions.PresetNames(), openingPreset)]

// comparisonOf returns the runs that raftrig compare makes of a product whose writes take
// aboveUS longer than the floor. Its throughput still grows at the last load.
func comparisonOf(product string, p conditions.Preset, repeat uint64, aboveUS float64, changes ...func(*record.Run)) (runs []*record.Run) {
	h := hdrhistogram.New(1, 10e9, 3)
	h.RecordValues(int64(p.RTT+p.Sync)+int64(aboveUS*1e3), 5000)
	latency := record.NewDistribution(h, h.Max(), 0, 0)
	template := syntheticRun(product, 1, 1e9, 0)
	for i, rate := range []int64{200, 2000, 10_000, 30_000} {
		r := *template
		r.Cluster.Nodes = slices.Clone(r.Cluster.Nodes)
		for n := range r.Cluster.Nodes {
			r.Cluster.Nodes[n].Zone, r.Cluster.Nodes[n].Settings = "", map[string]string{record.Frontend: record.Common}
		}
		r.Started, r.Series, r.Latency = r.Started.Add(time.Duration(repeat)*time.Hour+time.Duration(i)*time.Minute+p.RTT*1000), nil, latency
		r.Knobs.Rate, r.Knobs.Conns, r.Knobs.Arrival, r.Knobs.Burst = rate, 1, "poisson", 1
		r.Measured = record.Counters{Offered: 30 * rate, OK: 30 * rate}
		r.Cluster.Topology, r.Cluster.Emulated, r.Cluster.Durable = "netns", true, record.Synced
		r.Conditions = &record.Conditions{Preset: p.Name, RTTUS: []float64{float64(p.RTT) / 1e3}, SyncUS: []float64{float64(p.Sync) / 1e3}}
		if i >= 2 {
			r.Knobs.Mode, r.Knobs.Threads, r.Knobs.Rate, r.Knobs.Burst, r.Knobs.Arrival, r.Knobs.MaxInflight = "closed", []int{256, 1024}[i-2], 0, 0, "", 0
		}
		for _, change := range changes {
			change(&r)
		}
		runs = append(runs, &r)
	}
	return runs
}

func withPublished(t *testing.T, figures string, paths ...string) *Report {
	t.Helper()
	r, err := Open(t.Context(), paths, Options{Features: features, Published: figures})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func opening(r *Report) *board {
	c := cmp.Or(r.Comparison, r.Published)
	return c.Choices[c.Selected].Boards[0]
}

// describe lists the last column with that head, class by class.
func describe(b *board, head string) string {
	column := -1
	for i, c := range b.Columns {
		if c.Heading == head {
			column = i
		}
	}
	if column < 0 {
		return "no column " + head
	}
	var classes []string
	for _, class := range b.Classes {
		var rows []string
		for _, row := range class.Rows {
			e := row.Entries[column]
			if rows = append(rows, row.Product+" "+e.Text()); e.Place > 0 {
				rows[len(rows)-1] += " " + e.Standing()
			}
		}
		classes = append(classes, strings.Join(rows, "; "))
	}
	return strings.ReplaceAll(strings.Join(classes, " | "), "\u00a0", " ")
}

func writeArchive(t *testing.T, path string, runs ...*record.Run) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	zipped := gzip.NewWriter(f)
	w := tar.NewWriter(zipped)
	for i, r := range runs {
		data, errEncode := json.Marshal(r)
		errHeader := w.WriteHeader(&tar.Header{Name: fmt.Sprint(i, ".json"), Size: int64(len(data)), Mode: 0o644})
		_, errData := w.Write(data)
		err = errors.Join(err, errEncode, errHeader, errData)
	}
	if err := errors.Join(err, w.Close(), zipped.Close(), f.Close()); err != nil {
		t.Fatal(err)
	}
}

func invalid(r *record.Run) {
	r.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "others", Text: "other processes"}}}
}

func crashesOf(product string, outageS float64, changes ...func(*record.Run)) []*record.Run {
	return trials(product, 500, true, 1, 1, append(changes, func(r *record.Run) {
		r.Script, r.Cluster.Durable = "calm kill leader for 5s", record.Written
		r.Faults = slices.Repeat([]record.Fault{{Line: r.Script, OutageS: outageS}}, 9)
	})...)
}

// Whatever would change a figure keeps runs out of each other's medians.
func TestBoardsPoolNothingUnlike(t *testing.T) {
	withProducts(t, catalog.Product{Name: "system", Class: catalog.System})
	figures, own := t.TempDir(), t.TempDir()
	oneCore := func(r *record.Run) { r.Environment.CoresAllowed = 1 }
	writeArchive(t, filepath.Join(figures, "conditions/fit.tar.gz"), slices.Concat(
		comparisonOf("a", testPreset, 0, 70e3, program("older")),
		comparisonOf("a", testPreset, 1, 8e3), comparisonOf("a", testPreset, 2, 2e3), comparisonOf("a", testPreset, 3, 3e3),
		comparisonOf("a", testPreset, 4, 90e3, invalid), comparisonOf("a", testPreset, 5, 50e3, oneCore), comparisonOf("a", testPreset, 6, 40e3, setting("profile", "stock")),
		comparisonOf("b", testPreset, 1, 6e3), comparisonOf("c", testPreset, 1, 18e3), comparisonOf("d", testPreset, 1, 1e3, invalid),
		comparisonOf("e", testPreset, 1, 1e3, func(r *record.Run) { r.Proof.State = record.Violated }),
		comparisonOf("system", testPreset, 1, 1e3, native), comparisonOf("a", conditions.Presets[0], 7, 1e3))...)
	writeRuns(t, figures, slices.Concat(crashesOf("a", 2), crashesOf("c", 4), crashesOf("system", 6, native), crashesOf("b", 9, setting("profile", "stock")))...)
	if err := os.WriteFile(filepath.Join(figures, "a.json"), []byte(`{"product":"a"}`), 0o644); err != nil {
		t.Fatal(err)
	}
	writeRuns(t, own, comparisonOf("a", testPreset, 0, 28e3)...)

	check := func(b *board, head, want string) {
		t.Helper()
		if got := describe(b, head); got != want {
			t.Errorf("%s, %s:\n got %s\nwant %s", b.Settings, head, got, want)
		}
	}
	r := withPublished(t, figures, own)
	var names []string
	for _, c := range slices.Concat(r.Comparison.Choices, r.Published.Choices) {
		names = append(names, c.Name)
	}
	if want := []string{testPreset.Name, conditions.Presets[0].Name, testPreset.Name}; !slices.Equal(names, want) || r.Notes != nil {
		t.Fatalf("%q, want %q; notes %q", names, want, r.Notes)
	}
	check(opening(r), "p50", "a 50 ms")
	check(opening(r), "failover", "no column failover")
	boards := r.Published.Choices[1].Boards
	if len(boards) != 3 {
		t.Fatalf("%d boards, want the main one, stock and one core", len(boards))
	}
	check(boards[0], "p50", "a 25 ms tied best; b 28 ms tied best; c 40 ms 3rd; d INVALID; e - | system 23 ms")
	check(boards[0], "p99", "a 25 ms; b 28 ms; c 40 ms; d INVALID; e - | system 23 ms")
	check(boards[0], "ceiling", "a at least 30k/s; b at least 30k/s; c at least 30k/s; d INVALID; e - | system at least 30k/s")
	check(boards[0], "failover", "a 2.0 s best; b not measured; c 4.0 s 2nd; d not measured; e - | system 6.0 s")
	check(boards[1], "p50", "a 72 ms")
	check(boards[2], "p50", "a 62 ms")
	if got := []string{boards[1].Settings, boards[2].Settings}; !slices.Equal(got, []string{"tuned, synced, cores allowed 1", "stock, synced"}) {
		t.Errorf("settings %q", got)
	}
	if row := boards[0].Classes[0].Rows[0]; row.Version != "v1.2.3" || row.Entries[1].Spread.String() != "24 to 30, 3 of 4 runs" {
		t.Errorf("version %q, spread %q", row.Version, row.Entries[1].Spread)
	}
	if rows := r.Published.Failovers().Rows; len(rows) != 4 || r.Comparison.Failovers() != nil {
		t.Errorf("failover times: %+v", rows)
	}
	for _, g := range r.Groups {
		if slices.ContainsFunc(g.runs, func(x *run) bool { return x.Published != g.runs[0].Published }) {
			t.Errorf("%s has runs of both sources", g.Title)
		}
	}
	if d := r.Published.Distances; len(d) != 1 || r.Comparison.Distances != nil || !strings.Contains(string(d[0].Classes[0].Charts[0]), "a at a round trip of 20 ms: p50 25") {
		t.Errorf("%d charts against the round trip, want the published runs only", len(d))
	}

	// Without runs of the user's, the page opens at the preset and not at the newest run. No link leads into an archive.
	r = withPublished(t, figures)
	check(opening(r), "p50", describe(boards[0], "p50"))
	if err := r.Write(filepath.Join(figures, "page.html")); err != nil {
		t.Fatal(err)
	}
	for _, x := range r.Runs {
		if _, err := os.Stat(filepath.Join(figures, x.recordLink)); err != nil {
			t.Error(err)
		}
	}
}

// The columns follow the user's loads, and throughput is ranked only on hosts of the nodes' own.
func TestBoardColumns(t *testing.T) {
	heads := func(b *board) (all []string) {
		for _, c := range b.Columns {
			all = append(all, c.Heading+" "+c.Load)
		}
		return all
	}
	faster := func(r *record.Run) { r.Knobs.Rate = r.Knobs.Rate * 5 / 2 }
	b := opening(reportOf(t, comparisonOf("a", testPreset, 1, 1e3), comparisonOf("a", testPreset, 2, 1e3, faster)))
	if want := []string{"p50 at 500/s", "p50 at 5k/s", "p99 at 5k/s", "ceiling closed loop"}; !slices.Equal(heads(b), want) {
		t.Errorf("%q, want %q", heads(b), want)
	}
	for topology, want := range map[string]string{loopback: "a 10k/s; b 20k/s", "single_az": "b 20k/s best; a 10k/s 2nd"} {
		closed := func(r *record.Run) {
			r.SLO, r.Cluster.Topology = nil, topology
			r.Knobs.Mode, r.Knobs.Threads, r.Knobs.Rate = "closed", 100, 0
		}
		if got := describe(opening(reportOf(t, trials("a", 10_000, true, 1, 1, closed), trials("b", 20_000, true, 1, 1, closed))), "throughput"); got != want {
			t.Errorf("%s: %s, want %s", topology, got, want)
		}
	}
}

// Damaged published files cost notes, not the page.
func TestDamagedFigures(t *testing.T) {
	figures := t.TempDir()
	writeArchive(t, filepath.Join(figures, "conditions/fit.tar.gz"), syntheticRun("a", 100, 1000, 1), with(syntheticRun("a", 100, 1000, 2), func(r *record.Run) { r.Knobs.Rate = 0 }))
	for _, name := range []string{"conditions/stock.tar.gz", "conditions/fits.jsonl"} {
		if err := os.WriteFile(filepath.Join(figures, name), []byte("{"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if r := withPublished(t, figures); len(r.Runs) != 1 || len(r.Notes) != 3 || r.Calculator != nil || !strings.Contains(html(t, r), "3 files could not be read") {
		t.Errorf("%d runs, notes %q", len(r.Runs), r.Notes)
	}
	if _, err := Open(t.Context(), nil, Options{Features: features, Published: filepath.Join(figures, "none")}); err == nil {
		t.Error("a folder that is missing is no error")
	}
}

// Names and versions are text in the tables, the charts and the calculator's data.
func TestBoardsEscape(t *testing.T) {
	const evil = `</title></script><img src=x>`
	figures, fits := t.TempDir(), testFits()
	for _, p := range conditions.Presets[:2] {
		p.Name += evil
		writeRuns(t, figures, comparisonOf(evil, p, 1, 1e3, func(r *record.Run) { r.Cluster.Versions = map[string]string{evil: evil} })...)
	}
	fits[0].Product, fits[0].Setup.Version, fits[0].Workload.Host = evil, evil, evil
	writeFits(t, figures, fits)
	r := withPublished(t, figures)
	if page := html(t, r); strings.Contains(page, "<img") || r.Published.Distances == nil || r.Calculator == nil {
		t.Error("the page has the text as markup, or lacks a part")
	}
}
