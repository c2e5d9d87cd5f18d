package publish

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/results"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

func publishedSweeps(t *testing.T) sweeps {
	t.Helper()
	all, err := readSweeps(filepath.Join(repository, "figures/conditions/curves.tar.gz"))
	if err != nil || len(all.first) < 3 {
		t.Fatalf("%d products (%v)", len(all.first), err)
	}
	return all
}

// A published curve has three runs per rate and six VALID rates below its knee, and the second set
// finds that knee within one step. The pages must state a miss of that target.
func TestPublishedKnees(t *testing.T) {
	all := publishedSweeps(t)
	for product, first := range all.first {
		second := all.second[product]
		if second == nil || first.Knee.Rate == nil || second.Knee.Rate == nil {
			t.Errorf("%s has the knees %s and %s", product, first.failingCell(), second.failingCell())
			continue
		}
		step := func(rate int64) int {
			return slices.IndexFunc(first.Points, func(p zone.Point) bool { return p.Rate == rate })
		}
		knee := step(*first.Knee.Rate)
		for _, page := range []string{"README.md", "docs/results.md"} {
			off := knee - step(*second.Knee.Rate)
			if stated := bytes.Contains(get(t, repository, page), []byte(product+"'s knee does not repeat")); stated != (off < -1 || off > 1) {
				t.Errorf("%s misstates that %s has the knees %s and %s", page, product, first.failingCell(), second.failingCell())
			}
		}
		valid := results.Where(first.Points[:knee], func(p zone.Point) bool { return 2*len(results.Valid(first.at(p.Rate))) > p.Runs })
		if len(valid) < 6 {
			t.Errorf("%s has %d VALID rates below its knee", product, len(valid))
		}
		for _, p := range slices.Concat(first.Points, second.Points) {
			if p.Runs < 3 {
				t.Errorf("%s has %d runs at %d/s", product, p.Runs, p.Rate)
			}
		}
	}
}

// The README's chart and text give the last rate that passes, which readers take for the capacity. The
// chart says how its runs were made and selected.
func TestKneesChart(t *testing.T) {
	chart, readme := string(get(t, repository, "figures/knees.svg")), strings.ToLower(string(get(t, repository, "README.md")))
	for product, s := range publishedSweeps(t).first {
		rate := ladder.FormatRate(*s.Edge)
		if !s.AtEdge.Passes() || !strings.Contains(chart, fmt.Sprintf(">%s: %s/s, ", product, rate)) {
			t.Errorf("the chart does not label %s with %s", product, rate)
		}
		if !regexp.MustCompile(product + ` (sustains )?` + rate).MatchString(readme) {
			t.Errorf("README.md does not say that %s sustains %s", product, rate)
		}
	}
	for _, want := range []string{"common front end", "own protocol", "after the data were seen"} {
		if !strings.Contains(chart, want) {
			t.Errorf("the chart does not say %q", want)
		}
	}
}

// Runs that the host disturbed would move the knee to their rate.
func TestDisturbedRunsAreNoKnee(t *testing.T) {
	for product, s := range publishedSweeps(t).first {
		dir := t.TempDir()
		runs := slices.Clone(s.runs)
		for range 5 {
			disturbed := *s.at(s.Points[1].Rate)[0]
			disturbed.CarriedOver, disturbed.Verdict = disturbed.Measured.OK/2, record.Verdict{Reasons: []record.Reason{{Code: "overload"}, {Code: "stolen"}}}
			runs = append(runs, &disturbed)
		}
		for i, run := range runs {
			if err := record.Write(filepath.Join(dir, string(rune('a'+i/26))+string(rune('a'+i%26))+".json"), run); err != nil {
				t.Fatal(err)
			}
		}
		got, err := readSweeps(dir)
		if err != nil || got.first[product].highestCell() != s.highestCell() || got.second[product].highestCell() != "not checked" {
			t.Errorf("%s: %+v (%v), want %s", product, got.first[product].Edge, err, s.highestCell())
		}
		break // one product shows it
	}
}

// If the script kept a run that the chart omits, a rate would have fewer than three runs.
func TestScriptReplacesTheDisturbedRuns(t *testing.T) {
	pattern := regexp.MustCompile(`(?m)^disturbed='(.*)'$`).FindSubmatch(get(t, repository, "scripts/measure.sh"))
	if pattern == nil {
		t.Fatal("scripts/measure.sh has no pattern for a disturbed run")
	}
	script := regexp.MustCompile(strings.NewReplacer(`\(`, "(", `\)`, ")", `\|`, "|", `\?`, "?").Replace(string(pattern[1])))
	braft := publishedSweeps(t).first["braft"]
	run, dir := *braft.runs[0], t.TempDir()
	for _, p := range braft.Points[:2] { // a sweep has two rates
		if err := record.Write(filepath.Join(dir, fmt.Sprint(p.Rate, ".json")), braft.at(p.Rate)[0]); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		code   string
		stolen float64
		want   bool
	}{
		{"overload", 0, false}, {"overload", 0.0099, false}, {"overload", 0.01, true}, {"overload", 0.04, true},
		{"overload", 0.2, true}, {"stolen", 0, true}, {"others", 0, true}, {"throttled", 0, true},
	} {
		run.Verdict, run.Hosts = record.Verdict{Reasons: []record.Reason{{Code: c.code}}}, []record.HostShare{{Stolen: c.stolen}}
		if err := record.Write(filepath.Join(dir, "run.json"), &run); err != nil {
			t.Fatal(err)
		}
		read, err := readSweeps(dir)
		if err != nil {
			t.Fatal(err)
		}
		if omitted, replaced := len(read.first["braft"].runs) == 2, script.Match(get(t, dir, "run.json")); omitted != c.want || replaced != c.want {
			t.Errorf("%+v: omitted %t, replaced %t", c, omitted, replaced)
		}
	}
}
