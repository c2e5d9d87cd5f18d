package stored

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// replay makes a finished sweep report its stored runs, instead of measuring again.
const replay = "RAFTRIG_REPLAY=1"

// adoptPlans gives a release's plans journals of today's format. A command would otherwise start them
// again, and these tests want to see what it makes of the release's runs.
func (c *checkout) adoptPlans() {
	format := fmt.Sprint("settings 2, emulator ", record.EmulatorModel)
	matches := func(pattern string) (names []string) {
		for _, path := range must(filepath.Glob(c.path(pattern))) {
			names = append(names, must(filepath.Rel(c.dir, path)))
		}
		return names
	}
	for _, name := range matches("results/*/*.journal") {
		c.write(name, strings.Replace(c.read(name), `"settings\n`, `"`+format+`\n`, 1))
	}
	for _, name := range matches("results/*/*.plan") {
		var plan struct {
			Product         string
			Rates           []int64
			Repeats, Seed   uint64
			Knobs, Settings []string
		}
		if err := json.Unmarshal([]byte(c.read(name)), &plan); err != nil {
			c.t.Fatal(err)
		}
		schedule := fmt.Sprintf("PRODUCT=%s\nRATES=%s\nREPEATS=%d\nSEED=%d", plan.Product, strings.Join(results.Map(plan.Rates, ladder.FormatRate), ","), plan.Repeats, plan.Seed)
		journal, csv := new(strings.Builder), strings.TrimSuffix(name, ".plan")+".csv"
		lines := []any{strings.Join(slices.Concat([]string{format, schedule}, plan.Knobs, plan.Settings), "\n")}
		for _, row := range must(ladder.ReadFigures(c.path(csv))).Rows {
			kind := fmt.Sprintf("rate %s, repeat %d", ladder.FormatRate(row.Offered), row.Repeat)
			lines = append(lines, map[string]string{"product": plan.Product, "kind": kind, "record": row.Record})
		}
		for _, line := range lines {
			fmt.Fprintf(journal, "%s\n", must(json.Marshal(line)))
		}
		c.write(csv+".journal", journal.String())
	}
}
