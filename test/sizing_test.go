package test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/analysis/sizing"
	"raftrig/internal/report/sizes"
	"raftrig/internal/system/capability"
	"raftrig/record"
)

// Real records must have every counter that sizing reads, also with a zone down.
func TestSizing(t *testing.T) {
	t.Parallel()
	capability.Require(t, capability.Network)
	r := newCluster(t, "")
	args := strings.Fields("choose PRODUCTS=etcdraft RATE=100 SLO=p50<5s RAFT_GROUPS=3 APPLY=1ms SIZE=1k KEYS=30 READS=0.5 ZONES=a,b,c RTT=1ms DISK=gp3 ELECTION_TIMEOUT=1s QUICK=1 WINDOW=2s FORMAT=json")
	cmd := exec.Command("bin/raftrig", append(args, "FLAGS="+lenient)...)
	var notes strings.Builder
	cmd.Dir, cmd.Env, cmd.Stderr = r.dir, slices.Concat(os.Environ(), r.env), &notes
	out, _ := cmd.Output()
	var result struct {
		sizes.Report
		Chart string
		Runs  map[string][]struct{ Record string }
	}
	status := cmd.ProcessState.ExitCode() // the runs are INVALID on a busy host
	if err := json.Unmarshal(out, &result); err != nil || status != 0 && status != 3 || len(result.Products) != 1 || len(result.Products[0].States) != 2 {
		t.Fatalf("exit status %d, %v:\n%s%s", status, err, &notes, out)
	}
	r.printed(notes.String(), "^product +SLO +write.p50 ms .* read.p50 ms \n^- zone a down \n^chart: results/choose/.*svg$", cmd.Args)
	if chart, _ := os.ReadFile(r.path(result.Chart)); !strings.Contains(string(chart), "SLO 5") {
		t.Errorf("the chart has no SLO: %s", chart)
	}
	runs := result.Runs["etcdraft"]
	if len(runs) < 3 {
		t.Fatalf("runs %v:\n%s", runs, &notes)
	}
	// A busy host may keep a run from counting, so the counters are read from the records.
	for i, down := range map[int]bool{1: false, len(runs) - 1: true} {
		path := runs[i].Record
		if !filepath.IsAbs(path) {
			path = r.path(path)
		}
		run, err := record.Read(path)
		if err != nil {
			t.Fatal(err)
		}
		if result.Products[0].States[0].Basis == sizing.Declined {
			down = false
		}
		used := sizing.Busiest(run)
		if len(used) != len(sizing.Resources) || used[sizing.Disk] < 4096*used[sizing.IOPS] || used[sizing.IOPS] == 0 || (run.Cluster.Nodes[0].Err != "") != down {
			t.Errorf("run %d used %v on %+v", i, used, run.Cluster.Nodes)
		}
	}
}
