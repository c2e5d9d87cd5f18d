package figures

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"raftrig/internal/render"
	"raftrig/internal/render/cell"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/internal/results/table"
	"raftrig/internal/text/plural"
	"raftrig/record"
)

// untagged matches the commit time in a Go pseudo-version.
var untagged = regexp.MustCompile(`-\d{14}-`)

// ShortVersion removes that time from a product's version.
func ShortVersion(version string) string { return untagged.ReplaceAllString(version, "-") }

// Headlines has the main figures, in a table per class. The rows keep
// their order, because only interleaved runs can rank products.
func Headlines(all []*Product) render.Document {
	slo, several := commonSLO(all)
	header := []string{"product", "1 connection", "100 connections", "1 connection, synced", "confirmed rate at " + slo, "failover"}
	return classes(all, "", header, func(k *Product) []table.Row {
		return []table.Row{{Cells: []table.Cell{
			k.Memory.headline().Then(k.Memory.shape()), k.Memory100.headline(), k.Synced.headline().Then(k.Synced.shape()), k.rateCell(several), k.FailoverCell(),
		}}}
	})
}

// Measured has all figures. It omits the columns that no product has, and gives the origins below the tables.
func Measured(all []*Product) render.Document { return append(Throughputs(all), Failovers(all)...) }

func section(all []*Product, title render.Heading, tables render.Document, parts ...string) render.Document {
	return slices.Concat(render.Document{title}, tables, render.Document{originsOfParts(all, parts...).Lines()})
}

// Throughputs is the first section of [Measured].
func Throughputs(all []*Product) render.Document {
	header := []string{"product", "profile", "log", "1 connection", "CPU"}
	if slices.ContainsFunc(all, (*Product).hasBothShapes) {
		header = append(header, "100 connections", "CPU")
	}
	return section(all, "Throughput", classes(all, "../", header, (*Product).throughputRows, PartThroughput, PartStockThroughput), PartThroughput, PartStockThroughput)
}

// Failovers is the second section of [Measured]. It also has the confirmed rates, if there are any.
func Failovers(all []*Product) render.Document {
	slo, several := commonSLO(all)
	header := []string{"confirmed rate at " + slo, "failover, tuned"}
	if slices.ContainsFunc(all, func(k *Product) bool { return len(k.StockCrashes.Outages) > 0 || k.StockCrashes.CrashUnsupported }) {
		header = append(header, "failover, stock")
	}
	title, first := render.Heading("Confirmed rate and failover"), 0
	if !slices.ContainsFunc(all, func(k *Product) bool { return k.SLO != "" }) {
		title, first = "Failover", 1
	}
	tables := classes(all, "../", append([]string{"product"}, header[first:]...), func(k *Product) []table.Row {
		return []table.Row{{Cells: []table.Cell{k.rateCell(several), k.FailoverCell(), k.StockCrashes.FailoverCell()}[first:]}}
	}, PartRate, PartCrashes, PartStockCrashes)
	return section(all, title, tables, PartRate, PartCrashes, PartStockCrashes)
}

func (k *Product) hasBothShapes() bool {
	return slices.ContainsFunc([]*ThroughputResult{&k.ThroughputResult, &k.StockThroughput}, func(t *ThroughputResult) bool {
		return t.Of(record.Memory, true).Runs()+t.Of(record.Synced, true).Runs() > 0
	})
}

// Link names a product by its version, and links to its README below root.
func Link(product, version, root string) string {
	return cell.Link(cmp.Or(ShortVersion(version), product), root+product+"/README.md")
}

// classes returns a table per class, without the cells that have no header. Links to
// the products' READMEs begin with root. A row has the version of the first of parts that it has,
// because another part may have been measured with a later one.
func classes(all []*Product, root string, header []string, rowsOf func(*Product) []table.Row, parts ...string) (d render.Document) {
	var split []*Product
	for _, k := range all {
		split = append(split, k.split()...)
	}
	for _, class := range rank.Tables(split, func(k *Product) rank.Class { return k.Class }) {
		t := table.Table{Header: header}
		for _, k := range class {
			versions := results.Map(parts, func(part string) string { return k.Parts[part].Version })
			name := Link(k.Product, cmp.Or(append(versions, k.Version)...), root)
			rows := rowsOf(k)
			if k.Broken != "" {
				rows = []table.Row{{Cells: append(slices.Repeat([]table.Cell{table.Unknown()}, len(header)-2), table.Plain("safety violation: "+k.Broken))}}
			}
			for _, row := range rows {
				settings := append([]string{name}, row.Settings...)
				t.Add(settings, row.Cells[:len(header)-len(settings)]...)
				name = ""
			}
		}
		if len(t.Rows) > 0 {
			d = append(d, render.Lines{class[0].Class.Title() + ":"}, linked(t))
		}
	}
	return d
}

