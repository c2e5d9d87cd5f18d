package report

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/study/compare"
	"raftrig/internal/testkit/short"
	"raftrig/record"
)

// Whatever is published, the page has the figures that make table writes.
func TestPageAgreesWithTables(t *testing.T) {
	short.Skip(t, "it reads every published record")
	const dir = "../../figures"
	r, err := Open(t.Context(), nil, Options{Features: features, Published: dir})
	if err != nil || r.Notes != nil {
		t.Fatal(err, r.Notes)
	}
	if drawn, err := os.ReadFile(dir + "/knees.svg"); err != nil || r.Published.Sweeps == nil {
		t.Fatal("no curves: ", err)
	} else if labels := regexp.MustCompile(`>\w+: [^<]*k/s[^<]*<`).FindAllString(string(drawn), -1); labels == nil ||
		slices.ContainsFunc(labels, func(label string) bool { return !strings.Contains(string(r.Published.Sweeps.Drawings[0]), label) }) {
		t.Errorf("the README's chart has %q, and the page: %s", labels, r.Published.Sweeps.Answer)
	}
	// shown has the texts in a product's rows, by conditions, settings, product and column.
	shown := map[string][]string{}
	for _, c := range r.Published.Choices {
		for _, b := range c.Boards {
			for _, class := range b.Classes {
				for _, row := range class.Rows {
					for i, e := range row.Entries {
						k := strings.Join([]string{c.Name, b.runs[0].profile() + ", " + b.place["durable"], row.Product, b.Columns[i].Heading + " " + b.Columns[i].Load}, "; ")
						number, _, _ := strings.Cut(e.Text(), "\u00a0")
						shown[k] = append(shown[k], number)
					}
				}
			}
		}
	}
	checked := 0
	check := func(conditions, profile, durable, product, column, want string) {
		t.Helper()
		want, _, _ = strings.Cut(want, " (")
		if want == "-" || want == "INVALID" {
			return
		}
		k := strings.Join([]string{conditions, profile + ", " + durable, product, column}, "; ")
		if checked++; !slices.Contains(shown[k], want) {
			t.Errorf("%s: the page has %q, and the tables have %s", k, shown[k], want)
		}
	}

	tuned, stock, err := compare.ReadPublished(dir)
	if err != nil {
		t.Fatal(err)
	}
	for profile, distances := range map[string]compare.Distances{record.Tuned: tuned, record.Stock: stock} {
		for product, presets := range distances {
			for preset, repeats := range presets {
				for i, text := range repeats.Cells() {
					head := compare.RepeatsHeader[i]
					if column := map[string]string{"p50 at 200/s": head, "p50 at 2k/s": head, "p99 at 200/s": head, "ceiling": "ceiling closed loop"}[head]; column != "" {
						check(preset, profile, record.Synced, product, column, text)
					}
				}
			}
		}
	}

	products, err := figures.ReadAll(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range products {
		for profile, results := range map[string]*figures.ThroughputResult{record.Tuned: &p.ThroughputResult, record.Stock: &p.StockThroughput} {
			for _, durable := range []string{record.Memory, record.Synced} {
				for _, runs := range []*figures.ClosedRuns{results.Of(durable, false), results.Of(durable, true)} {
					if len(runs.LeaderUS) == 0 {
						continue
					}
					throughput, _, _ := strings.Cut(runs.String(), ",")
					check("loopback", profile, durable, p.Product, "throughput 100 outstanding", throughput)
					var leader, follower float64
					_, cpu, _ := strings.Cut(runs.Describe(), "follower) ")
					if _, err := fmt.Sscanf(cpu, "%f, %f", &leader, &follower); err != nil {
						t.Fatal(runs.Describe(), err)
					}
					check("loopback", profile, durable, p.Product, "leader CPU per request", tenths(leader))
					check("loopback", profile, durable, p.Product, "follower CPU per request", tenths(follower))
				}
			}
		}
		if seconds, spread, ok := strings.Cut(p.FailoverCell().String(), " s ("); ok && tuned[p.Product][openingPreset].All != nil {
			if strings.Contains(spread, " or more") { // the table marks a bound in its range
				seconds = "at least " + seconds
			}
			check(openingPreset, record.Tuned, record.Synced, p.Product, "failover on loopback", seconds)
		}
	}
	if checked == 0 {
		t.Error("nothing was compared")
	}
}
