package recordcmd

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/fault/faultcost"
	"raftrig/internal/render"
	page "raftrig/internal/report"
	summary "raftrig/internal/report/summary"
	"raftrig/internal/study/pagedata"
	"raftrig/internal/study/search"
	"raftrig/record"
)

var seeds = flag.Int("seeds", 2, "sequences of removals per record")

var (
	// safeRE matches each way in which an output says that the safety check passed.
	safeRE = regexp.MustCompile(`safety check:? passed|"safety": ?"passed"|passed safety check: 1|accepted: |"accepted": ?true|round is clean|FAIL_ON holds`)
	// favorableRE also matches the other statements in a run's favor.
	favorableRE = regexp.MustCompile(safeRE.String() + `|[a-zA-Z][a-zA-Z ]+: passed|verdict: VALID|   VALID|>VALID|SLO met|cause: none`)
	// keywords spare most of a page that expression. Each of its matches has one.
	keywords = []string{"passed", "accepted", "is clean", "FAIL_ON", "VALID", "SLO met", "cause: none"}
)

// claims returns the favorable statements of every output that presents a record.
func claims(t *testing.T, doc map[string]any) (all []string) {
	t.Helper()
	dir := t.TempDir()
	path := filepath.Join(dir, "run.json")
	data, _ := json.Marshal(doc)
	if err := os.WriteFile(path, data, 0o644); err != nil {
		t.Fatal(err)
	}
	r, err := record.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	collect := func(output string, _ error) { // a refusal is an answer too
		for line := range strings.Lines(out.String()) {
			if slices.ContainsFunc(keywords, func(word string) bool { return strings.Contains(line, word) }) {
				for _, claim := range favorableRE.FindAllString(line, -1) {
					all = append(all, output+" says "+claim)
				}
			}
		}
		out.Reset()
	}
	collect("show", Run([]string{"show", path}, &out, io.Discard))
	collect("table", Run([]string{"table", path}, &out, io.Discard))
	collect("submit", Run([]string{"submit", path}, &out, io.Discard))
	collect("submit as JSON", Run([]string{"submit", "-json", path}, &out, io.Discard))
	collect("the terminal", summary.ShortSummary(&out, r))
	if products, err := faultcost.Read([]string{path}); err == nil {
		collect("faults", cmp.Or(render.Write(&out, "text", faultcost.Report(products)), faultcost.Failure(products)))
		collect("faults as JSON", json.NewEncoder(&out).Encode(products))
	}
	if search.Clean(r) {
		out.WriteString("round is clean")
	}
	if failOn, _ := search.ParseProperties("safety"); search.Violation(r, failOn) == nil && search.Undecided([]*record.Run{r}, failOn) == nil {
		out.WriteString("FAIL_ON holds")
	}
	collect("the search", nil)
	if site, err := page.Open(t.Context(), []string{path}, page.Options{Features: pagedata.Features{}, Private: true}); err == nil && site.WriteSite(filepath.Join(dir, "site")) == nil {
		collect("the site", filepath.WalkDir(dir, func(file string, _ os.DirEntry, _ error) error {
			if strings.HasSuffix(file, ".html") {
				html, _ := os.ReadFile(file)
				out.Write(html)
			}
			return nil
		}))
	}
	return all
}

// document returns a published fault run as JSON values, after an edit.
func document(t *testing.T, edit func(*record.Run)) (doc map[string]any) {
	t.Helper()
	r, err := record.Read("testdata/crash.json.gz")
	if err != nil {
		t.Fatal(err)
	}
	ok := record.Property{Result: record.Passed}
	r.Proof.Serves, r.Proof.KeepsLeader, r.Proof.Recovers = ok, ok, ok // it predates the liveness check
	edit(r)
	data, _ := json.Marshal(r)
	values := json.NewDecoder(bytes.NewReader(data))
	values.UseNumber()
	if err := values.Decode(&doc); err != nil {
		t.Fatal(err)
	}
	return doc
}

