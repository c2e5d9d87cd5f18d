package sweepcmd

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftrig/fault"
	"raftrig/internal/results/faultcost"
)

// What is published has each fault for each product: made, or with the reason.
func TestPublishedFaults(t *testing.T) {
	products, _ := filepath.Glob("../../../figures/*.json")
	for _, product := range products {
		dir := strings.TrimSuffix(product, ".json")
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
