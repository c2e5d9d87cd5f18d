package test

import (
	"strings"
	"testing"
)

// Make skips the goals after a failure, but their nodes are stopped as under raftrig.
func TestMakeStopsAfterFailure(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(1)
	r := newCluster(t, inventory)
	invalid := []string{"THREADS=2", "WARMUP=0", "MEASURE=0.2s", "ELECTION_TIMEOUT=500ms", "FLAGS=-max-little 0"}
	for _, c := range []struct{ goals, state string }{
		{"-C hashiraft up client stop", "down"},
		{"hashiraft.up hashiraft.client hashiraft.clean", "down"},
		{"-C hashiraft stop up client", "running"},
	} {
		r.make(false, "INVALID", append(strings.Fields(c.goals), invalid...)...)
		r.nodes(c.state)
	}
}
