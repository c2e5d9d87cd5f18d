package test

import (
	"testing"

	"raftrig/internal/system/capability"
)

// A real server that stores two entries at a time is found by the emulator's count of its syncs.
func TestCommitCost(t *testing.T) {
	capability.Require(t, capability.Network)
	t.Parallel()
	newCluster(t, "").make(true, `^slow +commit-cost `+"\n"+`^ +floor: +10.0 ms = RTT 8.0 ms \+ sync 2.0 ms `+"\n^ +loss: the leader lacks group commit\n^node 3 stopped$",
		"-C", "hashiraft", "up", "conformance", "stop", "FRONTEND=common", "RTT=8ms", "SYNC_LATENCY=2ms", "RULES=commit-cost", "SERVER_FLAGS=-max-append=1")
}

func TestConformanceThatChecksNothingFails(t *testing.T) {
	t.Parallel()
	newCluster(t, "").raftrig(2, `"passed": false`+"\nno selected rule applies", "hashiraft", "up", "conformance", "stop", "FRONTEND=common", "RULES=commit-cost", "FORMAT=json")
}
