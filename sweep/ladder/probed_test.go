package ladder

import (
	"math"
	"testing"

	"raftrig/record"
)

// The fault runs of earlier releases are not marked as probed, and keep their costs.
func TestAFaultRunKeepsItsMemory(t *testing.T) {
	for _, probed := range []bool{false, true} {
		cost := &record.Cost{CPUS: 1, MemoryBytes: 5e6, Flushes: 50, Probed: probed}
		row := FromRun(&record.Run{
			Script: "kill leader", MeasuredS: 1, Measured: record.Counters{OK: 100},
			Cluster: record.Cluster{LeaderAfter: 1, Durable: record.Synced, Nodes: []record.Node{{ID: 1, Cost: cost}}},
		})
		if row.MemoryMB != 5 || math.IsNaN(row.LeaderCPUUS) != probed || math.IsNaN(row.SyncsPerWrite) != probed {
			t.Errorf("probed %t: %v MB, %v us, %v syncs", probed, row.MemoryMB, row.LeaderCPUUS, row.SyncsPerWrite)
		}
	}
}
