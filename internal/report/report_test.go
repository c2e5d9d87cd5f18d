package report

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftrig/internal/option/repeat"
	"raftrig/internal/results"
	"raftrig/record"
)

// syntheticRun of a product that is saturated at capacity.
func syntheticRun(product string, rate int64, capacity float64, seed uint64) *record.Run {
	rng := rand.New(rand.NewPCG(seed, uint64(rate)))
	load := min(float64(rate)/capacity, 1.1)
	histogram := func(medianUS, spread float64) record.Distribution {
		h := hdrhistogram.New(1, 10e9, 3)
		for range 5000 {
			h.RecordValue(int64(medianUS * math.Exp(spread*rng.NormFloat64()) * 1e3))
		}
		return record.NewDistribution(h, h.Max(), 0, 0)
	}
	const measureS = 30
	offered := rate * measureS
	run := &record.Run{
		Schema: record.Schema, Product: product, Started: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC).Add(time.Duration(seed) * time.Minute), MeasuredS: measureS,
		Knobs: record.Knobs{
			Mode: "open", Rate: rate, Burst: 10, Arrival: "uniform", Size: 64, Lanes: 1, MaxInflight: int(max(1000, rate/10)),
			WarmupS: 10, MeasureS: measureS, DrainTimeoutS: 5, Pace: "spin", Seed: seed,
		},
		Cluster: record.Cluster{
			Topology: "local", Durable: record.Memory, LeaderBefore: 1, LeaderAfter: 1, Versions: map[string]string{product: "v1.2.3"},
			Nodes: []record.Node{{ID: 1, Addr: "10.0.0.11:7000", Zone: "a"}, {ID: 2, Addr: "10.0.0.12:7000", Zone: "b"}, {ID: 3, Addr: "10.0.0.13:7000", Zone: "c"}},
		},
		Environment: record.Environment{
			Hostname: "client-1", OS: "Debian GNU/Linux 12 (bookworm)", Kernel: "6.1.0-40-amd64", KernelCmdline: "quiet isolcpus=2,3",
			CPU: "AMD EPYC 9R14", Cores: 8, CoresAllowed: 8, ClockSource: "tsc", Governor: "performance", MemoryBytes: 16 << 30,
			LoadAverage: 0.1 * float64(seed), GoVersion: "go1.26.8 linux/amd64", GOMAXPROCS: 8, Commit: "0123456789ab",
		},
		Latency: histogram(400/(1.15-load), 0.2+0.35*load), Service: histogram(380/(1.15-load), 0.15+0.3*load), Lag: histogram(4, 0.5),
		Measured: record.Counters{Offered: offered, OK: offered},
		Rig:      record.Rig{CPUUSPerRequest: 3.25},
		Proof:    record.Proof{State: record.Held, Text: "3 of 3 nodes have each of 9 acknowledged writes once"},
		Verdict:  record.Verdict{Valid: true, Limits: map[string]string{"min-achieved": "0.99"}},
	}
	for i := range run.Cluster.Nodes {
		run.Cluster.Nodes[i].Settings = map[string]string{"frontend": "common"}
	}
	for s := range 40 {
		run.Series = append(run.Series, record.Second{Second: s, Phase: "measure", Offered: rate, Sent: rate, OK: rate, MeanUS: 412.5, MaxUS: 1200.25, LagMaxUS: 33.5, InFlight: 120})
	}
	if over := float64(rate) - capacity; over > 0 {
		dropped := int64(over * measureS)
		run.Measured.DroppedCap, run.Measured.OK = dropped, offered-dropped
		run.Verdict.Valid = false
		run.Verdict.Reasons = []record.Reason{{Code: "dropped", Text: fmt.Sprintf("dropped %.1f %% of the offered, limit 0.1 %%: lower RATE or raise MAX_INFLIGHT", 100*over/float64(rate))}}
	}
	return run
}

