package test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/system/capability"
	"raftrig/record"
)

// No run waits for an election timeout or a transfer, and make runs only before the first runs.
func TestPlanStartsWithoutDelay(t *testing.T) {
	t.Parallel()
	capability.Require(t, capability.Network)
	f := newEmptyFleet(t, 3, false)
	program, err := exec.LookPath("make")
	if err != nil {
		t.Fatal(err)
	}
	f.write("path/make", fmt.Sprintf("#!/bin/sh\necho \"$*\" >>%s\nexec %s \"$@\"\n", f.path("makes"), program), 0o755)
	cmd, out := f.command()
	cmd.Path, cmd.Dir = f.path("bin/raftrig"), f.dir
	cmd.Args = strings.Fields("raftrig hashiraft ab B=-max-append=64 PAIRS=7 THREADS=2 WARMUP=0 MEASURE=0.1s RTT=2ms ELECTION_TIMEOUT=60s LEADER=2")
	_ = cmd.Run() // the comparison's result does not matter
	const runs, firstTerm = 14, 2
	records, _ := filepath.Glob(f.path("results/hashiraft/2*.json"))
	if len(records) != runs {
		t.Fatalf("%d records\n%s", len(records), out)
	}
	for _, path := range records {
		run, err := record.Read(path)
		if err != nil {
			t.Fatal(err)
		}
		if c := run.Cluster; c.LeaderBefore != 2 || c.TermBefore != firstTerm {
			t.Errorf("%s: node %d led in term %d", path, c.LeaderBefore, c.TermBefore)
		}
	}
	text, err := os.ReadFile(f.path("makes"))
	if err != nil {
		t.Fatal(err)
	}
	builds := regexp.MustCompile(`(?m) (build|buildable|measurer)$`).FindAll(text, -1)
	if len(builds) != 1 || strings.Count(string(text), "rig-describe") >= runs {
		t.Errorf("make ran as follows:\n%s", text)
	}
}
