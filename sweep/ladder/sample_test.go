package ladder

import (
	"path/filepath"
	"testing"
	"time"

	"raftrig/internal/results"
	"raftrig/record"
)

func TestBoundBelongsToOnePercentile(t *testing.T) {
	row := Row{P50US: 1, P99US: 2, P999US: 3, Bounds: "p50 at most; p99.9 at least; write.p99 at least"}
	for rank, want := range map[float64]results.Bound{50: results.AtMost, 99: results.Exact, 99.9: results.AtLeast} {
		if got, known := row.LatencySample(rank); !known || got.Bound != want {
			t.Errorf("p%v has the bound %q (known: %t), want %q", rank, got.Bound, known, want)
		}
	}
}

func TestRecordAndCSVRowGiveOneSample(t *testing.T) {
	run, err := record.Read("../../record/testdata/run.json")
	if err != nil {
		t.Fatal(err)
	}
	for i, p := range run.Latency.Percentiles {
		run.Latency.Percentiles[i].AtMost = p.Rank == 99
	}
	path := filepath.Join(t.TempDir(), "sweep.csv")
	if err := Append(path, FromRun(run)); err != nil {
		t.Fatal(err)
	}
	l, err := ReadCSV(path)
	if err != nil {
		t.Fatal(err)
	}
	want, _ := results.All.Sample(99, run)
	got, known := l.Rows[0].LatencySample(99)
	if !known || got.Value != want.Value || got.Bound != results.AtMost || !got.Run.Equal(want.Run.Truncate(time.Millisecond)) {
		t.Errorf("the row gives %+v, want the record's %+v", got, want)
	}
}
