package curves

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/archive"
	"raftrig/record"
)

// find reads files whose rows begin with the product and the rate.
func find(t *testing.T, files map[string]string) ([]Set, []string) {
	const header = "product,offered,achieved,p50_us,p99_us,verdict,bounds,slo,slo_percentile,slo_us,server,mode,dropped,measure_s,burst\n"
	dir := t.TempDir()
	for name, text := range files {
		if filepath.Ext(name) == ".csv" {
			text = header + strings.ReplaceAll(text, "\n", ",open,0,10,1\n")
		}
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return Find([]string{dir, dir}, zone.DefaultLimits())
}

func matches(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)" + pattern).MatchString(text) {
			t.Errorf("expected %s in:\n%s", pattern, text)
		}
	}
}

func TestMarksSayWhatAPointIs(t *testing.T) {
	sets, notes := find(t, map[string]string{"a/k8.csv": `a,1000,1000,500,900,VALID,,,,,
a,1000,1000,510,910,VALID,,,,,
a,1000,1000,900,2000,INVALID others,,,,,
a,2000,2000,500,900,VALID,p99 at most,,,,
a,3000,3000,500,9000,VALID,,,,,
a,4000,3000,900,5000000,INVALID achieved,p99 at least,,,,
`})
	if len(sets) != 1 || notes != nil {
		t.Fatalf("%d sets, notes %q", len(sets), notes)
	}
	c := sets[0].Chart()
	all := c.Panels[0].Curves
	p99 := slices.IndexFunc(all, func(c chart.Curve) bool { return c.Name == "p99" })
	kind := func(p chart.Point) chart.Point {
		return chart.Point{Y: p.Y, Bound: p.Bound, Invalid: p.Invalid, Hollow: p.Hollow, Ring: p.Ring}
	}
	want := []chart.Point{
		{Y: 2000, Invalid: true}, // the single run
		{Y: 910}, {Y: 900, Bound: results.AtMost, Ring: true}, {Y: 9000, Hollow: true}, {Y: 5e6, Bound: results.AtLeast, Invalid: true, Hollow: true},
	}
	if got := results.Map(append(all[p99-1].Points, all[p99].Points...), kind); !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
	matches(t, string(c.File()), ">comfort zone to 2k/s<", ">does not pass<", ">upper bound<", ">lower bound<", ">INVALID<")
}

// A rate that fails by p99.9 would otherwise look good in the table and the chart.
func TestPercentilesOfTheSLOAreShown(t *testing.T) {
	sets, notes := find(t, map[string]string{
		"c/sweeps.plan": `{"name":"memo"}`,
		"c/a.csv":       "a,1000,1000,500,900,VALID,,met,write.p99.9,4000,frontend=common\na,2000,2000,500,900,VALID,,missed,write.p99.9,70000,frontend=common\n",
		"c/b.csv":       "b,1000,1000,500,900,VALID,,met,write.p99.9,3000,\nb,2000,2000,500,900,VALID,,met,write.p99.9,,\n",
	})
	if len(sets) != 1 || notes != nil || sets[0].Name != "memo" {
		t.Fatalf("%d sets, notes %q", len(sets), notes)
	}
	// The whole system is not ranked above the library.
	matches(t, sets[0].Document().Text(0), `within the SLO: behind raftrig's common front end, a 1k/s; with its own protocol, b at least 2k/s\.$`,
		`^a .* 0.5 / 0.9 / 70 fails$`, `^b .* 0.5 / 0.9 / -$`, `are p50 / p99 / write.p99.9 in ms`)
	matches(t, string(sets[0].Chart().File()), `>write.p99.9 \(log\)<`, "a at 2k/s: write.p99.9 70.0")
	sets[0].Sweeps = sets[0].Sweeps[:1]
	matches(t, sets[0].Document().Text(0), "median write.p99.9", `70.0 ms +fails`)
}

// A Go library has no protocol of its own.
func TestGatewayIsNamed(t *testing.T) {
	sets, _ := find(t, map[string]string{"sweeps.plan": "{}", "a.csv": "hashiraft,1000,1000,500,900,,,,,,\n", "b.csv": "etcd,1000,1000,500,900,,,,,,\n"})
	matches(t, sets[0].Answer(), "behind raftrig's gRPC gateway, hashiraft at least 1k/s; with its own protocol, etcd ")
}

func TestBadFilesAreNoted(t *testing.T) {
	const row = "a,1000,1000,500,900,,,,,,\n"
	sets, notes := find(t, map[string]string{"bad.csv": "a,x,1,1,1,,,,,,\n", "c/sweeps.plan": "{", "c/a.csv": row, "a/one.csv": row, "a/one.plan": "[", "a/tune.runs/x.csv": row})
	if len(sets) != 2 || len(notes) != 2 {
		t.Fatalf("%d sets, notes %q", len(sets), notes)
	}
	matches(t, strings.Join(notes, "\n"), `bad.csv:2: `, "sweeps.plan: not the plan")
	if chart := string(sets[0].Chart().File()); strings.Contains(chart, "NaN") || sets[0].Command != "" {
		t.Errorf("%q, %s", sets[0].Command, chart)
	}
}

func TestSharedTextsNameNoHost(t *testing.T) {
	const host = "db7.corp.example"
	var runs []*record.Run
	err := archive.Records("../../../figures/conditions/curves.tar.gz", func(name string, run *record.Run, err error) error {
		if err == nil && strings.Contains(name, "first-1/aeron/") {
			run.Cluster.Nodes[0].Addr, run.Cluster.Topology = host+":9000", "near "+host
			run.Verdict.Limits["max-others"] = "1"
			runs = append(runs, run)
		}
		return err
	})
	s, path := OfRuns("x", zone.DefaultLimits(), runs), filepath.Join(t.TempDir(), "x.svg")
	if err != nil || !strings.Contains(string(s.Chart().File()), host) {
		t.Fatalf("the test's host is not in the private chart (%v)", err)
	}
	if err := s.Draw(path); err != nil {
		t.Fatal(err)
	}
	file, _ := os.ReadFile(path)
	for _, text := range []string{string(file), s.Public().Document().Text(0)} {
		if matches(t, text, "relaxed limits: max-others=1"); strings.Contains(text, host) {
			t.Errorf("the host is in:\n%s", text)
		}
	}
}
