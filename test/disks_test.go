package test

import (
	"strings"
	"testing"

	"raftrig/internal/system/capability"
)

// Under conditions each node's folder is a mount point.
func TestCleanUnderConditions(t *testing.T) {
	capability.Require(t, capability.Network)
	t.Parallel()
	r := newCluster(t, "")
	const warning = "raftrig: warning: LOSS=0.001 is a fraction, and drops 0.1% of the packets"
	out := r.raftrig(0, "^node 3 stopped$", "hashiraft", "start", "clean", "RTT=5ms", "SYNC_LATENCY=1ms 1ms 2ms", "LOSS=0.001")
	if strings.Count(out, warning) != 1 || strings.Index(out, warning) > strings.Index(out, "node 1") {
		t.Errorf("expected one warning, before the nodes start:\n%s", out)
	}
}
