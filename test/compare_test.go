package test

import (
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"raftrig/record"
	"raftrig/sweep/ladder"
)

// Runs on fresh clusters must form one sweep per product, with the user's load.
func TestCompareRates(t *testing.T) {
	t.Parallel()
	r := newCluster(t, "")
	cmd := exec.Command("bin/raftrig", strings.Fields("compare PRODUCTS=hashiraft,etcdraft RATES=200,100 SLO=p50<5s SIZE=256 READS=0.5 REPEATS=1 WARMUP=0s MEASURE=2s PAUSE=0s FORMAT=json")...)
	var notes strings.Builder
	cmd.Dir, cmd.Env, cmd.Stderr = r.dir, slices.Concat(os.Environ(), r.env), &notes
	out, _ := cmd.Output()
	var result struct {
		Chart    string
		Products []struct{ Product, CSV string }
	}
	status := cmd.ProcessState.ExitCode() // the runs are INVALID on a busy host
	if err := json.Unmarshal(out, &result); err != nil || status != 0 && status != 3 || len(result.Products) != 2 {
		t.Fatalf("exit status %d, %v:\n%s%s", status, err, &notes, out)
	}
	r.printed(notes.String(), "^product +highest good rate +at 100/s +at 200/s$\nvalues of 256 B.* 50% linearizable reads\n^chart: results/compare/.*/chart.svg$", cmd.Args)
	chart, _ := os.ReadFile(r.path(result.Chart))
	for _, p := range result.Products {
		sweep, err := ladder.ReadFigures(r.path(p.CSV))
		if err != nil || len(sweep.Rows) != 2 || !strings.Contains(string(chart), p.Product+" at 200/s: p50 ") {
			t.Fatalf("%s has %d rows (%v), and the chart %s", p.Product, len(sweep.Rows), err, chart)
		}
		if run, err := record.Read(sweep.Rows[0].RecordPath()); err != nil || run.SLO == nil || run.Knobs.MeasureS != 2 || run.Frontend() != record.Common {
			t.Errorf("%s: %v, %+v", p.Product, err, run)
		}
	}
}
