package figures

import (
	"strings"
	"testing"
)

// A part that is measured again with a newer release must not relabel the others.
func TestATableNamesTheVersionOfItsFigures(t *testing.T) {
	all := []*Product{{
		Result: Result{Product: "a", Version: "a 2.0"},
		Parts:  map[string]Origin{PartThroughput: {Version: "a 2.0"}, PartCrashes: {Version: "a 1.0"}},
	}}
	all[0].Memory.Rates = []float64{1000}
	if text := Failovers(all).Markdown(); !strings.Contains(text, "[a 1.0]") {
		t.Errorf("failover:\n%s", text)
	}
	if text := Throughputs(all).Markdown(); !strings.Contains(text, "[a 2.0]") {
		t.Errorf("throughput:\n%s", text)
	}
}
