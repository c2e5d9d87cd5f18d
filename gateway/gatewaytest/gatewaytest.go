// Package gatewaytest holds the tests and benchmarks that every product behind the
// gateway has to pass: those of package clustertest, and what takes a look inside a
// node. A product's test package describes itself in a Product:
//
//	func TestMain(m *testing.M)    { gatewaytest.Main(m, Server) }
//	func TestProduct(t *testing.T) { gatewaytest.Run(t, product) }
//
// The test binary is also the server, built with the same flags, race detector
// included.
package gatewaytest

import (
	"maps"
	"os"
	"slices"
	"testing"

	"raftrig/gateway"
	"raftrig/gateway/serve"
	"raftrig/internal/testkit/scenario"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// Patience is far more than anything here takes; tests wait for events.
const Patience = clustertest.Patience

// Product says what a test has to know of a product.
type Product struct {
	// Product is what there is to say of the servers. Client, PeerPort and Forgets
	// follow from Server, and of Argv all but the flags that are the product's own.
	clustertest.Product
	// Server makes the product's server program, anew for each use.
	Server func() serve.Program
	// Reads are the levels that a server has which is started without further flags.
	Reads []loadgen.Consistency
	// Refused are wrong values of the product's own flags, each as flag and
	// value: what the server refuses with exit status 2 and a line that begins
	// with them.
	Refused [][2]string
	// Apply has a node of Server's Start apply a command in the library's own
	// way, without the gateway, and waits for it.
	Apply func(node gateway.Replica, command []byte) error
	// StallTransfer makes a node of the tuned profile call wait before it takes a part of a
	// snapshot. It is for a library that accepts entries while it restores; if it is nil,
	// the restore is stalled instead.
	StallTransfer func(node gateway.Replica, wait func())
}

// Servers is the product as package clustertest takes it.
func (p Product) Servers() clustertest.Product {
	server := p.Server()
	c := p.Product
	c.Client = func() loadgen.Product { return gateway.Product(server.Name, server.Port, p.Reads...) }
	c.Argv = slices.Concat([]string{os.Args[0], "-id", "{id}", "-addr", "{addr}", "-peers", "{peers}", "-shared"}, p.Argv)
	c.PeerPort = server.RaftPort
	c.Forgets = []string{"-fault", "forgets"}
	if server.DiskLog == "" {
		const why = "serve.Program.DiskLog is empty: there is no log on disk"
		c.Cannot = map[string]string{record.Written: why, record.Synced: why}
		maps.Copy(c.Cannot, p.Cannot)
	}
	return c
}

// Main is TestMain: it runs the tests, or the server where the binary has got a
// server's flags, with the bug that -fault NAME selects. It does not return.
func Main(m *testing.M, product func() serve.Program) {
	if len(os.Args) == 1 || os.Args[1] != "-id" {
		os.Exit(m.Run())
	}
	server, args := product(), os.Args[1:]
	if i := slices.Index(args, "-fault"); i >= 0 {
		server = WithHooks(server, faults[args[i+1]])
		args = slices.Concat(args[:i], args[i+2:])
	}
	os.Exit(serve.Main(server, args, os.Stdout, os.Stderr))
}

// Run runs all tests.
func Run(t *testing.T, p Product) {
	clustertest.Run(t, p.Servers())
	var all []scenario.Scenario
	add := func(name string, kind scenario.Kind, f func(*testing.T, Product)) {
		all = append(all, scenario.Scenario{Name: name, Kind: kind, Test: func(t *testing.T) {
			if why := p.Cannot[name]; why != "" {
				t.Skip(why)
			}
			f(t, p)
		}})
	}
	// These count a server's lines in this process, and a library may have only one log.
	add("DataOfAnother", scenario.Alone, testDataOfAnother)
	add("RefusesToStart", scenario.Alone, testRefusesToStart)
	add("EndsInGoodOrder", scenario.Busy, testEndsInGoodOrder)
	add("FullDisk", scenario.Busy, testFullDisk)
	add("StockProfile", scenario.Busy, testStockProfile)
	add("Members", scenario.Busy, testMembers)
	add("CommonFrontEnd", scenario.Busy, func(t *testing.T, p Product) {
		RunCommon(t, CommonProduct(p.Servers(), p.Server().Port, p.Reads...))
	})
	add("Apply", scenario.Busy, func(t *testing.T, p Product) {
		common := CommonProduct(p.Servers(), p.Server().Port, p.Reads...)
		t.Run("one", func(t *testing.T) { RunApply(t, common) })
		if p.Server().StartGroups != nil {
			t.Run("groups", func(t *testing.T) { RunApply(t, common, "-"+serve.GroupsFlag, "4") })
		}
	})
	add("FollowerReads", scenario.Busy, func(t *testing.T, p Product) {
		clustertest.FollowerReads(t, CommonProduct(p.Servers(), p.Server().Port, p.Reads...))
	})
	add("Groups", scenario.Busy, testGroups)
	add("GroupsElect", scenario.Waiting, testGroupsElect)
	add("Signals", scenario.Busy, testSignals)
	add("Stages", scenario.Waiting, testStages)
	add("OnlyTheLeaderServes", scenario.Waiting, testOnlyTheLeaderServes)
	add("LogBoundedByBytes", scenario.Waiting, testLogBoundedByBytes)
	add("EndsWhenLeadershipIsLost", scenario.Waiting, testEndsWhenLeadershipIsLost)
	add("TellsOfLeadership", scenario.Waiting, testTellsOfLeadership)
	add("CloseEndsWhatIsOnItsWay", scenario.Waiting, testCloseEndsWhatIsOnItsWay)
	add("TransferUnderLoad", scenario.Waiting, testTransferUnderLoad)
	scenario.Run(t, p.Overlap, all)
}
