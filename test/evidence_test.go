package test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A node panics at its first restart. The run keeps what a maintainer needs.
func TestViolationKeepsEvidence(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(3)
	r := newCluster(t, inventory)
	r.write("panics", `#!/bin/sh
dir=`+r.dir+`
for arg; do [ "$flag" = --data ] && data=$arg; flag=$arg; done
if [ -n "$(ls "$data" 2>/dev/null)" ] && mkdir $dir/fired 2>/dev/null; then sleep 1; echo 'panic: planted'; exit 2; fi
exec $dir/bin/hashiraft-server "$@"
`, 0o755)
	r.raftrig(1, `panic: planted`, "hashiraft", "faults", "FAULTS=1s kill 2 for 100ms", "UNTIMED=1", "FAIL_ON=recovers", "SERVER_BIN=./panics", "SERVER_FLAGS=-verbose",
		"REPEATS=1", "RATE=50", "WARMUP=0", "MEASURE=1s", "ELECTION_TIMEOUT=500ms", "LEADER=0", "PACE=park", "IDLE=kernel")
	data, _ := filepath.Glob(r.path("results.private/hashiraft/*.data/node*.tar.gz"))
	logs, _ := filepath.Glob(r.path("results.private/hashiraft/*.logs/node1.log"))
	if len(data) != 3 || len(logs) != 1 {
		t.Fatalf("data %v, logs %v", data, logs)
	}
	if log, _ := os.ReadFile(logs[0]); !strings.Contains(string(log), "[INFO]") {
		t.Errorf("the log has no info:\n%s", log)
	}
}
