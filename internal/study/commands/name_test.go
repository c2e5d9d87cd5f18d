package commands

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftrig/internal/render"
	runreport "raftrig/internal/report/summary"
	"raftrig/record"
)

func TestNamedRuns(t *testing.T) {
	dir := t.TempDir()
	stored := func(file, name string, later time.Duration) (*record.Run, string) {
		run, err := record.Read("../../../figures/etcd/memory-1.json.gz")
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, file)
		mkdir(t, filepath.Dir(path))
		run.Name, run.Started = name, run.Started.Add(later)
		if err := record.Write(path, run); err != nil {
			t.Fatal(err)
		}
		return run, path
	}
	stored("figures/etcd/memory-1.json", "", 0)
	before, a := stored("a.json", "before", time.Hour)
	after, b := stored("b.json", "<xmp>|\n\x1bafter", 2*time.Hour)
	if d := before.Identity().Differences(after.Identity()); len(d) > 0 {
		t.Errorf("the name changes the identity: %v", d)
	}
	analyze(t, "compare", a, b).expect(0, `^name +before +<xmp>\| after$`)
	analyze(t, "compare", a, a).expect(0, "!^name", "^nothing recorded")

	var text strings.Builder
	if render.Write(&text, "md", runreport.Table([]*record.Run{before, after})) != nil || runreport.Summary(&text, after) != nil {
		t.Fatal("no output")
	}
	outcome{t, 0, text.String(), ""}.expect(0, `^\| etcd.* \(before\) \|`, `\\\| after\) \|`, `^name: <xmp>\| after$`)

	path := filepath.Join(dir, "page.html")
	analyze(t, "report", "-o", path, "-published", filepath.Join(dir, "figures"), a, b).expect(0)
	page, _ := os.ReadFile(path)
	for part, want := range map[string]bool{">Run 3": false, ">Run 1 (before): ": true, ">Run 2 (&lt;xmp&gt;| after): ": true, "<xmp>": false} {
		if strings.Contains(string(page), part) != want {
			t.Errorf("the page has %q: want %v", part, want)
		}
	}
}
