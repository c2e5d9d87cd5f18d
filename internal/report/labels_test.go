package report

import (
	"slices"
	"strings"
	"testing"

	"raftrig/internal/emulation/conditions"
	"raftrig/record"
)

// The faster, newer run has changed settings. It must neither replace the stock run nor outrank it.
func TestModifiedProfileHasItsOwnTable(t *testing.T) {
	dir, stock := t.TempDir(), setting("profile", "stock")
	changed := func(r *record.Run) { r.Cluster.Options = []string{"PROFILE=stock", "SERVER_FLAGS=-max-append=512"} }
	writeRuns(t, dir, slices.Concat(comparisonOf("a", testPreset, 1, 9e3, stock), comparisonOf("b", testPreset, 1, 5e3, stock),
		comparisonOf("a", testPreset, 2, 1e3, stock, changed))...)
	r := build(t, dir)
	boards := r.Comparison.Choices[0].Boards
	if len(boards) != 2 {
		t.Fatalf("%d tables", len(boards))
	}
	modified, plain := boards[0], boards[1]
	if rows := modified.Classes[0].Rows; !strings.Contains(modified.Caption, "modified stock profile") || len(rows) != 1 ||
		!strings.Contains(strings.Join(rows[0].Notes, ""), "SERVER_FLAGS=-max-append=512") {
		t.Errorf("%s %+v", modified.Caption, rows[0])
	}
	if rows := plain.Classes[0].Rows; !strings.Contains(plain.Caption, ", stock profile") || len(rows) != 2 || rows[0].Product != "b" {
		t.Errorf("%s %s", plain.Caption, describe(plain, "p50"))
	}
	if page := html(t, r); !strings.Contains(page, "modified stock profile (SERVER_FLAGS=-max-append=512)") {
		t.Error("the run's own view does not name its changes")
	}
}

func TestCostsWithReadsAndWithoutADisk(t *testing.T) {
	dir := t.TempDir()
	mixed := func(r *record.Run) {
		r.Knobs.Reads, r.Knobs.Consistency = 0.7, "linearizable"
		r.Emulation = &record.Emulation{Packets: 4 * r.Measured.OK}
		for i := range r.Cluster.Nodes {
			r.Cluster.Nodes[i].Cost = &record.Cost{CPUS: 1}
		}
	}
	for _, preset := range conditions.Presets[:2] {
		writeRuns(t, dir, comparisonOf("a", preset, 1, 1e3, mixed)...)
	}
	r := build(t, dir)
	if r.Comparison.Distances != nil {
		t.Error("a median with reads is drawn against the floor of a write")
	}
	costs := opening(r).Costs()[0]
	for head, want := range map[string]string{"written to disk": "-", "packets per request": "4.00"} {
		if i := slices.Index(costs.Head, head); i < 0 || costs.Rows[0].Cells[i].Main.String() != want {
			t.Errorf("%s is not %s: %q %+v", head, want, costs.Head, costs.Rows[0].Cells)
		}
	}
}
