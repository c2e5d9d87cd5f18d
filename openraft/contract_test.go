package openraft

import (
	"testing"

	"raftrig/internal/dev/contracttest"
)

func TestDeclaresItsCapabilities(t *testing.T) {
	s := contracttest.Open(t, Product())
	contracttest.System(t, s, "AnyThread Inspector Reconfigurer MemberSetter NonVoterSetter RequestTransfer")
	contracttest.Client(t, contracttest.Dial(t, s), contracttest.Follower)
}
