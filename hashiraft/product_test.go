package hashiraft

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
		Snapshots:      []string{"-snapshot-interval", "100ms", "-snapshot-threshold", "300", "-snapshot-trailing", "100"},
		SnapshotLoop:   "a deposed leader whose log extends beyond the snapshot rejects every append (TestLibraryRejectsAppendsAfterSnapshot)",
		Overlap:        true,
		BulkServer:     "hashiraft-server",
	},
	Reads: []loadgen.Consistency{loadgen.Linearizable, loadgen.VerifyLeader, loadgen.Local},
	Refused: [][2]string{
		{"-max-append", "5000"},
		{"-max-rpcs-in-flight", "0"},
		{"-snapshot-interval", "2m"},
		{"-snapshot-threshold", "0"},
	},
	Apply: func(n gateway.Replica, command []byte) error { return n.(*node).raft.Apply(command, 0).Error() },
}

func TestMain(m *testing.M) { gatewaytest.Main(m, Server) }

func TestProduct(t *testing.T) { gatewaytest.Run(t, product) }

func BenchmarkGateway(b *testing.B) { gatewaytest.Benchmark(b, product) }

func TestFaultsAreFound(t *testing.T) { gatewaytest.Faults(t, product) }
