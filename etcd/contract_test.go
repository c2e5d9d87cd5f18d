package etcd

import (
	"crypto/tls"
	"testing"

	"raftrig/internal/dev/contracttest"
	"raftrig/loadgen"
)

func TestDeclaresItsCapabilities(t *testing.T) {
	s := contracttest.Open(t, Product())
	contracttest.System(t, s, `AnyThread Inspector Hasher ArchiveWrites InspectWorkload Audit Poller Observe ObservesStatus Ping
		Reconfigurer RequestTransfer Reserver LogGrower Compact Defragment`)
	contracttest.Client(t, contracttest.Dial(t, s), contracttest.Follower)

	secure := new(system)
	secure.secure = new(tls.Config)
	if loadgen.CapabilitiesOf(secure.declare()).AnyThread {
		t.Error("AnyThread is true with TLS, want false")
	}
}
