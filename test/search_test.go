package test

import (
	"path/filepath"
	"strings"
	"testing"
)

// A search passes, and keeps no record.
func TestRandomFaults(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(3)
	r := newCluster(t, inventory)
	// Pauses can make hashiraft diverge: see TestHeartbeatMakesReplicasDiverge.
	r.cleanAtEnd("etcdraft.clean")
	r.raftrig(0, `^etcdraft \(.*v3\..*\), seed 2, .*: PASSED`+"\n"+`^  faults +\d+ took effect: pause \d+$`+"\n"+`^\[$`+"\n"+`"outcome": "passed"`,
		"faults", "PRODUCTS=etcdraft", "FAULTS=random", "ROUNDS=1", "SEED=2", "CLUSTER=3", "ELECTION_TIMEOUT=500ms", "ONLY=pause", "RATE=100", "FAIL_ON=safety", "SNAPSHOT_EVERY=100000", "FORMAT=json")
	if records, _ := filepath.Glob(r.path("results/etcdraft/*.json")); records != nil {
		t.Errorf("records: %v", records)
	}
}

// The example's nodes cannot list their writes, so its keys are read back.
func TestFaultsOnNodesThatCannotListWrites(t *testing.T) {
	t.Parallel()
	r, _ := newSystems(t, 1)
	restart := []string{"./example", "faults", "FAULTS=1s kill nodes for 100ms", "FAIL_ON=safety", "REPEATS=1", "RATE=50", "WARMUP=0", "MEASURE=1s"}
	cmd, out := r.command()
	cmd.Path, cmd.Args, cmd.Dir = r.path("bin/raftrig"), append([]string{"raftrig"}, restart...), r.dir
	if err := cmd.Run(); err != nil && !strings.HasSuffix(out.String(), ": no run is VALID\n") {
		t.Fatalf("%v\n%s", err, out)
	}
	r.printed(out.String(), "^safety check: passed$\n^not covered: the keys were read back", restart)

	r.write("forgetful", "#!/bin/sh\nexec "+r.path("bin/example-server")+` "$@" -data "$(mktemp -d -p `+r.dir+`)"`+"\n", 0o755)
	r.raftrig(1, `^safety check: failed$`, append(restart, "NAME=forgetful", "SERVER_BIN=./forgetful")...)
}
