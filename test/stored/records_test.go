package stored

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/analysis/predict"
	"raftrig/internal/analysis/tuning"
	"raftrig/internal/fault"
	"raftrig/internal/results/archive"
	"raftrig/internal/results/saved"
	"raftrig/internal/study/hostspeed"
	"raftrig/internal/text/secret"
	"raftrig/record"
	"raftrig/record/history"
	"raftrig/sweep/ladder"
)

// flatten returns every value of a JSON document by its path.
func flatten(document []byte) map[string]any {
	var root any
	if err := json.Unmarshal(document, &root); err != nil {
		panic(fmt.Sprintf("%v: %s", err, document))
	}
	all := map[string]any{}
	var walk func(string, any)
	walk = func(path string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for key, child := range v {
				walk(path+"."+key, child)
			}
		case []any:
			for i, child := range v {
				walk(fmt.Sprintf("%s[%d]", path, i), child)
			}
		default:
			all[path] = v
		}
	}
	walk("", root)
	return all
}

func fixtures(t *testing.T, patterns ...string) []string {
	t.Helper()
	return matching(t, "testdata", patterns...)
}

func matching(t *testing.T, dir string, patterns ...string) (all []string) {
	t.Helper()
	for _, pattern := range patterns {
		files := must(filepath.Glob(filepath.Join(dir, pattern)))
		if len(files) == 0 {
			t.Fatalf("no fixture matches %s", pattern)
		}
		all = append(all, files...)
	}
	return all
}

// unpacked returns the files of an archive of testdata that match the patterns.
func unpacked(t *testing.T, archive string, patterns ...string) []string {
	t.Helper()
	c := &checkout{t: t, dir: t.TempDir()}
	c.unpack(archive)
	return matching(t, c.dir, patterns...)
}

var plainHashRE = regexp.MustCompile(`((?:command|config|config-options)-hash(?:=|": ?"))([0-9a-f]{16})`)

// keyed returns a stored file with the hashes that a run with the same settings records today.
func keyed(stored []byte) []byte {
	return plainHashRE.ReplaceAllFunc(stored, func(setting []byte) []byte {
		m := plainHashRE.FindSubmatch(setting)
		return []byte(string(m[1]) + secret.Digest(string(m[2])))
	})
}

// keepsValues fails unless what was read from a document, written again, has every value under its key.
func keepsValues(t *testing.T, name string, document []byte, read any) {
	t.Helper()
	got := flatten(must(json.Marshal(read)))
	for path, want := range flatten(document) {
		zero := want == nil || want == "" || want == 0.0 || want == false
		if value, ok := got[path]; ok && value != want || !ok && !zero {
			t.Errorf("%s: %s is %v, was %v", name, path, value, want)
		}
	}
}

func TestRecordsOpenWhole(t *testing.T) {
	for _, file := range slices.Concat(fixtures(t, "88d88e6/*.json", "5c05397/hashiraft/*.json"),
		unpacked(t, "3391215/results.tar.gz", "*/*/*.json"), unpacked(t, "3391215/figures.tar.gz", "*/*/*.json"),
		unpacked(t, "d9af7b7/results.tar.gz", "*/*/*.json"), unpacked(t, "d9af7b7/figures.tar.gz", "*/*/*.json.gz"),
		unpacked(t, "aefe450/results.tar.gz", "*/*/*.json", finding+"original/*.json"), unpacked(t, "aefe450/figures.tar.gz", "*/*/*.json.gz"),
		unpacked(t, "1ecc5123/results.tar.gz", "*/*/*.json", finding+"original/*.json"), unpacked(t, "1ecc5123/figures.tar.gz", "*/*/*.json.gz"),
		unpacked(t, "ff81f9e2/results.tar.gz", "*/*/*.json", finding+"original/*.json"), unpacked(t, "94dcb75d/results.tar.gz", "*/*/*.json")) {
		run, err := record.Read(file)
		if err != nil {
			t.Error(err)
			continue
		}
		keepsValues(t, file, keyed(contents(file)), run)
	}
}

