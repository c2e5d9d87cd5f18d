package sweepcmd

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"raftrig/internal/cell"
	"raftrig/record"
	"raftrig/sweep/zone"
)

// tableVerb prints a folder of figures as Markdown tables, one per class. The rows are sorted by name,
// because only interleaved runs can rank products.
func tableVerb(e env, f *flag.FlagSet, args []string) error {
	detail := f.Bool("detail", false, "print every figure, for docs/results.md, instead of the headlines")
	operations := f.Bool("operations", false, "print the table of operations instead")
	records := f.String("records", "", "list the records of this `group` instead: "+groupOperations+", "+groupLibraries+" or "+groupSystems)
	args, err := parse(f, args)
	if err != nil {
		return err
	}
	if len(args) != 1 {
		return usagef("give one folder, written by choose -figures")
	}
	if *operations {
		return writeKeptOperations(e.stdout, args[0])
	}
	if *records != "" {
		return listRecords(e.stdout, args[0], *records)
	}
	all, err := readAllKept(args[0])
	if err != nil {
		return err
	}
	if *detail {
		return writeDetail(e.stdout, all)
	}
	return writeKept(e.stdout, all)
}

// untagged matches the commit time in a Go pseudo-version.
var untagged = regexp.MustCompile(`-\d{14}-`)

// writeKept writes the headlines.
func writeKept(w io.Writer, all []*kept) error {
	slo, several := commonSLO(all)
	header := []string{"product", "1 connection", "100 connections", "1 connection, synced", "confirmed rate at " + slo, "failover"}
	return writeClasses(w, all, "", header, func(k *kept) [][]string {
		return [][]string{{k.Memory.headline() + k.Memory.shape(), k.Memory100.headline(), k.Synced.headline() + k.Synced.shape(), k.rateCell(several), k.failoverCell()}}
	})
}

// writeDetail writes all figures, with the origin of each.
func writeDetail(w io.Writer, all []*kept) error {
	hosts := map[string]bool{}
	for _, k := range all {
		for _, o := range k.Parts {
			hosts[o.host()] = true
		}
	}
	header := []string{"product", "profile", "log", "1 connection", "CPU", "100 connections", "CPU"}
	fmt.Fprint(w, "### Throughput\n\n")
	if err := writeClasses(w, all, "../", header, (*kept).throughputRows); err != nil {
		return err
	}
	slo, several := commonSLO(all)
	header = []string{"product", "confirmed rate at " + slo, "failover, tuned", "failover, stock", "measured"}
	fmt.Fprint(w, "\n### Confirmed rate and failover\n\n")
	return writeClasses(w, all, "../", header, func(k *kept) [][]string {
		return [][]string{{k.rateCell(several), k.failoverCell(), k.StockCrashes.failoverCell(), k.measuredCell(len(hosts) > 1)}}
	})
}

// writeClasses writes a table per class. Links to the products' READMEs begin with root.
func writeClasses(w io.Writer, all []*kept, root string, header []string, rowsOf func(*kept) [][]string) error {
	var split []*kept
	for _, k := range all {
		split = append(split, k.split()...)
	}
	gap := ""
	for _, class := range byClass(split, func(k *kept) class { return k.Class }) {
		rows := [][]string{header}
		for _, k := range class {
			name := cell.Link(cmp.Or(untagged.ReplaceAllString(k.Version, "-"), k.Product), root+k.Product+"/README.md")
			cells := rowsOf(k)
			if k.Broken != "" {
				cells = [][]string{append(slices.Repeat([]string{"-"}, len(header)-2), "safety violation: "+k.Broken)}
			}
			for _, texts := range cells {
				row := []string{name}
				for _, text := range texts {
					row = append(row, cell.Markdown(text))
				}
				rows, name = append(rows, row), ""
			}
		}
		if len(rows) == 1 {
			continue
		}
		fmt.Fprintf(w, "%s%s:\n\n", gap, class[0].Class.title())
		gap = "\n"
		if err := markdownTable(w, rows); err != nil {
			return err
		}
	}
	return nil
}

