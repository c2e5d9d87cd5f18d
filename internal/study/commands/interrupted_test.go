package commands

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/analysis/predict"
	"raftrig/internal/dev/sim"
	"raftrig/internal/dev/simtest"
	"raftrig/internal/render"
	"raftrig/internal/report"
	runreport "raftrig/internal/report/summary"
	"raftrig/internal/results"
	"raftrig/internal/study/pagedata"
	"raftrig/internal/system/exit"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// stoppedRun simulates a run with 1 s of warm-up and a window of 2 s, which an error aborts
// at a time, unless that is 0. byUser makes that Ctrl-C, which differs only in naming no error.
func stoppedRun(t *testing.T, mode loadgen.Mode, latency, at time.Duration, byUser bool) *record.Run {
	run := simtest.Play(t, loadgen.Config{Mode: mode, Threads: 4, Rate: 1000, Arrival: loadgen.Poisson, Burst: 1, MaxInflight: 1000, Lanes: 1, Size: 64,
		Warmup: time.Second, Measure: 2 * time.Second, DrainTimeout: time.Second, Seed: 1,
	}, sim.Script{Latency: func(int, int64) int64 { return int64(latency) }, Fault: int64(at)})
	if byUser {
		run.Rig.Fault = ""
		run.Verdict = loadgen.Judge(run, loadgen.DefaultLimits())
	}
	ok := record.Property{Result: record.Passed}
	run.Product, run.Started, run.Proof = "p", run.Started.Add(at), record.Proof{State: record.Held, Writes: ok, Replicas: ok, History: ok}
	run.Cluster.Nodes, run.Conditions = []record.Node{{ID: 1}, {ID: 2}, {ID: 3}}, &record.Conditions{RTTUS: []float64{400}}
	return run
}

func storeRun(t *testing.T, path string, run *record.Run) string {
	data, err := json.Marshal(run)
	if err == nil {
		err = os.WriteFile(path, data, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func analyze(t *testing.T, args ...string) outcome {
	var stdout, stderr strings.Builder
	status := runLine(t.Context(), t.TempDir(), append([]string{"sweep"}, args...), &stdout, &stderr, nil)
	return outcome{t, status, stdout.String(), stderr.String()}
}

// expectReadable checks the outputs of one record.
func expectReadable(t *testing.T, path string) {
	_, run, err := ladder.ReadRecord(path)
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	if err := errors.Join(runreport.Summary(&all, run), render.Write(&all, "md", runreport.Table([]*record.Run{run})), record.WriteBench(&all, run)); err != nil {
		t.Error(err)
	}
	site := t.TempDir()
	all.WriteString(analyze(t, "timeline", path).expect(0).stdout)
	analyze(t, "report", "-site", site, path).expect(0, "!expected")
	pages, _ := filepath.Glob(site + "/*/*.html")
	for _, page := range append(pages, site+"/index.html") {
		html, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(regexp.MustCompile(`(?s)<script>.*?</script>`).ReplaceAll(html, nil))
	}
	for _, bad := range []string{"NaN", "+Inf", "-Inf"} {
		if before, _, found := strings.Cut(all.String(), bad); found {
			t.Errorf("%s follows %q", bad, before[max(0, len(before)-200):])
		}
	}
}

// figuresOf returns what each analysis makes of the records in a folder.
func figuresOf(t *testing.T, dir string) map[string]string {
	pattern := dir + "/*.json"
	paths, _ := filepath.Glob(pattern)
	page, err := report.Open(t.Context(), paths, report.Options{Features: pagedata.Features{}, Private: true})
	fitted, fitErr := predict.Read(dir)
	if err != nil || fitErr != nil || page.Notes != nil || len(page.Runs) != len(paths) {
		t.Fatal(err, fitErr, page)
	}
	charts, err := page.Charts(t.TempDir())
	if err != nil || len(charts) != 1 {
		t.Fatal(charts, err)
	}
	curves, _ := os.ReadFile(charts[0])
	open, _ := filepath.Glob(dir + "/open*.json")
	compared, _, _ := strings.Cut(analyze(t, "compare", "-invalid", pattern, pattern).expect(0).stdout, "note: ")
	e := fitted.Fit()[0].Evaluate(predict.Point{RTTMS: 0.4, Rate: 500})
	return map[string]string{
		"zone":    analyze(t, append([]string{"zone"}, open...)...).expect(0).stdout,
		"compare": compared,
		"predict": fmt.Sprint(e.P50MS, e.Ceiling),
		"curves":  string(curves),
	}
}

func TestInterruptedRunsAreReadAndGiveNoFigure(t *testing.T) {
	dir, modes := t.TempDir(), []loadgen.Mode{loadgen.Open, loadgen.Closed}
	for _, mode := range modes {
		storeRun(t, fmt.Sprintf("%s/%v.json", dir, mode), stoppedRun(t, mode, 2*time.Millisecond, 0, false))
	}
	lighter := stoppedRun(t, loadgen.Open, 2*time.Millisecond, 0, false)
	lighter.Knobs.Rate = 990 // a zone requires two rates
	storeRun(t, dir+"/open-lighter.json", lighter)
	want := figuresOf(t, dir)
	for phase, at := range map[string]time.Duration{
		"first request": 1, "warm-up": 500 * time.Millisecond, "before a measured reply": time.Second + time.Microsecond,
		"few replies": 1010 * time.Millisecond, "window": 2900 * time.Millisecond, "drain": 3*time.Second + time.Microsecond,
	} {
		for _, mode := range modes {
			for _, byUser := range []bool{true, false} {
				t.Run(fmt.Sprint(phase, " ", mode, " ", byUser), func(t *testing.T) {
					path := storeRun(t, fmt.Sprintf("%s/%v-stopped.json", dir, mode), stoppedRun(t, mode, time.Millisecond, at, byUser))
					defer os.Remove(path)
					expectReadable(t, path)
					if phase == "drain" || !byUser && at > time.Second { // a whole window, or a result of the cluster
						return
					}
					for name, got := range figuresOf(t, dir) {
						if got != want[name] {
							t.Errorf("%s: %v\nwithout that run: %v", name, got, want[name])
						}
					}
					analyze(t, "zone", path).expect(exit.Usage, "was interrupted")
				})
			}
		}
	}
}

// A resumed comparison repeats the step that was interrupted.
func TestInterruptedStepSplitsNoSearch(t *testing.T) {
	low, high := stoppedRun(t, loadgen.Closed, 2*time.Millisecond, 0, false), stoppedRun(t, loadgen.Closed, time.Millisecond, 0, false)
	stopped := stoppedRun(t, loadgen.Closed, time.Millisecond, 2*time.Second, true)
	stopped.Knobs.Threads, high.Knobs.Threads, high.Started = 16, 16, stopped.Started.Add(time.Minute)
	if got := results.CeilingOf([]*record.Run{low, stopped, high}, results.StepOf); !slices.Equal(got.Samples, []float64{high.Throughput()}) {
		t.Errorf("%+v, want only %v", got, high.Throughput())
	}
}

func TestFaultRunInterruptedInWarmup(t *testing.T) {
	const path = "testdata/interrupted-in-warmup.json.gz"
	expectReadable(t, path)
	analyze(t, "faults", path).expect(0, "interrupted", "!kill leader")
}
