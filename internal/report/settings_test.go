package report

import (
	"slices"
	"strings"
	"testing"

	"raftrig/record"
)

// The report names none of these settings: their declarations keep b from being ranked with a.
func TestDeclaredSettingsSplitRanks(t *testing.T) {
	for text, change := range map[string]func(*record.Run){
		"":                        func(r *record.Run) { r.Knobs.WarmupS, r.Knobs.Keys, r.Knobs.KeyDist = 99, 10_000, "uniform" },
		"keys 7":                  func(r *record.Run) { r.Knobs.Keys = 7 },
		"key dist zipf":           func(r *record.Run) { r.Knobs.KeyDist = "zipf" },
		"keys written beforehand": func(r *record.Run) { r.Knobs.Preload = true },
		"read-from all":           func(r *record.Run) { r.Knobs.ReadFrom = "all" },
		"cold JVM":                func(r *record.Run) { r.JIT = &record.JIT{Cold: "compiling"} },
	} {
		dir := t.TempDir()
		writeRuns(t, dir, slices.Concat(comparisonOf("a", testPreset, 1, 2e3), comparisonOf("b", testPreset, 0, 9e3, change))...)
		var headings []string
		for _, b := range build(t, dir).Comparison.Choices[0].Boards {
			for _, class := range b.Classes {
				headings = append(headings, b.Caption+class.Heading())
			}
		}
		if len(headings) != min(2, 1+len(text)) || !strings.Contains(headings[len(headings)-1], text) {
			t.Errorf("%q: %q", text, headings)
		}
	}
}
