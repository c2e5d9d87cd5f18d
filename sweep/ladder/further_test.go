package ladder

import (
	"maps"
	"slices"
	"testing"

	"raftrig/internal/results"
	figure "raftrig/internal/results/table"
)

// A figure of 0 is known, and a key may have characters that the reader drops from a column's name.
func TestFurtherCellsAreReadAsWritten(t *testing.T) {
	figures := []figure.Figure{{Key: "p99.5_us"}, {Key: "ratio"}, {Key: "retries"}, {Key: "withheld"}}
	want := furtherCells{"p99.5_us": {Value: 700, Bound: results.AtMost}, "ratio": {Value: 1.234}, "retries": {}}
	names, fields := want.fields(figures)
	if normalized := columnNames(names); !slices.Equal(normalized, names) {
		t.Errorf("got the columns %q, want %q", names, normalized)
	}
	p := &rowParser{table: &table{delimiter: ',', columns: map[string]int{}}, fields: fields}
	for i, name := range names {
		p.columns[name] = i
	}
	same := func(a, b results.Sample) bool { return a.Value == b.Value && a.Bound == b.Bound }
	if got := p.furtherCells(figures); p.err != nil || !maps.EqualFunc(got, want, same) {
		t.Errorf("got %v, %v, want %v", got, p.err, want)
	}
}
