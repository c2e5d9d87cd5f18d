package scaling

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/text/plural"
)

var classes = []struct {
	Class
	title string
}{
	{ByLibrary, "Libraries that provide groups"},
	{ByAdapter, "Libraries whose groups are run by raftrig's code"},
	{BySystem, "Whole systems"},
}

// Questions are the sections of the tables.
var Questions = []Question{
	{"Idle groups", "question 1", idleFigures,
		fmt.Sprintf("Means per node, while one group gets at most %d requests/s. The last row of a product is the cost of one more group, between its two largest counts.", IdleRate)},
	{"Active groups", "question 2", loadFigures,
		"CPU time and syncs are those of all nodes per request. The ceiling is the fastest closed loop, in requests/s."},
	{"Writes and reads", "", mixFigures,
		"These are of the active groups' run. Writes and reads each have their own floor."},
	{"Failover and restart", "question 3", faultFigures,
		"The median and the longest outage are of the dead node's groups. Others bounds that of any other group, with the time between the probe's visits, and elections counts those that changed their leader or term. " +
			"A restart of one or all nodes lasts until every group has caught up. In the other columns, < marks a run in which the host's CPU was full."},
}

// Question is a table of some figures.
type Question struct {
	Title string
	// Marker is its place among the published results, if it has one.
	Marker  string
	figures []Figure
	Legend  string
}

// Document has a section per question, and then the designs and what went wrong.
func (s Set) Document() (d render.Document) {
	for _, q := range Questions {
		if tables := s.Tables(q); tables != nil {
			d = append(append(append(d, render.Heading(q.Title)), tables...), render.Notes{q.Legend})
		}
	}
	return append(d, s.designs(), s.caveats())
}

// Tables has one table per class, or none without figures. Repeated figures stand side by side.
func (s Set) Tables(q Question) (d render.Document) {
	shown := results.Where(q.figures, func(f Figure) bool { return len(s.samples(f)) > 0 })
	for _, class := range classes {
		members := Set(results.Where(s, func(c Cell) bool { return c.Class == class.Class }))
		if len(members) == 0 || len(shown) == 0 {
			continue
		}
		table := render.Table{append([]string{"product", "groups"}, results.Map(shown, func(f Figure) string { return f.header })...)}
		for _, product := range members.products() {
			table = append(table, members.of(product).rows(shown)...)
		}
		d = append(d, render.Lines{class.title + ":"}, table)
	}
	return d
}

// rows are those of one product.
func (s Set) rows(shown []Figure) (rows [][]string) {
	for _, groups := range s.counts() {
		rows = append(rows, append([]string{s[0].Product, strconv.Itoa(groups)}, results.Map(shown, s.at(groups).cell)...))
	}
	if len(rows) > 1 && shown[0].Part == Idle {
		rows = append(rows, append([]string{s[0].Product, "each"}, results.Map(shown, s.perGroup)...))
	}
	return rows
}

// invalidMark follows a figure of an INVALID run.
const invalidMark = "!"

func (s Set) cell(f Figure) string {
	texts := results.Map(s, func(c Cell) string {
		x, known := c.Figures[f.Key]
		switch {
		case !known:
			return "-"
		case x.Invalid != nil:
			return x.Bound.Sign() + f.format(x.Value) + invalidMark
		}
		return x.Bound.Sign() + f.format(x.Value)
	})
	return strings.Join(slices.Compact(texts), " / ")
}

// slope is the growth of a figure per group, between the two largest counts that have it. The
// smallest count may have another design, and fixed costs would hide in a mean.
func (s Set) slope(f Figure) (perGroup float64, known bool) {
	counts := results.Where(s.counts(), func(groups int) bool { return len(s.at(groups).samples(f)) > 0 })
	if len(counts) < 2 {
		return 0, false
	}
	fewer, more := counts[len(counts)-2], counts[len(counts)-1]
	low, _ := s.at(fewer).value(f)
	high, _ := s.at(more).value(f)
	return (high.Median() - low.Median()) / float64(more-fewer), true
}

func (s Set) perGroup(f Figure) string {
	slope, known := s.slope(f)
	switch counted := f.Key == threads.Key || f.Key == files.Key; {
	case !known:
		return "-"
	case slope <= 0:
		return "0"
	case counted:
		return fmt.Sprintf("%.2f", slope)
	}
	return f.format(slope)
}

func (s Set) designs() (lines render.Notes) {
	for _, product := range s.products() {
		if design := s.of(product)[0].Design; design != "" {
			lines = append(lines, product+": "+design)
		}
	}
	return lines
}

// Name describes a product's cluster.
func Name(product string, groups int) string {
	return product + " with " + plural.Count(groups, "group")
}

// caveats name the parts that failed or are INVALID.
func (s Set) caveats() (lines render.Notes) {
	for _, c := range s {
		invalid := map[Part]string{}
		for _, f := range Figures {
			if codes := c.Figures[f.Key].Invalid; codes != nil {
				invalid[f.Part] = strings.Join(codes, ", ")
			}
		}
		for _, part := range Parts {
			if why, failed := c.Failures[part]; failed {
				lines = append(lines, fmt.Sprintf("%s, %s: %s", Name(c.Product, c.Groups), part, why))
			}
		}
		if parts := slices.Sorted(maps.Keys(invalid)); parts != nil {
			texts := results.Map(parts, func(p Part) string { return fmt.Sprintf("%s (%s)", p, invalid[p]) })
			lines = append(lines, fmt.Sprintf("%s %s is INVALID: %s", invalidMark, Name(c.Product, c.Groups), strings.Join(texts, ", ")))
		}
	}
	return lines
}

// Answer is one sentence on the largest number of groups.
func (s Set) Answer() string {
	groups := slices.Max(append(s.counts(), 0))
	var parts []string
	for _, product := range s.products() {
		var facts []string
		for _, x := range []struct {
			Figure
			text string
		}{{IdleCPU, "idles at %s%% of a core per node"}, {Throughput, "sustains %s requests/s"}, {LongestOutage, "fails over in %s s"}} {
			if v, valid := s.of(product).at(groups).value(x.Figure); valid {
				facts = append(facts, fmt.Sprintf(x.text, v.Format(x.format)))
			}
		}
		if facts != nil {
			parts = append(parts, product+" "+strings.Join(facts, ", "))
		}
	}
	if parts == nil {
		return fmt.Sprintf("No product has a headline figure from a VALID run with %d groups.", groups)
	}
	return fmt.Sprintf("With %d groups, %s.", groups, strings.Join(parts, "; "))
}
