package test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftrig/record"
)

// A run is on the page, on a site for others, and is judged anew when somebody sends it.
func TestPages(t *testing.T) {
	t.Parallel()
	inventory, _ := onThisHost(3)
	r := newCluster(t, inventory)
	r.make(true, "^wrote results/report.html$", "report") // without any run
	r.make(true, "leads, term", "hashiraft.up")
	r.load()
	// What is meant for choose is no knob of a product.
	for _, verb := range []string{"choose", "figures"} {
		r.make(false, "^raftrig: node 1 of hashiraft is running, and this command starts a cluster of its own", verb, "SLO=p99<5ms", "TURNS=8", "QUICK=1", "PRODUCTS=hashiraft")
	}
	// A command that cannot see the cluster through its own client must not stop it either.
	r.make(false, "node 1 of hashiraft is running", "operations", "PRODUCTS=hashiraft", "PORT=8555")
	r.make(false, "^raftrig: TRUNS: unknown option: did you mean TURNS", "choose", "SLO=p99<5ms", "TRUNS=8", "PRODUCTS=hashiraft")
	r.make(true, "stopped", "hashiraft.stop")
	r.make(true, "^wrote results/report.html$", "report")
	r.make(true, "^wrote a site/index.html$", "report", "SITE=a site")
	records, _ := filepath.Glob(r.path("results/hashiraft/*-closed-4.json"))
	pages, _ := filepath.Glob(r.path("a site/runs/*.html"))
	if len(records) != 1 || len(pages) != 1 {
		t.Fatalf("records %q, pages %q", records, pages)
	}
	for _, file := range []string{"results/report.html", "a site/index.html"} {
		page, err := os.ReadFile(r.path(file))
		if err != nil || !bytes.Contains(page, []byte("Run 1: hashiraft at 4 outstanding")) {
			t.Errorf("%s does not have the run: %v", file, err)
		}
	}
	r.make(false, "^raftrig: submit requires a record", "submit")
	run, err := record.Read(records[0])
	if err != nil {
		t.Fatal(err)
	}
	// A busy machine may have made it INVALID; its figures fit each other all the same.
	cmd, out := r.command("submit", "RECORD="+records[0])
	if err := cmd.Run(); (err == nil) != strings.HasPrefix(out.String(), "accepted: ") || strings.Contains(out.String(), "contradiction") {
		t.Errorf("%v: %s", err, out)
	}
	run.Latency.Percentiles[4].US /= 2
	if err := record.Write(r.path("forged.json"), run); err != nil {
		t.Fatal(err)
	}
	r.make(false, "^  contradiction: latency: p99 is ", "submit", "RECORD=forged.json")
}

// The tables say what figures/ has: no row is written by hand, or left from before.
func TestTable(t *testing.T) {
	t.Parallel()
	r := newCluster(t, "")
	if err := os.CopyFS(r.path("figures"), os.DirFS("figures")); err != nil {
		t.Fatal(err)
	}
	before := map[string]string{}
	for _, name := range []string{"README.md", "docs/results.md", "docs/groups-results.md"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		before[name] = string(text)
		r.write(name, string(text), 0o644)
	}
	r.make(true, "", "table")
	for name, want := range before {
		if text, err := os.ReadFile(r.path(name)); err != nil || string(text) != want {
			t.Errorf("%s: make table, and commit what it writes (%v)", name, err)
		}
	}
}

// Figures from an older release have no curves and no operations, and a user's may have no faults.
func TestTableOfSomeParts(t *testing.T) {
	t.Parallel()
	r := newCluster(t, "")
	summary, err := os.ReadFile("figures/etcd.json")
	if err != nil {
		t.Fatal(err)
	}
	const empty, others = "<!-- table -->\n<!-- table end -->\n", "<!-- operations -->\n| old |\n<!-- operations end -->\n"
	r.write("figures/etcd.json", string(summary), 0o644)
	r.write("README.md", empty, 0o644)
	r.write("docs/results.md", empty+others, 0o644)
	r.make(true, "", "table")
	text, err := os.ReadFile(r.path("docs/results.md"))
	if err != nil || !strings.Contains(string(text), "(../etcd/README.md)") || !strings.HasSuffix(string(text), others) {
		t.Errorf("%s (%v)", text, err)
	}
}
