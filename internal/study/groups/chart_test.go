package groups

import (
	"strings"
	"testing"

	"raftrig/internal/report/chart"
	"raftrig/internal/results"
)

func TestChartNamesItsProducts(t *testing.T) {
	var cells Set
	for _, product := range []string{"braft", "nats"} {
		for _, groups := range []int{1, 16} {
			cells = append(cells, Cell{Product: product, Groups: groups, Figures: map[string]results.Sample{IdleCPU.Key: {Value: float64(groups)}}})
		}
	}
	svg := string(chart.LinesOf(cells.Chart("")).File())
	for _, product := range cells.products() {
		if !strings.Contains(svg, ">"+product+"</text>") {
			t.Errorf("no label for %s in %s", product, svg)
		}
	}
}
