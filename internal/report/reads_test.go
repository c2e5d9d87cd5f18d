package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/record"
)

func withReads(writesMS, readsMS int64) func(*record.Run) {
	kind := func(ms int64) record.Kind {
		h := hdrhistogram.New(1, 10e9, 3)
		h.RecordValues(ms*1e6, 5000)
		return record.Kind{OK: 5000, Latency: record.NewDistribution(h, ms*1e6, 0, 0)}
	}
	return func(r *record.Run) {
		r.Knobs.Reads, r.Knobs.Consistency = 0.7, "linearizable"
		r.Kinds = map[string]record.Kind{"writes": kind(writesMS), "reads": kind(readsMS)}
	}
}

func TestReadsAndWritesHaveTheirOwnColumns(t *testing.T) {
	dir := t.TempDir()
	writeRuns(t, dir, slices.Concat(comparisonOf("a", testPreset, 1, 1e3, withReads(23, 40)), comparisonOf("b", testPreset, 1, 1e3, withReads(30, 21)))...)
	b := opening(build(t, dir))
	for head, want := range map[string]string{"writes p50": "a 23 ms best; b 30 ms 2nd", "reads p50": "a 40 ms 2nd; b 21 ms best", "p50": "no column p50"} {
		if got := describe(b, head); got != want {
			t.Errorf("%s: %s, want %s", head, got, want)
		}
	}
	if want := "commit faster than the floor of 22\u00a0ms. No read can be answered faster than the floor of 20\u00a0ms."; !strings.Contains(b.Caption, want) {
		t.Error(b.Caption)
	}
}

func TestConfirmedRateHasReadsAndWrites(t *testing.T) {
	dir := t.TempDir()
	writeRuns(t, dir, trials("a", 1000, true, 1, 3, withReads(9, 2))...)
	rates := opening(build(t, dir)).Rates()[0]
	for head, want := range map[string]string{"writes p99": "9", "reads p50": "2"} {
		if i := slices.Index(rates.Head, head); i < 0 || !strings.HasPrefix(rates.Rows[0].Cells[i].Main.String(), want) {
			t.Errorf("%s is not %s ms: %q %+v", head, want, rates.Head, rates.Rows[0].Cells)
		}
	}
}