// commonSLO returns the objective of all rates for a header, or reports that there are several.
func commonSLO(all []*kept) (slo string, several bool) {
	for _, k := range all {
		several = several || slo != "" && k.SLO != "" && k.SLO != slo
		slo = cmp.Or(slo, k.SLO)
	}
	if slo == "" || several {
		slo = "an SLO"
	}
	return cell.Markdown(slo), several
}

// split returns a row for each class in which the product has figures, because its parts may
// have been measured with different front ends, connections or payloads.
func (k *kept) split() (rows []*kept) {
	for _, part := range tableParts {
		o, ok := k.Parts[part]
		if !ok || part == partCurve && k.Broken == "" { // a curve is in no table
			continue
		}
		i := slices.IndexFunc(rows, func(row *kept) bool { return row.Class.title() == o.Class.title() })
		if i < 0 {
			row := &kept{chosen: chosen{Product: k.Product, Class: o.Class, Version: o.Version, Broken: k.Broken}, Parts: map[string]origin{}}
			i, rows = len(rows), append(rows, row)
		}
		rows[i].setPart(part, &k.chosen, k.SLO)
		rows[i].Parts[part] = o
	}
	return rows
}

func (k *kept) throughputRows() (rows [][]string) {
	for _, name := range throughputKinds {
		kind, profile, results := kinds[name], record.Tuned, &k.throughputResult
		if kind.stock {
			profile, results = record.Stock, &k.StockThroughput
		}
		if kind.spread {
			continue
		}
		one := *results.of(kind)
		kind.spread = true
		hundred := results.of(kind)
		if one.runs()+hundred.runs() == 0 && one.Unsupported == "" {
			continue
		}
		rows = append(rows, []string{profile, kind.durable, one.String() + one.shape(), one.cpu(), hundred.String(), hundred.cpu()})
	}
	return rows
}

// shape corrects a column's header for a client that does not use one connection.
func (a answered) shape() string {
	if a.Conns > 1 {
		return " on " + connections(a.Conns)
	}
	return ""
}

// headline formats the median of the VALID runs.
func (a answered) headline() string {
	if len(a.Rates) == 0 && len(a.Invalid) > 0 {
		return "no VALID run"
	}
	if len(a.Rates) > 0 {
		a.Rates, a.Invalid = []float64{zone.Median(a.Rates)}, nil
	}
	return a.String()
}

func (k *kept) rateCell(withSLO bool) string {
	r := k.Confirmed
	text := "not confirmed"
	if k.SLO == "" {
		return "-"
	}
	if r != nil && r.Publishable() {
		text = fmt.Sprintf("%s/s (met in %d of %d runs)", edge(&r.Rate, r.AtLeast != ""), r.Runs, r.Runs)
		if k.RemoteLeader {
			text += remoteLeader
		}
	}
	if withSLO {
		text += " at " + k.SLO
	}
	return text
}

func (r crashResult) failoverCell() string {
	switch n := len(r.Outages); {
	case n == 0 && strings.HasPrefix(r.Crash, "n/a"):
		return "n/a"
	case n == 0:
		return "-"
	case r.OutagesInvalid:
		return "no VALID run"
	case n < publishedCrashes:
		return fmt.Sprintf("too few crashes (%d of %d)", n, publishedCrashes)
	}
	return r.failover()
}

// measuredCell gives the date and the commit, with the host and the version where those vary. Parts that
// differ in any of these are listed separately.
func (k *kept) measuredCell(withHost bool) string {
	var texts, labeled []string
	for _, part := range tableParts {
		o, ok := k.Parts[part]
		if !ok {
			continue
		}
		text := o.Measured.Format(time.DateOnly)
		if o.Commit != "" {
			text += ", " + o.Commit[:min(7, len(o.Commit))]
			if strings.HasSuffix(o.Commit, "-dirty") {
				text += "-dirty"
			}
		}
		if withHost {
			text += ", " + o.host()
		}
		if o.Version != k.Version {
			text += ", " + untagged.ReplaceAllString(o.Version, "-")
		}
		texts, labeled = append(texts, text), append(labeled, part+" "+text)
	}
	if texts = slices.Compact(texts); len(texts) == 1 {
		return texts[0]
	}
	return strings.Join(labeled, "; ")
}
