package publish

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/fault/faultcost"
	"raftrig/internal/render"
	"raftrig/internal/report"
	"raftrig/internal/report/curves"
	runreport "raftrig/internal/report/summary"
	"raftrig/internal/results/rank"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// operationsHeading is generated with its table, so that a page without the records has neither.
const operationsHeading = `## Operations

These are single runs of each [operation](compare.md#operations), each product at its own rate, so they are no ranking.
A p99 with ">=" falls among dropped requests.

`

// Write updates the pages in the folder that contains dir, and the charts in dir. It writes
// nothing unless everything could be generated. A table without records keeps its text.
// A safety violation among the fault runs is published, and then returned as an error.
func Write(ctx context.Context, dir string) error {
	all, err := figures.ReadAll(dir)
	if err = cmp.Or(err, refuseCold(dir)); err != nil {
		return err
	}
	out := files{}
	readme, results := filepath.Join(dir, "../README.md"), filepath.Join(dir, "../docs/results.md")
	err = cmp.Or(
		out.conditions(dir, readme, results),
		out.table(readme, "table", figures.Headlines(all)...),
		out.volume(dir, results),
		out.sizes(dir, results),
		out.table(results, "throughput", figures.Throughputs(all)...),
		out.table(results, "table", figures.Failovers(all)...),
		out.chart(filepath.Join(dir, "libraries.svg"), curveRecords(dir, all, true)),
		out.chart(filepath.Join(dir, "systems.svg"), curveRecords(dir, all, false)),
		out.knees(dir, results),
		out.groups(dir),
		out.reference(filepath.Join(dir, "../sweep/published")),
		out.timelines(dir),
		out.predictions(dir),
		out.operations(dir, results),
	)
	if paths := records(dir, "*", "long-*"); paths != nil {
		runs, unread := read(paths)
		err = cmp.Or(err, unread, out.table(results, "long", runreport.Costs(runs)))
	}
	var failed error
	if paths := records(dir, "*", "faults-*"); paths != nil {
		costs, unmeasured := faultcost.Read(paths)
		runs, unread := read(paths)
		err = cmp.Or(err, unmeasured, unread, out.table(results, "faults", render.Linked(outageRows(costs)), figures.OriginsOf(runs).Lines()))
		failed = faultcost.Failure(costs)
	}
	err = cmp.Or(err, ctx.Err())
	for path, data := range out {
		if err == nil {
			err = record.WriteFile(path, data)
		}
	}
	return cmp.Or(err, failed)
}

// files are the new contents, by path.
type files map[string][]byte

// table replaces the text between the marks of that name, if the page has them.
func (f files) table(page, name string, blocks ...render.Block) (err error) {
	if f[page] == nil {
		if f[page], err = os.ReadFile(page); err != nil {
			return err
		}
	}
	begin, end := "<!-- "+name+" -->\n", "<!-- "+name+" end -->"
	before, rest, found := strings.Cut(string(f[page]), begin)
	if !found {
		return nil
	}
	_, after, found := strings.Cut(rest, end)
	if !found {
		return fmt.Errorf("%s: the mark %s is missing: add it below the table", page, end)
	}
	var text bytes.Buffer
	if err := render.Write(&text, "md", render.Document(blocks)); err != nil {
		return err
	}
	f[page] = fmt.Appendf(nil, "%s%s%s\n%s%s", before, begin, bytes.TrimRight(text.Bytes(), "\n"), end, after)
	return nil
}

// chart draws the latency curves of the records, if there are any.
func (f files) chart(path string, records []string) error {
	runs, err := read(records)
	if runs == nil {
		return err
	}
	if n := len(rank.GroupBy(runs, func(r *record.Run) string { return rank.Key(r.Identity().In(rank.SameChart)) })); n > 1 {
		return fmt.Errorf("%s: the curves make %d charts instead of one: measure them with equal settings (make figures ONLY=curve)", path, n)
	}
	f[path] = curves.OfRuns("", zone.DefaultLimits(), runs).Chart().File()
	return nil
}

// reference draws the reference harness's sweeps, if dir has them.
func (f files) reference(dir string) error {
	paths, _ := filepath.Glob(filepath.Join(dir, "*.csv"))
	all, err := ladder.Read(paths)
	if all == nil {
		return err
	}
	c := curves.Of("", zone.DefaultLimits(), all...).Chart()
	c.Subtitle = "Published by the reference harness for three EC2 nodes in three zones, without fsync. raftrig measured none of these runs."
	f[filepath.Join(dir, "overview.svg")] = c.File()
	return nil
}

// timelines draws each product's first fault run and its long run.
func (f files) timelines(dir string) error {
	paths := append(records(dir, "*", "faults-1"), records(dir, "*", "long-1")...)
	runs, err := read(paths)
	for i, run := range runs {
		f[paths[i][:strings.LastIndex(paths[i], "-1.json")]+".svg"] = report.TimelineSVG(run)
	}
	return err
}
