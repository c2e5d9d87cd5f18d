package groups

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/table"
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

// Question is a section of the result, with a table of the figures that name it.
type Question struct {
	Title string
	// Marker is its place among the published results, if it has one.
	Marker string
	Legend string
}

var (
	idleGroups = &Question{"Idle groups", "question 1",
		fmt.Sprintf("Means per node, while one group gets at most %d requests/s. The last row of a product is the cost of one more group, between its two largest counts.", IdleRate)}
	activeGroups = &Question{"Active groups", "question 2",
		"CPU time and syncs are those of all nodes per request. The ceiling is the fastest closed loop, in requests/s."}
	writesAndReads = &Question{"Writes and reads", "",
		"These are of the active groups' run. Writes and reads each have their own floor."}
	failoverAndRestart = &Question{"Failover and restart", "question 3",
		"The median and the longest outage are of the dead node's groups. Others bounds that of any other group, with the time between the probe's visits, and elections counts those that changed their leader or term. " +
			"A restart of one or all nodes lasts until every group has caught up. In the other columns, < marks a run in which the host's CPU was full."}

	// Questions lists them in order.
	Questions = []*Question{idleGroups, activeGroups, writesAndReads, failoverAndRestart}
)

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
func (s Set) Tables(q *Question) (d render.Document) {
	shown := results.Where(s.figures(), func(f Figure) bool { return f.question == q && len(s.samples(f)) > 0 })
	for _, class := range classes {
		members := Set(results.Where(s, func(c Cell) bool { return c.Class == class.Class }))
		if len(members) == 0 || len(shown) == 0 {
			continue
		}
		t := table.New([]string{"product", "groups"}, results.Map(shown, func(f Figure) table.Figure { return f.Figure })...)
		for _, product := range members.products() {
			own := members.of(product)
			for _, groups := range own.groupCounts() {
				t.Add([]string{product, strconv.Itoa(groups)}, results.Map(shown, own.at(groups).repeats)...)
			}
			if q == idleGroups && len(own.groupCounts()) > 1 {
				t.Add([]string{product, "each"}, results.Map(shown, own.perGroup)...)
			}
		}
		d = append(d, render.Lines{class.title + ":"}, t)
	}
	return d
}

// invalidMark follows a figure of an INVALID run.
const invalidMark = "!"

// repeats has a figure of each cluster in the set. Neighbors that read the same appear once.
func (s Set) repeats(f Figure) table.Cell {
	cells := results.Map(s, func(c Cell) table.Cell {
		v := Set{c}.value(f).In(f.Format.Marked(table.Signs))
		if v.Invalid {
			return table.Cell{v}.Then(invalidMark)
		}
		return table.Cell{v}
	})
	return table.Join(" / ", slices.CompactFunc(cells, func(a, b table.Cell) bool { return a.String() == b.String() })...)
}

// slope is the growth of a figure per group, between the two largest counts that have it. The
// smallest count may have another design, and fixed costs would hide in a mean.
func (s Set) slope(f Figure) (perGroup float64, known bool) {
	counts := results.Where(s.groupCounts(), func(groups int) bool { return len(s.at(groups).samples(f)) > 0 })
	if len(counts) < 2 {
		return 0, false
	}
	fewer, more := counts[len(counts)-2], counts[len(counts)-1]
	low, high := s.at(fewer).value(f), s.at(more).value(f)
	return (high.Median() - low.Median()) / float64(more-fewer), true
}

// perGroup is the cell of the slope. One below 0 is noise, and is shown as 0.
func (s Set) perGroup(f Figure) table.Cell {
	slope, known := s.slope(f)
	if !known {
		return table.Unknown()
	}
	f.Key += "_per_group"
	if f.Unit == table.Count && slope > 0 { // groups share threads and files
		f.Format = table.Format{Decimals: 2}
	}
	return table.Cell{f.Number(max(0, slope))}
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
		for _, f := range figuresWith(c.slo) {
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
	groups := slices.Max(append(s.groupCounts(), 0))
	var parts []string
	for _, product := range s.products() {
		var facts []string
		for _, x := range []struct {
			Figure
			text string
		}{{IdleCPU, "idles at %s%% of a core per node"}, {Throughput, "sustains %s requests/s"}, {LongestOutage, "fails over in %s s"}} {
			if v := s.of(product).at(groups).value(x.Figure); v.Known() && !v.Invalid {
				facts = append(facts, fmt.Sprintf(x.text, inWords(v)))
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

// inWords is a value for a sentence.
func inWords(v table.Value) table.Value { return v.In(v.Figure.Format.Marked(table.BoundWords)) }