var published = []string{"../../sweep/published/aeron.csv", "../../sweep/published/braft.csv", "../../sweep/published/openraft.csv"}

func build(t testing.TB, paths ...string) *Report {
	t.Helper()
	r, err := Open(t.Context(), paths, Options{Features: features})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func html(t testing.TB, r *Report) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "page.html")
	if err := r.Write(path); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// writeRuns puts records into folders of dir, by product.
func writeRuns(t testing.TB, dir string, runs ...*record.Run) {
	t.Helper()
	for _, r := range runs {
		if _, err := record.Create(filepath.Join(dir, fileName(r.Product)), r); err != nil {
			t.Fatal(err)
		}
	}
}

func with(r *record.Run, change func(*record.Run)) *record.Run {
	change(r)
	return r
}

// What others have published has a place of its own, with the answers that its figures give.
func TestPublished(t *testing.T) {
	r, err := Open(t.Context(), nil, Options{Features: features, Reference: published})
	if err != nil || r.Entries != nil || r.Notes != nil || len(r.Published.Others) != 1 {
		t.Fatalf("%v: %+v", err, r)
	}
	page := html(t, r)
	for _, want := range []string{"aeron", "braft", "openraft", "EC2 c6i.2xlarge, durability unknown", "Measured by others", `<meta name="viewport"`} {
		if !strings.Contains(page, want) {
			t.Errorf("the page has no %q", want)
		}
	}
	page = regexp.MustCompile(`sha256-[^=]*=`).ReplaceAllString(page, "") // the script's hash may have slashes
	for _, url := range regexp.MustCompile(`(?:https?:)?//[a-z][^"' ]*`).FindAllString(page, -1) {
		if url != "http://www.w3.org/2000/svg" {
			t.Errorf("the page names %s", url)
		}
	}
}

// Runs share a chart where nothing but the product and its load differs, and what else does
// is in their labels.
func TestGroups(t *testing.T) {
	dir := t.TempDir()
	plain := func() *record.Run { return syntheticRun("a", 1000, 1e5, 1) }
	writeRuns(t, dir, plain(), syntheticRun("b", 1000, 1e5, 2),
		with(plain(), func(r *record.Run) { r.Cluster.Durable = record.Synced }),
		with(plain(), func(r *record.Run) { r.Cluster.Topology = "multi_az" }),
		with(plain(), func(r *record.Run) { r.Environment.CPU = "another" }),
		with(plain(), func(r *record.Run) { r.Environment.Kernel = "6.2" }),
		with(plain(), func(r *record.Run) { r.Knobs.Idle = "poll" }),
		with(plain(), func(r *record.Run) { r.Knobs.Conns = 8 }),
		with(plain(), func(r *record.Run) { r.Knobs.Conns, r.Knobs.MaxInflight = 1000, 1000 }),
		with(plain(), func(r *record.Run) {
			r.Knobs.Conns = 1
			r.Cluster.Nodes[0].Settings["batch"] = "64"
		}),
	)
	r := build(t, dir)
	titles := map[string]bool{}
	for _, g := range r.Groups {
		titles[g.Title+"|"+g.Host] = true
	}
	if len(r.Groups) != 6 || len(titles) != 6 {
		t.Errorf("%d groups with %d titles: %v", len(r.Groups), len(titles), titles)
	}
	labels := slices.Sorted(slices.Values(results.Distinct(r.Groups[0].runs, func(x *run) string { return x.Label })))
	want := []string{"a, 1 connection, batch node 1 64, node 2 unknown, node 3 unknown", "a, 8 connections, batch unknown", "a, connection per request, batch unknown",
		"a, connections unknown, batch unknown", "b, connections unknown"}
	if !slices.Equal(labels, want) {
		t.Errorf("labels %q, want %q", labels, want)
	}
}

