package braft

import (
	"testing"

	"raftrig/internal/dev/contracttest"
)

func TestDeclaresItsCapabilities(t *testing.T) {
	s := contracttest.Open(t, Product())
	contracttest.System(t, s, "AnyThread Inspector Observe Reconfigurer Campaign RequestTransfer")
	contracttest.Client(t, contracttest.Dial(t, s), contracttest.Follower)

	s = contracttest.Open(t, Product(), "-workload=compare-exchange")
	contracttest.System(t, s, "AnyThread IgnoresKeys Reconfigurer")
	contracttest.Client(t, contracttest.Dial(t, s), contracttest.Follower)
}
