package summary

import (
	"slices"
	"testing"

	"raftrig/record"
)

func TestCostsOfAFaultRunHaveItsMemory(t *testing.T) {
	r := &record.Run{
		MeasuredS: 1, Measured: record.Counters{OK: 100},
		Cluster:    record.Cluster{LeaderAfter: 1, Nodes: []record.Node{{ID: 1, Cost: &record.Cost{MemoryBytes: 5e6, GrownBytes: 1e6, Probed: true}}}},
		Conditions: &record.Conditions{SyncUS: []float64{700}}, Emulation: &record.Emulation{Seconds: 1},
	}
	if row := Costs([]*record.Run{r}).Rows[1]; !slices.Contains(row, "5, +1") {
		t.Errorf("%q", row)
	}
	if text := unitCosts(r); text != "" {
		t.Error(text)
	}
}
