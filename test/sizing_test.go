package test

import (
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/analysis/sizing"
	"raftrig/internal/study/size"
	"raftrig/internal/system/capability"
	"raftrig/internal/testkit/noise"
	"raftrig/record"
)

// Real records must have every counter that sizing reads, also with a zone down.
func TestSizing(t *testing.T) {
	t.Parallel()
	capability.Require(t, capability.Network)
	r := newCluster(t, "")
	args := strings.Fields("choose PRODUCTS=etcdraft RATE=100 SLO=p50<5s RAFT_GROUPS=3 APPLY=1ms SIZE=1k KEYS=30 READS=0.5 ZONES=a,b,c RTT=1ms DISK=gp3 ELECTION_TIMEOUT=1s QUICK=1 WINDOW=2s FORMAT=json")
	cmd := exec.Command("bin/raftrig", args...)
	var notes strings.Builder
	cmd.Dir, cmd.Env, cmd.Stderr = r.dir, slices.Concat(os.Environ(), r.env), &notes
	out, _ := cmd.Output()
	var result struct {
		size.Report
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
	healthy, runs := result.Products[0].States[0], result.Runs["etcdraft"]
	if healthy.Basis == sizing.Declined && strings.Contains(healthy.Reason, "the host") {
		noise.Errorf(t, "%s", healthy.Reason)
		return
	}
	needs := healthy.Needs
	if len(needs) != len(sizing.Resources) || needs[sizing.IOPS].Value == 0 || needs[sizing.Disk].Value < 4096*needs[sizing.IOPS].Value || needs[sizing.IOPS].Limit != 3000 {
		t.Fatalf("%+v:\n%s", healthy, &notes)
	}
	down, err := record.Read(runs[len(runs)-1].Record)
	if err != nil {
		t.Fatal(err)
	}
	if used := sizing.Busiest(down); len(used) != len(sizing.Resources) || down.Cluster.Nodes[0].Err == "" || down.Groups.Led[0] != 0 {
		t.Errorf("with zone a down, %+v used %v", down.Cluster.Nodes, used)
	}
}