// removeBelow deletes a key, or a random part of its value, and returns the path.
func removeBelow(rng *rand.Rand, object map[string]any, key string) string {
	value := object[key]
	if list, _ := value.([]any); len(list) > 0 {
		value = list[rng.IntN(len(list))]
	}
	if inner, _ := value.(map[string]any); len(inner) > 0 && rng.IntN(4) > 0 {
		return key + "." + removeBelow(rng, inner, slices.Sorted(maps.Keys(inner))[rng.IntN(len(inner))])
	}
	delete(object, key)
	return key
}

func TestLessEvidenceIsNeverMoreFavorable(t *testing.T) {
	unknown, failure := record.Property{Result: record.NotChecked, Text: "unknown"}, record.Property{Result: record.Failed, Text: "wrong"}
	evidence := append(slices.Repeat([]string{"proof"}, 12), "verdict", "verdict", "hosts", "cluster", "faults", "series", "latency", "rig", "slo", "observed", "diagnosis")
	for name, edit := range map[string]func(*record.Run){
		"passed":     func(*record.Run) {},
		"only reads": func(r *record.Run) { r.Proof.Writes, r.Proof.Replicas, r.Proof.Text = unknown, unknown, "unknown" },
		"violated": func(r *record.Run) {
			r.Proof.State, r.Proof.History, r.Proof.Text = record.Violated, failure, failure.Text
			r.Verdict.Valid, r.Verdict.Reasons = false, []record.Reason{{Code: "violated", Text: failure.Text}}
		},
		"watches": func(r *record.Run) {
			r.Knobs.Workload, r.Proof.Watches, r.Proof.Leases = "kubernetes", unknown, unknown
		},
		"crashed":    func(r *record.Run) { r.Proof.Recovers = failure },
		"no service": func(r *record.Run) { r.Proof.Serves = failure },
		"INVALID": func(r *record.Run) {
			r.Hosts[0].Stolen, r.Hosts[0].Idle = r.Hosts[0].Stolen+r.Hosts[0].Idle, 0
			r.Verdict.Valid, r.Verdict.Reasons = false, []record.Reason{{Code: "stolen", Text: "CPU steal"}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			whole := claims(t, document(t, edit))
			for seed := range uint64(*seeds) {
				rng, doc, before := rand.New(rand.NewPCG(seed, uint64(len(name)))), document(t, edit), whole
				var removed []string
				for range 3 {
					for range 1 + rng.IntN(4) {
						removed = append(removed, removeBelow(rng, doc, evidence[rng.IntN(len(evidence))]))
					}
					after := claims(t, doc)
					for _, claim := range after {
						if !slices.Contains(before, claim) {
							t.Fatalf("seed %d: only without %v, %s", seed, removed, claim)
						}
					}
					before = after
				}
			}
		})
	}
}

func TestEveryPassNeedsEveryProperty(t *testing.T) {
	passes := func(edit func(*record.Run)) []string {
		return slices.DeleteFunc(claims(t, document(t, edit)), func(claim string) bool { return !safeRE.MatchString(claim) })
	}
	whole := fmt.Sprint(passes(func(*record.Run) {}))
	for _, output := range []string{"show", "submit", "submit as JSON", "the terminal", "faults", "faults as JSON", "the search", "the site"} {
		if !strings.Contains(whole, output+" says ") {
			t.Errorf("the test does not see the pass in %s: %s", output, whole)
		}
	}
	for _, lacking := range []record.Property{{}, {Result: record.NotChecked, Text: "unknown"}} {
		for subset := 1; subset < 8; subset++ {
			if got := passes(func(r *record.Run) {
				for i, p := range []*record.Property{&r.Proof.Writes, &r.Proof.Replicas, &r.Proof.History} {
					if subset>>i&1 == 1 {
						*p = lacking
					}
				}
			}); len(got) > 0 {
				t.Errorf("properties %03b are %+v, but %q", subset, lacking, got)
			}
		}
	}
}
