package dragonboat

import (
	"bytes"
	"context"
	"io"
	"os"
	"testing"

	"github.com/lni/dragonboat/v4/raftpb"

	"raftrig/gateway"
	"raftrig/gateway/gatewaytest"
	"raftrig/gateway/serve"
	"raftrig/internal/system/capability"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

// product keeps its nodes in memory in a directory that is removed after them.
func product(tb testing.TB) gatewaytest.Product {
	return gatewaytest.Product{
		Server: trusting,
		Product: clustertest.Product{
			Argv:           []string{"-shm", inMemory(tb)},
			QuickElections: []string{"-election-timeout", "500ms"},
			Campaigns:      true,
			Snapshots:      []string{"-snapshot-entries", "300", "-snapshot-trailing", "100"},
			Overlap:        true,
			FollowerReads:  []loadgen.Consistency{loadgen.Linearizable},
			BulkServer:     "dragonboat-server",
		},
		Reads: []loadgen.Consistency{loadgen.Linearizable, loadgen.Local},
		Refused: [][2]string{
			{"-heartbeat", "1s"},
			{"-snapshot-entries", "0"},
			{"-snapshot-trailing", "0"},
			{"-shm", ""},
		},
		Apply: func(r gateway.Replica, command []byte) error {
			n := r.(*node)
			ctx, cancel := context.WithTimeout(context.Background(), proposalTimeout)
			defer cancel()
			_, err := n.host.SyncPropose(ctx, n.session, command)
			return err
		},
		StallTransfer: func(r gateway.Replica, wait func()) {
			t := r.(*node).transport
			take := t.chunks
			t.chunks = func(c raftpb.Chunk) bool { wait(); return take(c) }
		},
	}
}

// distrustEnv says that a node may refuse what its peers send.
const distrustEnv = "RAFTRIG_TEST_DRAGONBOAT_DISTRUST"

// trusting is the server of tests in which peers are what they should be: its process
// ends when it refuses what one of them has sent.
func trusting() serve.Program {
	p := Server()
	if os.Getenv(distrustEnv) != "" {
		return p
	}
	start := p.Start
	p.Start = func(o serve.Options) (gateway.Replica, error) {
		o.LogOutput = refusals{o.LogOutput}
		return start(o)
	}
	return p
}

type refusals struct{ io.Writer }

func (w refusals) Write(b []byte) (int, error) {
	n, err := w.Writer.Write(b)
	if bytes.Contains(b, []byte(" refused: ")) {
		panic(string(b))
	}
	return n, err
}

func TestMain(m *testing.M) { gatewaytest.Main(m, trusting) }

// inMemory makes a directory for the nodes of a test.
func inMemory(tb testing.TB) string {
	tb.Helper()
	capability.Require(tb, capability.SharedMemory(1))
	dir, err := os.MkdirTemp("/dev/shm", "raftrig-dragonboat-test-")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

func TestProduct(t *testing.T) { gatewaytest.Run(t, product(t)) }

func BenchmarkGateway(b *testing.B) { gatewaytest.Benchmark(b, product(b)) }
