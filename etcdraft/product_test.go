package etcdraft

import (
	"testing"

	"raftrig/gateway"
	"raftrig/gateway/gatewaytest"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
)

var product = gatewaytest.Product{
	Server: Server,
	Product: clustertest.Product{
		QuickElections: []string{"-election-timeout", "500ms"},
		Campaigns:      true,
		Snapshots:      []string{"-snapshot-threshold", "300", "-snapshot-trailing", "100"},
		Overlap:        true,
		FollowerReads:  []loadgen.Consistency{loadgen.Linearizable},
		BulkServer:     "etcdraft-server",
	},
	Reads: []loadgen.Consistency{loadgen.Linearizable, loadgen.Local},
	Refused: [][2]string{
		{"-heartbeat", "1500ms"},
		{"-max-inflight", "0"},
		{"-max-batch", "100000"},
		{"-commit-delay", "2s"},
		{"-snapshot-threshold", "0"},
	},
	Apply: apply,
}

// apply is what a user of the library writes around it: a loop that batches,
// and a channel to wait on. The loop is the node's own, the library has none
// that would do as well.
func apply(n gateway.Replica, command []byte) error {
	done := make(waitingSink, 1)
	n.Propose([]gateway.Proposal{{Command: command}}, done)
	return <-done
}

type waitingSink chan error

func (s waitingSink) Done(_ uint32, _ gateway.End, err error) { s <- err }

func TestMain(m *testing.M) { gatewaytest.Main(m, Server) }

func TestProduct(t *testing.T) { gatewaytest.Run(t, product) }

func BenchmarkGateway(b *testing.B) { gatewaytest.Benchmark(b, product) }