// linked prints a table whose header and first column are Markdown already.
func linked(t table.Table) render.Styled {
	printed := t.Print()
	for _, row := range printed[1:] {
		copy(row[1:], results.Map(row[1:], cell.Markdown))
	}
	return render.Linked(printed)
}

// commonSLO returns the objective of all rates for a header, or reports that there are several.
func commonSLO(all []*Product) (slo string, several bool) {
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
func (k *Product) split() (rows []*Product) {
	for _, part := range StoredParts {
		o, ok := k.Parts[part]
		if !ok || part == PartCurve && k.Broken == "" { // a curve is in no table
			continue
		}
		i := slices.IndexFunc(rows, func(row *Product) bool { return row.Class.Title() == o.Class.Title() })
		if i < 0 {
			row := &Product{Result: Result{Product: k.Product, Class: o.Class, Version: o.Version, Broken: k.Broken}, Parts: map[string]Origin{}}
			i, rows = len(rows), append(rows, row)
		}
		rows[i].setPart(part, &k.Result, k.SLO)
		rows[i].Parts[part] = o
	}
	return rows
}

func (k *Product) throughputRows() (rows []table.Row) {
	for _, profile := range []string{record.Tuned, record.Stock} {
		results := &k.ThroughputResult
		if profile == record.Stock {
			results = &k.StockThroughput
		}
		for _, durable := range []string{record.Memory, record.Synced} {
			one, hundred := results.Of(durable, false), results.Of(durable, true)
			if one.Runs()+hundred.Runs() > 0 || one.Unsupported != "" {
				rows = append(rows, table.Row{Settings: []string{profile, durable}, Cells: []table.Cell{one.Cell().Then(one.shape()), one.CPU(), hundred.Cell(), hundred.CPU()}})
			}
		}
	}
	return rows
}

// shape corrects a column's header for a client that does not use one connection.
func (a ClosedRuns) shape() string {
	if a.Conns > 1 {
		return " on " + plural.Count(a.Conns, "connection")
	}
	return ""
}

// headline has the median of the VALID runs.
func (a ClosedRuns) headline() table.Cell {
	if len(a.Rates) == 0 && len(a.Invalid) > 0 {
		return table.Plain("no VALID run")
	}
	if len(a.Rates) > 0 {
		a.Rates, a.Invalid = []float64{results.Median(a.Rates)}, nil
	}
	return a.Cell()
}

func (k *Product) rateCell(withSLO bool) table.Cell {
	if k.SLO == "" {
		return table.Unknown()
	}
	rate := table.Plain("not confirmed")
	if r := k.Confirmed; r != nil && r.Publishable() {
		v := table.ConfirmedRate.In(table.Format{Notation: table.ExactRate, Suffix: "/s", Marks: table.SpacedRelations}).With(r.Value())
		rate = table.Cell{v}.Then(fmt.Sprintf(" (met in %d of %d runs)", r.Runs, r.Runs))
		if k.RemoteLeader {
			rate = rate.Then(RemoteLeaderNote)
		}
	}
	if withSLO {
		return rate.Then(" at " + k.SLO)
	}
	return rate
}

// FailoverCell has the failover time if it may be published, and otherwise says why not.
func (r CrashResult) FailoverCell() table.Cell {
	switch n := len(r.Outages); {
	case n == 0 && r.CrashUnsupported:
		return table.Plain("n/a")
	case n == 0:
		return table.Unknown()
	case r.OutagesInvalid:
		return table.Plain("no VALID run")
	case n < results.MinCrashes:
		return table.Plain(fmt.Sprintf("too few crashes (%d of %d)", n, results.MinCrashes))
	}
	return r.Failover()
}
