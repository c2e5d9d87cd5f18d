package gatewaytest

import (
	"fmt"
	"slices"
	"testing"

	"raftrig/internal/results/signals"
	"raftrig/loadgen"
	"raftrig/loadgen/clustertest"
	"raftrig/record"
)

// testSignals: an adapter that times its applies also reports its snapshots, syncs and commits.
func testSignals(t *testing.T, p Product) {
	c := clustertest.Start(t, p.Servers(), append(p.Servers().Durable(t, record.Synced, "{dir}/data"), "-snapshot-threshold", "100")...)
	leader := c.Leader()
	c.Load(10, 64)
	c.Reaches(leader, 200)
	absent := func(names ...string) string {
		samples, _ := loadgen.CapabilitiesOf(c.Sys).Observation.Observe(t.Context())
		for _, name := range names {
			if !slices.ContainsFunc(samples, func(s signals.Sample) bool { return s.Node == leader && s.Name == name && s.Value > 0 }) {
				return fmt.Sprintf("node %d has no %s: %v", leader, name, samples)
			}
		}
		return ""
	}
	c.Until("the gateway's signals", func() string { return absent(signals.Applied, signals.StateBytes, signals.ElectionTimeout) })
	if absent(signals.Applies) != "" {
		t.Skip("the adapter does not use Stamps.Apply")
	}
	c.Until("the adapter's signals", func() string {
		return absent(signals.ApplyTime, signals.Snapshots, signals.SnapshotTime, signals.Syncs, signals.SyncTime, signals.Committed)
	})
}
