package test

import (
	"path/filepath"
	"testing"
)

// A search passes, and keeps no record.
func TestRandomFaults(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(3)
	r := newCluster(t, inventory)
	r.raftrig(0, `^hashiraft \(.*v1\..*\), seed 2, .*: PASSED`+"\n"+`^  faults +\d+ took effect: pause \d+$`+"\n"+`^\[$`+"\n"+`"outcome": "passed"`,
		"faults", "PRODUCTS=hashiraft", "FAULTS=random", "ROUNDS=1", "SEED=2", "CLUSTER=3", "ELECTION_TIMEOUT=500ms", "ONLY=pause", "RATE=100", "FAIL_ON=safety", "SNAPSHOT_EVERY=100000", "FORMAT=json")
	if records, _ := filepath.Glob(r.path("results/hashiraft/*.json")); records != nil {
		t.Errorf("records: %v", records)
	}
}
