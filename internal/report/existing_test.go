package report

import (
	"regexp"
	"slices"
	"testing"

	"raftrig/internal/results"
	"raftrig/record"
)

// The page has no addresses, and these records have no ID, like those of older releases.
func TestExistingClustersHaveTheirOwnLabels(t *testing.T) {
	at := func(addr string) func(*record.Run) {
		return func(r *record.Run) { r.Cluster.Foreign, r.Cluster.Nodes[0].Addr = true, addr }
	}
	dir := t.TempDir()
	writeRuns(t, dir, slices.Concat(comparisonOf("a", testPreset, 1, 2e3, at("10.0.1.1:2379")), comparisonOf("a", testPreset, 0, 9e3, at("10.0.2.1:2379")))...)
	names := results.Distinct(build(t, dir).Runs, func(r *run) string { return r.Name })
	if len(names) != 2 || !regexp.MustCompile(`^a, existing-cluster [0-9a-f]{8}$`).MatchString(names[0]) {
		t.Errorf("%q", names)
	}
}
