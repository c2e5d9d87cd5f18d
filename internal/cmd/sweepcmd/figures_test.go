package sweepcmd

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/fault"
	"raftrig/internal/results/faultcost"
)

// A product with a published failover time has each fault too: made, or with the reason.
func TestPublishedFaults(t *testing.T) {
	products, _ := filepath.Glob("../../../figures/*/crash-1.json.gz")
	if products == nil {
		t.Fatal("no failover time is published")
	}
	for _, product := range products {
		dir := filepath.Dir(product)
		files, _ := filepath.Glob(dir + "/faults-*.json.gz")
		all, err := faultcost.Read(files)
		if err != nil {
			t.Errorf("%s: %v", dir, err)
			continue
		}
		for line := range strings.Lines(fault.EveryKind) {
			name := strings.TrimPrefix(strings.TrimSpace(line), "calm ")
			i := slices.IndexFunc(all[0].Faults, func(c faultcost.Cost) bool { return c.Fault == name })
			if i < 0 || len(all[0].Faults[i].OutageS)+len(all[0].Faults[i].NotMade) == 0 {
				t.Errorf("%s: no %s", dir, name)
			}
		}
	}
}
