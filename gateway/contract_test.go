package gateway

import (
	"testing"

	"raftrig/internal/dev/contracttest"
	"raftrig/loadgen"
)

func TestDeclaresItsCapabilities(t *testing.T) {
	for _, p := range []loadgen.Product{Product("native", 8600), CommonProduct("common", 8600)} {
		s := contracttest.Open(t, p)
		contracttest.System(t, s, "AnyThread Inspector Observe Reconfigurer GroupTransferrer Campaign CampaignGroups RequestTransfer")
		contracttest.Client(t, contracttest.Dial(t, s), contracttest.Follower)
	}
}