// The stored kind and status of a step keep their meaning, whatever its text says.
func TestTypedFaults(t *testing.T) {
	run := must(record.Read(unpacked(t, "1ecc5123/results.tar.gz", "results/kinds/*.json")[0]))
	type step struct {
		kind   fault.Kind
		status record.FaultStatus
	}
	var got []step
	for _, f := range run.Faults {
		if f.Line = "reworded"; f.Err != "" {
			f.Err = "reworded"
		}
		got = append(got, step{fault.Kind(f.Kind()), f.Status()})
	}
	want := []step{
		{fault.Transfer, record.FaultClientStalled}, {fault.Restart, record.FaultInjected}, {fault.Cut, record.FaultInjected},
		{fault.Delay, record.FaultInjected}, {fault.Lose, record.FaultInjected}, {fault.Slow, record.FaultInjected},
		{fault.Pause, record.FaultInjected}, {fault.Cut, record.FaultNoEffect}, {fault.Kill, record.FaultDuringOutage},
		{fault.Transfer, record.FaultInjected},
	}
	if !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

// inFigures returns the matching files of the releases that published archives and fits.
func inFigures(t *testing.T, pattern string) (all []string) {
	for _, release := range []string{"d9af7b7", "aefe450", "1ecc5123"} {
		all = append(all, unpacked(t, release+"/figures.tar.gz", "figures/"+pattern)...)
	}
	return all
}

func TestArchivesOpenWhole(t *testing.T) {
	for _, file := range inFigures(t, "conditions/*.tar.gz") {
		c := &checkout{t: t, dir: t.TempDir()}
		c.run("tar", "--no-same-owner", "-xzf", file)
		var visited []string
		err := archive.Records(file, func(name string, run *record.Run, err error) error {
			if err == nil {
				visited = append(visited, c.path(name))
				keepsValues(t, name, contents(c.path(name)), run)
			}
			return err
		})
		if want := matching(t, c.dir, "*/*/*.json"); err != nil || !slices.Equal(visited, want) {
			t.Errorf("read %q, want %q: %v", visited, want, err)
		}
	}
}

func TestFitsOpenWhole(t *testing.T) {
	for _, file := range inFigures(t, predict.File) {
		lines := slices.Collect(bytes.Lines(contents(file)))
		fits, err := predict.Load(file)
		if err != nil || len(fits) != len(lines) {
			t.Fatalf("%d fits, want %d: %v", len(fits), len(lines), err)
		}
		for i, fit := range fits {
			keepsValues(t, fit.Product, lines[i], fit)
		}
	}
}

func TestTuningResultsOpenWhole(t *testing.T) {
	for _, file := range unpacked(t, "ff81f9e2/results.tar.gz", "results/*/*.tuning") {
		keepsValues(t, file, contents(file), must(tuning.Read(file)))
	}
}

// A saved result keeps its values and finds its records.
func TestSavedResultsOpenWhole(t *testing.T) {
	for _, file := range slices.Concat(unpacked(t, "94dcb75d/results.tar.gz", "results/*/*"+saved.Suffix), unpacked(t, "defb9d82/saved.tar.gz", "*/*/*"+saved.Suffix)) {
		r := must(saved.Read(file))
		for i, run := range r.Runs {
			if _, err := record.Read(run.Record); err != nil {
				t.Error(err)
			}
			r.Runs[i].Record = must(filepath.Rel(filepath.Dir(file), run.Record))
		}
		keepsValues(t, file, contents(file), r)
	}
}

func TestCalibrationsOpen(t *testing.T) {
	got, err := hostspeed.Published(unpacked(t, "1ecc5123/figures.tar.gz", "figures")[0])
	if want := (hostspeed.Calibration{WriteUS: 380, Cores: 2}); err != nil || got != want {
		t.Errorf("%+v, want %+v: %v", got, want, err)
	}
}

func TestCSVOpensWhole(t *testing.T) {
	sheets := []string{"results/hashiraft/sweep.csv", "results/hashiraft/faults.csv"}
	for _, file := range slices.Concat(fixtures(t, "88d88e6/*.csv", "5c05397/hashiraft/*.csv"),
		unpacked(t, "3391215/results.tar.gz", sheets...), unpacked(t, "d9af7b7/results.tar.gz", sheets...),
		unpacked(t, "aefe450/results.tar.gz", append(sheets, finding+"original/round.csv")...),
		unpacked(t, "1ecc5123/results.tar.gz", append(sheets, finding+"original/round.csv")...),
		unpacked(t, "ff81f9e2/results.tar.gz", append(sheets, finding+"original/round.csv")...),
		unpacked(t, "94dcb75d/results.tar.gz", "results/etcdraft/*.csv")) {
		cells := must(csv.NewReader(bytes.NewReader(keyed(must(os.ReadFile(file))))).ReadAll())
		l, err := ladder.ReadCSV(file)
		if err != nil || len(l.Rows) != len(cells)-1 {
			t.Errorf("%s: %d rows, %v", file, len(l.Rows), err)
			continue
		}
		// Rows that are written again have every cell of the old file.
		again := filepath.Join(t.TempDir(), "again.csv")
		slices.SortFunc(l.Rows, func(a, b ladder.Row) int { return a.Line - b.Line })
		for _, row := range l.Rows {
			if _, err := record.Read(row.RecordPath()); err != nil {
				t.Error(err)
			}
			if err := ladder.Append(again, row); err != nil {
				t.Fatal(err)
			}
		}
		got := must(csv.NewReader(bytes.NewReader(must(os.ReadFile(again)))).ReadAll())
		for i, name := range cells[0] {
			column := slices.Index(got[0], name)
			if column < 0 && strings.Contains(file, "88d88e6") && name == "log" {
				continue // 5c05397 calls it durable
			}
			for row := 1; row < len(cells); row++ {
				if want := cells[row][i]; column < 0 || want != "" && filepath.Base(got[row][column]) != filepath.Base(want) {
					t.Errorf("%s:%d: %s was %q, and is lost or changed in\n%q", file, row+1, name, want, got)
				}
			}
		}
	}
}

func TestHistoriesOpenWhole(t *testing.T) {
	for _, file := range slices.Concat(fixtures(t, "5c05397/hashiraft/*.history.gz"),
		unpacked(t, "d9af7b7/results.tar.gz", "results/one/*.history.gz"), unpacked(t, "aefe450/results.tar.gz", "results/one/*.history.gz"),
		unpacked(t, "1ecc5123/results.tar.gz", "results/one/*.history.gz"), unpacked(t, "ff81f9e2/results.tar.gz", "results/one/*.history.gz")) {
		run := must(record.Read(strings.TrimSuffix(file, ".history.gz") + ".json"))
		h, err := history.Open(file)
		if err != nil {
			t.Error(err)
			continue
		}
		// The release has counted the operations in the record.
		want := regexp.MustCompile(`(\d+) operations`).FindStringSubmatch(run.Proof.Text)[1]
		if keys, violation := h.Check(); strconv.Itoa(len(h.Ops)) != want || keys != 10 || violation != nil {
			t.Errorf("%s: %d operations on %d keys, want %s on 10; violation %v", file, len(h.Ops), keys, want, violation)
		}
	}
}

// variablePart matches what differs between runs in a key's path: an index, or a module's name.
var variablePart = regexp.MustCompile(`\[\d+\]|(\.[Bb]uild)\..*`)

// occasionalKeys depend on what a watch happens to see, so a new run may lack them. A signal has
// a peer only if a reading coincides with an open connection. A busy host may get another cause,
// and not every cause has evidence beside its summary.
var occasionalKeys = []string{".observed.signals[].peer", ".diagnosis.causes[].evidence[]"}

// hasKeys fails unless a command's JSON has every key that the release printed.
func hasKeys(t *testing.T, fixture, document string) {
	t.Helper()
	keys := func(document []byte) map[string]bool {
		all := map[string]bool{}
		for path := range flatten(document) {
			all[variablePart.ReplaceAllString(path, "$1[]")] = true
		}
		return all
	}
	got := keys([]byte(document))
	for path := range keys(contents(filepath.Join("testdata", fixture))) {
		if !got[path] && !slices.Contains(occasionalKeys, path) {
			t.Errorf("%s: the key %s is gone", fixture, path)
		}
	}
}

func TestCommandsReadStoredResults(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.copy("old", "88d88e6")
	c.copy("hashiraft/results", "5c05397/hashiraft")
	for _, file := range append(must(filepath.Glob(c.path("old/*.json"))), must(filepath.Glob(c.path("hashiraft/results/*-open-400.json")))...) {
		contains(t, c.run(bin("raftrig"), "record", "show", file), "offered", "answered", "verdict: ")
		for _, command := range []string{"table", "costs", "bench"} {
			contains(t, c.run(bin("raftrig"), "record", command, file), "hashi")
		}
	}
	run := must(filepath.Glob(c.path("hashiraft/results/*-open-400.json")))[0]
	contains(t, c.run(bin("raftrig"), "record", "history", "-key", "1", "-draw", "page.html", run), "linearizable")
	contains(t, c.run(bin("raftrig"), "record", "history", "-key", "1", "-jepsen", run), ":invoke")
	// The run is INVALID, so it is refused, but not for contradicting itself.
	if out, _ := c.command(bin("raftrig"), "record", "submit", run).CombinedOutput(); !strings.Contains(string(out), "others") || strings.Contains(string(out), "contradiction") {
		t.Errorf("record submit: %s", out)
	}
	contains(t, c.run(bin("raftrig"), "sweep", "zone", "old/old.csv"), "hashiraft", "400")
	// The release found a zone on runs of 200 and 400 requests, which have no p99. Longer ones do.
	contains(t, c.run(bin("raftrig"), "sweep", "zone", "hashiraft/results/sweep.csv"), "not decided")
	c.write("hashiraft/results/long.csv", regexp.MustCompile(`(?m)^((?:[^,]*,){8})1,`).ReplaceAllString(c.read("hashiraft/results/sweep.csv"), "${1}60,"))
	hasKeys(t, "5c05397/json/zone.json", c.run(bin("raftrig"), "sweep", "zone", "-format", "json", "hashiraft/results/long.csv"))
	hasKeys(t, "5c05397/json/faults.json", c.run(bin("raftrig"), "sweep", "faults", "-format", "json", "hashiraft/results/faults.csv"))
	c.run(bin("raftrig"), "sweep", "report", "-o", "report.html", "old", "hashiraft/results")
	contains(t, c.read("report.html"), "kill leader for 1s")
}

func TestVersionKeys(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	for _, fixture := range fixtures(t, "*/json/version.json") {
		hasKeys(t, strings.TrimPrefix(fixture, "testdata/"), c.run(bin("raftrig"), "version", "FORMAT=json"))
	}
}
