package compat

import (
	"os"
	"strings"
	"testing"

	"raftrig/internal/system/capability"
)

// finding is where release aefe450 saved what a search of a server that loses writes had found.
const finding = "results/example/search/faults-seed11/writes/"

// The saved command finds its violation again, and a new search has the released JSON keys.
func TestSavedSearch(t *testing.T) {
	t.Parallel()
	c := releasedResults(t, "aefe450")
	capability.Require(t, capability.Network)
	if err := build("bin/example-server", "bin/example-client"); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(bin("raftrig"), c.path("path/raftrig")); err != nil {
		t.Fatal(err)
	}
	replay := c.command("sh", "-c", strings.ReplaceAll(c.read(finding+"command.sh"), "$ROOT", c.dir))
	if out, _ := replay.CombinedOutput(); replay.ProcessState.ExitCode() != 1 || !strings.Contains(string(out), "are lost") {
		t.Errorf("%v: %s", replay.ProcessState, out)
	}
	out, _ := c.command(bin("raftrig"), "./example", "faults", "FAULTS=random", "ROUNDS=1", "SEED=11", "REDUCE=0", "ONLY=pause", "RATE=50",
		"SERVER_FLAGS=-lose 20", "FORMAT=json").Output()
	hasKeys(t, "aefe450/json/search.json", string(out))
}
