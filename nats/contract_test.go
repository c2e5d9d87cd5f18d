package nats

import (
	"testing"

	"raftrig/internal/dev/contracttest"
	"raftrig/loadgen"
)

func TestDeclaresItsCapabilities(t *testing.T) {
	s := contracttest.Open(t, Product())
	contracttest.System(t, s, `AnyThread PreVote Inspector Hasher WritesOfNodes Observe ObservesStatus Survey Ping
		Reconfigurer MemberSetter MaxVoters GroupTransferrer RequestTransfer Reserver`)
	if can := loadgen.CapabilitiesOf(s); *can.PreVote || can.Membership.MaxVoters != 5 {
		t.Errorf("PreVote is %v and MaxVoters %d, want false and 5", *can.PreVote, can.Membership.MaxVoters)
	}
	contracttest.Client(t, contracttest.Dial(t, s), contracttest.Follower)
	contracttest.System(t, watched{}.declare(), "Observe ObservesStatus Survey Ping")

	own := loadgen.Underlying(s).(*system)
	grouped, err := dialGroups(newProtocol(contracttest.Wiring(), own.access, &own.relief, len(own.addrs)), own.addrs, 2)
	if err != nil {
		t.Fatal(err)
	}
	defer grouped.Close()
	contracttest.Client(t, grouped, contracttest.Follower)
}