// A run that is INVALID or not proven is in no answer, and stands apart with its reason.
// One that had too much to carry tells that.
func TestApart(t *testing.T) {
	dir := t.TempDir()
	writeRuns(t, dir,
		syntheticRun("a", 1000, 11000, 1), syntheticRun("a", 12000, 11000, 2),
		with(syntheticRun("a", 2000, 11000, 3), func(r *record.Run) {
			r.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "others", Text: "others took 40 %"}}}
		}),
		with(syntheticRun("a", 3000, 11000, 4), func(r *record.Run) {
			r.Proof = record.Proof{State: record.Unchecked, Text: "node 2 does not tell"}
		}),
	)
	r := build(t, dir)
	var why []string
	for _, one := range excluded(r) {
		why = append(why, one.Apart)
	}
	want := []string{"safety not checked: node 2 does not tell", "INVALID: others took 40 %", "INVALID: dropped 8.3 % of the offered, limit 0.1 %: raise MAX_INFLIGHT"}
	if !slices.Equal(why, want) {
		t.Errorf("%q, want %q", why, want)
	}
	if pooled := sweepsOf(r.Runs, r.options.limits()).Sweeps; len(pooled) != 1 || len(pooled[0].Rows) != 2 {
		t.Errorf("only the VALID and the overloaded run are on a curve: %+v", pooled)
	}
}

func excluded(r *Report) []*run { return where(r.Runs, func(x *run) bool { return x.Apart != "" }) }

// The figures of the tables are those of the records.
func TestTables(t *testing.T) {
	dir := t.TempDir()
	run := func(product, durable string, rate float64, cpu float64) *record.Run {
		return with(syntheticRun(product, 1000, 1e6, 1), func(r *record.Run) {
			r.Knobs.Mode, r.Knobs.Threads, r.Knobs.Rate, r.Knobs.Burst, r.Knobs.Arrival, r.Knobs.MaxInflight = "closed", 100, 0, 0, "", 0
			r.Measured = record.Counters{Offered: int64(30 * rate), OK: int64(30 * rate)}
			r.Cluster.Durable = durable
			for i := range r.Cluster.Nodes {
				r.Cluster.Nodes[i].Cost = &record.Cost{CPUS: cpu * 30 * rate / 1e6 / float64(i+1), MemoryBytes: 50e6, SentBytes: int64(30 * rate * 100)}
			}
			if durable == record.Synced {
				r.Cluster.Nodes[1].Disk = &record.Disk{P50US: 150}
			}
		})
	}
	writeRuns(t, dir, run("a", record.Memory, 50000, 8), run("a", record.Synced, 4000, 16), run("b", record.Memory, 25000, 10))
	r := build(t, dir)
	d := r.Comparison.Choices[0].Durability()
	if len(d) != 1 || !slices.Equal(d[0].Head, []string{"memory", "synced"}) || len(d[0].Rows) != 2 {
		t.Fatalf("%+v", d)
	}
	a, b := d[0].Rows[0].Cells, d[0].Rows[1].Cells
	if a[0].Main.String() != "50000" || a[0].Bar != 100 || a[1].Main.String() != "4000" || a[1].Bar != 8 || !strings.HasSuffix(a[1].More.String(), "idle fsync 150\u00a0µs") || b[0].Bar != 50 || b[1].Main.String() != "-" {
		t.Errorf("%+v\n%+v", a, b)
	}
	boards := r.Comparison.Choices[0].Boards
	costs := boards[slices.IndexFunc(boards, func(b *board) bool { return b.place["durable"] == record.Memory })].Costs()
	if len(costs) != 1 || !strings.HasPrefix(costs[0].Title, "In memory, 3 nodes on one host, 64\u00a0B writes, 100 outstanding") {
		t.Fatalf("%+v", costs)
	}
	var cells []string
	for _, c := range costs[0].Rows[0].Cells {
		cells = append(cells, fmt.Sprint(strings.ReplaceAll(c.Main.String(), "\u00a0", " "), " ", c.Bar))
	}
	// The followers' are 4 and 2.67 us.
	if want := []string{"8.00 µs 80", "3.33 µs 33.3", "0 B 0", "300 B 100", "50 MB 100", "50000 100"}; !slices.Equal(cells, want) {
		t.Errorf("%q, want %q", cells, want)
	}
}

