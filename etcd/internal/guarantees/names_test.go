package guarantees

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"raftrig/internal/workload"
)

func TestFailOnCanNameEveryGuarantee(t *testing.T) {
	source, err := os.ReadFile("checker.go")
	var declared []string
	for _, m := range regexp.MustCompile(`Guarantee = "(.*)"`).FindAllStringSubmatch(string(source), -1) {
		declared = append(declared, m[1])
	}
	if want := append(slices.Clone(workload.WatchGuarantees), string(LeaseTTL)); !slices.Equal(declared, want) {
		t.Errorf("declared %q, want %q (%v)", declared, want, err)
	}
}
