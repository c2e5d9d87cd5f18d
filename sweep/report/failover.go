package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/record"
	"raftrig/sweep/search"
	"raftrig/sweep/zone"
)

// crashSet has the leader crashes in VALID runs of one build and one set of settings.
type crashSet struct {
	*run    // the newest
	crashes []record.Fault
}

func (s crashSet) enough() bool { return len(s.crashes) >= search.MinCrashes }

func (s crashSet) timeout() string { return s.Settings["server."+record.ElectionTimeout] }

func (s crashSet) durability() string { return "DURABLE=" + cmp.Or(s.Settings["durable"], "unknown") }

// isOf reports whether a run has the set's product and front end.
func (s crashSet) isOf(x *run) bool {
	return s.Product == x.Product && s.Settings.Frontend() == x.Settings.Frontend()
}

// crashSets returns a set for each product, profile and front end of each group, newest first.
// Of several builds or settings it takes the newest that has enough crashes.
func (r *Report) crashSets() (all []crashSet) {
	violated := r.violated()
	runs := where(r.Runs, func(x *run) bool {
		return x.Rec != nil && x.valid() && len(leaderCrashes(x)) > 0 && !violated[x.build()]
	})
	for _, alike := range repeats(runs, func(x *run) string { return fmt.Sprint(x.Product, x.Published) }) {
		s := crashSet{alike[0], leaderCrashes(alike...)}
		i := slices.IndexFunc(all, func(o crashSet) bool { return o.Group == s.Group && o.isOf(s.run) && o.profile() == s.profile() })
		if i < 0 {
			all = append(all, s)
		} else if !all[i].enough() && len(s.crashes) > len(all[i].crashes) {
			all[i] = s
		}
	}
	return all
}

// Failovers is a table of the time without service after a leader crash. It has every setup, so
// it ranks nothing. Too few crashes get a row only if the product has no figure.
func (r *Report) Failovers() *table {
	sets := r.crashSets()
	if len(sets) == 0 {
		return nil
	}
	slices.SortStableFunc(sets, func(a, b crashSet) int {
		return cmp.Or(cmp.Compare(b.Group.Source, a.Group.Source), cmp.Compare(a.class().Division, b.class().Division), cmp.Compare(a.Product, b.Product), cmp.Compare(b.profile(), a.profile()))
	})
	t := &table{Head: []string{"unavailable", "election", "crashes", "timeout"}}
	for _, s := range sets {
		if !s.enough() && slices.ContainsFunc(sets, func(o crashSet) bool {
			return o.enough() && o.Published == s.Published && o.Product == s.Product && o.profile() == s.profile()
		}) {
			continue
		}
		t.Rows = append(t.Rows, tableRow{
			Label: s.Product + ", " + s.profile(), Colour: s.Colour, Tags: r.tags(s.run), Cells: append(failoverCells(s.crashes), cell{Text: cmp.Or(s.timeout(), "-")}),
			More: fmt.Sprintf("%s: %s, %s front end, %s, %s", sourceName(s.Published), s.version(), s.Settings.Frontend(), s.conditionsName(), s.durability()),
			Tip:  s.Group.Title + "; " + s.Group.Host,
		})
	}
	return t
}

func leaderCrashes(runs ...*run) (crashes []record.Fault) {
	for _, x := range runs {
		for _, f := range x.Rec.Faults {
			if f.Err == "" && strings.HasPrefix(f.Name(), "kill leader") {
				crashes = append(crashes, f)
			}
		}
	}
	return crashes
}

func failoverCells(crashes []record.Fault) []cell {
	cells := []cell{{Text: "too few crashes"}, {Text: "-"}, {Text: fmt.Sprint(len(crashes))}}
	if len(crashes) < search.MinCrashes {
		return cells
	}
	var outages, elections []float64
	open := ""
	for _, f := range crashes {
		if outages = append(outages, f.OutageS); f.OutageOpen {
			open = " or more"
		}
		if f.ElectedS != nil {
			elections = append(elections, *f.ElectedS)
		}
	}
	for i, values := range [][]float64{outages, elections} {
		if m := zone.Median(values); len(values) > 0 {
			cells[i] = cell{Text: fmt.Sprintf("%.1f s", m), More: fmt.Sprintf("%.1f to %.1f s", slices.Min(values), slices.Max(values))}
		}
	}
	cells[0].More += open
	return cells
}