func TestStages(t *testing.T) {
	dir := t.TempDir()
	writeRuns(t, dir, with(syntheticRun("a", 1000, 1e6, 1), func(r *record.Run) {
		r.Stages = &record.Stages{Sampled: 1000, P50: []record.Stage{{Name: "client", US: 10}, {Name: "wire", US: 30}, {Name: "queue and disk", US: 60}}}
	}), syntheticRun("b", 1000, 1e6, 1))
	all := opening(build(t, dir)).Stages()
	if len(all) != 1 || len(all[0]) != 1 || all[0][0].Bars[0].Stages[2].At != 40 || all[0][0].Bars[0].Stages[2].Percent != 60 {
		t.Errorf("%+v", all)
	}
}

// A file that cannot be read costs no page; nor does a folder without runs.
func TestNotes(t *testing.T) {
	dir := t.TempDir()
	writeRuns(t, dir, syntheticRun("a", 1000, 1e6, 1))
	for name, text := range map[string]string{"cut.json": `{"schema": 2,`, "bad.csv": "product\n", "a/2.partial.json": "{", "a/x.csv": "product,mode,offered,achieved,p50_us,p99_us,dropped,measure_s,burst,verdict,record\na,open,9,9,1,2,0,1,1,VALID,gone.json\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	r := build(t, dir)
	slices.Sort(r.Notes)
	if len(r.Notes) != 2 || !strings.Contains(r.Notes[0], "bad.csv:1: no column") || !strings.Contains(r.Notes[1], "cut.json:1: truncated") || len(r.Runs) != 2 {
		t.Errorf("%d runs, notes %q", len(r.Runs), r.Notes)
	}
	if why := excluded(r); len(why) != 1 || why[0].Apart != "safety not checked: the record is missing" {
		t.Errorf("%+v", why)
	}
	if page := html(t, r); !strings.Contains(page, "2 files could not be read") || strings.Contains(page, dir) {
		t.Error("the page does not say so, or names the folder")
	}
	if page := html(t, build(t, t.TempDir())); !strings.Contains(page, "There are no runs yet") {
		t.Error("no word of how to make runs")
	}
}

// A site is for others: an address for each run, and nothing that tells of the hosts.
func TestSite(t *testing.T) {
	dir, site := t.TempDir(), filepath.Join(t.TempDir(), "site")
	var runs []*record.Run
	for i := range uint64(3) {
		runs = append(runs, with(syntheticRun("a", 1000, 1e6, i), func(r *record.Run) {
			r.Environment.Hostname, r.Cluster.Nodes[0].Addr = "secret-host", "10.9.8.7:7000"
			r.Stages = &record.Stages{P50: []record.Stage{{Name: "wire", US: 3}}}
			r.Events = []record.Event{{AtS: 1, Kind: record.Error, Text: "secret-host: dial 10.9.8.7:7000 from /srv/secret"}}
		}))
	}
	writeRuns(t, dir, runs...)
	if err := build(t, dir).WriteSite(site); err != nil {
		t.Fatal(err)
	}
	var pages int
	links := regexp.MustCompile(`href="([^"#][^"]*)"`)
	err := filepath.WalkDir(site, func(path string, e os.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		for _, bad := range []string{"secret", "10.9.8.7", dir} {
			if bytes.Contains(data, []byte(bad)) {
				t.Errorf("%s has %s", path, bad)
			}
		}
		if filepath.Ext(path) == ".html" {
			pages++
			for _, l := range links.FindAllSubmatch(data, -1) {
				if target, _, _ := strings.Cut(string(l[1]), "#"); target != "data:," {
					if _, err := os.Stat(filepath.Join(filepath.Dir(path), target)); err != nil {
						t.Errorf("%s: %v", path, err)
					}
				}
			}
		}
		return err
	})
	if err != nil || pages != 4 {
		t.Errorf("%d pages, want an index and 3 runs; %v", pages, err)
	}
	// Those who get a record can read it.
	records, _ := filepath.Glob(filepath.Join(site, "runs/*.json"))
	if again := build(t, records...); len(again.Runs) != 3 || len(again.Notes) != 0 {
		t.Errorf("%d runs, notes %q", len(again.Runs), again.Notes)
	}

	// A run that is no more goes, and a folder with something else in it is left alone.
	files, _ := filepath.Glob(filepath.Join(dir, "a/*.json"))
	if err := os.Remove(files[0]); err != nil {
		t.Fatal(err)
	}
	if err := build(t, dir).WriteSite(site); err != nil {
		t.Fatal(err)
	}
	if left, _ := filepath.Glob(filepath.Join(site, "runs/*.html")); len(left) != 2 {
		t.Errorf("%q are left of 2 runs", left)
	}
	if err := build(t, dir).WriteSite(dir); err == nil || !strings.Contains(err.Error(), "contains other files") {
		t.Errorf("over the records: %v", err)
	}
	r, err := Open(t.Context(), []string{dir}, Options{Features: features, Private: true})
	if err != nil {
		t.Fatal(err)
	}
	if r.Runs[0].Rec.Environment.Hostname != "secret-host" {
		t.Error("the name is gone, though it was asked for")
	}
}

// What a record says is text, wherever a page or a command has it.
func TestEscaping(t *testing.T) {
	dir := t.TempDir()
	const evil = `</title></script></style><script>alert(1)</script><img src=x onerror=alert(2)>"'&$(shell touch x)`
	r := syntheticRun(evil, 100, 1000, 1)
	r.Environment.CPU, r.Cluster.Durable, r.Script = evil, evil, evil
	r.Events = []record.Event{{Kind: record.Leads, Node: 1, Text: evil}}
	r.Faults = []record.Fault{{Line: "1s " + evil}}
	r.Proof.Text, r.SLO = evil, &record.Objective{SLO: evil}
	r.Stages = &record.Stages{P50: []record.Stage{{Name: evil, US: 3}}}
	writeRuns(t, dir, r, with(syntheticRun(evil, 200, 1000, 2), func(r *record.Run) {
		r.Verdict, r.SLO = record.Verdict{Reasons: []record.Reason{{Text: evil}}}, &record.Objective{SLO: evil}
	}))
	report := build(t, append(published, dir)...)
	site := t.TempDir()
	if err := report.WriteSite(site); err != nil {
		t.Fatal(err)
	}
	pages, _ := filepath.Glob(filepath.Join(site, "runs/*.html"))
	for _, path := range append(pages, filepath.Join(site, "index.html")) {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, bad := range []string{"<script>alert", "<img", "</title></script>"} {
			if bytes.Contains(data, []byte(bad)) {
				t.Errorf("%s has %s as it is", path, bad)
			}
		}
	}
	if len(pages) != 2 {
		t.Errorf("%d pages of runs", len(pages))
	}
	charts, err := report.Charts(t.TempDir())
	for _, path := range charts {
		data, _ := os.ReadFile(path)
		wellFormed(t, path, bytes.NewReader(data))
	}
	if err != nil || len(charts) == 0 {
		t.Errorf("charts %q: %v", charts, err)
	}
	if line, _ := repeat.Command(r); line != "" {
		t.Errorf("a command for a product of that name: %s", line)
	}
	r.Product, r.Verdict.Limits, r.Knobs.Product = "a", nil, map[string]string{"dir": "a path", "mtu": "1408"}
	if client, _ := repeat.Command(r); !strings.HasSuffix(client, " FLAGS=-mtu=1408") || !strings.Contains(client, `FAULTS='</title></script></style><script>alert(1)</script><img src=x onerror=alert(2)>"'\''&$(shell touch x)'`) {
		t.Errorf("%s", client)
	}
}

// Each run that can be read has a page, whatever it says.
func FuzzPages(f *testing.F) {
	for _, r := range []*record.Run{syntheticRun("a", 100, 1000, 1), outage()} {
		r.Schema, r.Latency.Histogram, r.Service.Histogram, r.Lag.Histogram = record.Schema, "", "", ""
		data, err := json.Marshal(r)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Add([]byte(`{"schema":2,"product":"a","knobs":{"mode":"open","rate":1,"warmup_s":-1e300},"measured_s":1,"tenths":[{},{}],"series":[{"s":-5,"phase":"drain"}],"faults":[{}],"events":[{"at_s":1e300}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		path := filepath.Join(t.TempDir(), "r.json")
		if err := os.WriteFile(path, data, 0o644); err != nil {
			t.Fatal(err)
		}
		r, err := Open(t.Context(), []string{path}, Options{Features: features})
		if err != nil {
			t.Fatal(err)
		}
		html(t, r)
	})
}

// Requests without an answer lie above all others, and a curve ends where fewer than 10 are
// left.
func TestPercentiles(t *testing.T) {
	h := hdrhistogram.New(1, 10e9, 3)
	for range 900 {
		h.RecordValue(1_000_000)
	}
	points := percentiles(record.NewDistribution(h, 1_000_000, 100, 5e9))
	for _, p := range points {
		want := 1000.0
		if p.X > 1+1e-9 {
			want = 5e6
		}
		if p.Y != want || (p.Bound == results.AtLeast) != (want == 5e6) {
			t.Errorf("at %v nines: %v us, want %v", p.X, p.Y, want)
		}
	}
	if last := points[len(points)-1].X; last != 2 {
		t.Errorf("ends at %v nines, want 2", last)
	}
	if got := percentiles(record.NewDistribution(hdrhistogram.New(1, 1000, 3), 0, 0, 0)); len(got) > 0 {
		t.Errorf("nothing answered: %v", got)
	}
}

// 200 records: read, judged, drawn, written.
func BenchmarkReport200(b *testing.B) {
	dir := b.TempDir()
	for i := range 200 {
		writeRuns(b, dir, syntheticRun(string(rune('a'+i%8)), int64(1000*(1+i/8)), 15500, uint64(i)))
	}
	size := 0
	for b.Loop() {
		size = len(html(b, build(b, dir)))
	}
	b.ReportMetric(float64(size), "bytes")
}

func wellFormed(t *testing.T, name string, r io.Reader) {
	t.Helper()
	for d := xml.NewDecoder(r); ; {
		if _, err := d.Token(); err == io.EOF {
			return
		} else if err != nil {
			t.Errorf("%s: %v", name, err)
			return
		}
	}
}

func TestAnOverloadIsOneReason(t *testing.T) {
	r := syntheticRun("a", 20000, 11000, 1)
	r.Verdict.Reasons = []record.Reason{{Code: "overload", Text: "the queue grew"}, {Code: "dropped", Text: "dropped 45 %"}, {Code: "node", Text: "node 2 exited"}}
	r.Series, r.Diagnosis = nil, &record.Diagnosis{Causes: []record.Cause{{Name: "server-cpu"}}}
	for s := range int(r.Knobs.WarmupS + r.MeasuredS) {
		r.Series = append(r.Series, record.Second{Second: s, Phase: "measure", Offered: 20000, OK: 11000})
	}
	dir := t.TempDir()
	writeRuns(t, dir, r)
	if got := build(t, dir).Runs[0].Apart; !strings.HasPrefix(got, "INVALID: overloaded: the offered 20k req/s") || !strings.HasSuffix(got, "or lower; node 2 exited") {
		t.Error(got)
	}
}
