package publish

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftrig/record"
)

func TestSizes(t *testing.T) {
	var entries []string
	for i, x := range []struct {
		product    string
		size, perS int
		valid      bool
	}{
		{"a", 16384, 20_000, true}, {"a", 16384, 4000, false}, {"a", 16384, 26_000, true}, {"a", 16384, 24_000, true},
		{"a", 64, 80_000, true}, {"small", 64, 90_000, true},
	} {
		text, err := json.Marshal(&record.Run{
			Schema: 2, Product: x.product, Started: time.Unix(int64(i), 0), MeasuredS: 1, Verdict: record.Verdict{Valid: x.valid},
			Knobs:    record.Knobs{Mode: "closed", Threads: 100, Size: x.size, MeasureS: 1},
			Measured: record.Counters{Offered: int64(x.perS), OK: int64(x.perS)},
			Latency:  record.Distribution{Count: int64(x.perS)},
		})
		if err != nil {
			t.Fatal(err)
		}
		entries = append(entries, string(text))
	}
	root := t.TempDir()
	put(t, root, map[string]string{
		"README.md": "", "docs/results.md": "<!-- sizes -->\n<!-- sizes end -->\n", "figures/a.json": `{"product":"a"}`,
		"figures/conditions/sizes.tar.gz": archiveOf(t, nil, entries[:4]...),
		"figures/a/memory-1.json":         entries[4], "figures/small/memory-1.json": entries[5],
	})
	if err := Write(t.Context(), filepath.Join(root, "figures")); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"| product | 64 B | 16384 B |", "| a | 80k/s | 24k/s (20k..26k) |", "| small | 90k/s | - |"} {
		if page := string(get(t, root, "docs/results.md")); !strings.Contains(page, want) {
			t.Errorf("no %q in\n%s", want, page)
		}
	}
}
