package stored

import (
	"path/filepath"
	"strings"
	"testing"

	"raftrig/internal/report"
	"raftrig/internal/study/pagedata"
)

// These results have the data of their charts, and not the charts themselves.
func TestSavedResultsKeepTheirCharts(t *testing.T) {
	for folder, wanted := range map[string][]string{
		"groups":  {"<h1>Comparison: slow, fast", "Many Raft groups per node", "fast with 256 groups: at least 20k", "Dashed lines are libraries", "<td>256<td>26<td>276"},
		"partial": {"Many Raft groups per node", ">INVALID<", "slow with 256 groups, idle: no leader"},
		"sizing":  {"<h1>Sizing: slow, fast", "Latency and needs per node for 4k req/s", "limit 4", "estimate, with its range"},
		"choose":  {"<h1>Highest rate: slow", "The search for the highest rate", "slow sustains 890/s"},
	} {
		dir := unpacked(t, "defb9d82/saved.tar.gz", folder)[0]
		r, err := report.Open(t.Context(), []string{dir}, report.Options{Features: pagedata.Features{}})
		if err != nil || r.Notes != nil {
			t.Fatalf("%s: %v, notes %q", folder, err, r.Notes)
		}
		path := filepath.Join(dir, "page.html")
		if err := r.Write(path); err != nil {
			t.Fatal(err)
		}
		page := string(contents(path))
		for _, want := range wanted {
			if !strings.Contains(page, want) {
				t.Errorf("%s: the page lacks %q", folder, want)
			}
		}
	}
}
