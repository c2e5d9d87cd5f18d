package report

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/profile"
	"raftrig/internal/results/table"
	"raftrig/record"
)

// crashSet has the leader crashes in VALID runs of one build and one set of settings.
type crashSet struct {
	*run   // the newest
	outage results.Outage
}

func (s crashSet) enough() bool { return len(s.outage.Samples) >= results.MinCrashes }

func (s crashSet) timeout() string { return s.Settings["server."+record.ElectionTimeout] }

func (s crashSet) durability() string { return "DURABLE=" + cmp.Or(s.Settings["durable"], "unknown") }

func (s crashSet) baseProfile() string { return strings.TrimPrefix(s.profile(), profile.Modified) }

// isOf reports whether a run has the set's product and front end.
func (s crashSet) isOf(x *run) bool {
	return s.Product == x.Product && s.Settings.Frontend() == x.Settings.Frontend()
}

// crashSets returns a set for each product, profile and front end of each group, newest first.
// Of several builds or settings it takes the newest that has enough crashes.
func crashSets(runs []*run, violated map[string]bool) (all []crashSet) {
	runs = where(runs, func(x *run) bool {
		return x.Rec != nil && results.CountsFaults(x.Rec) && results.Failover(x.Rec).Known() && !violated[x.build()]
	})
	for _, alike := range repeats(runs, func(x *run) string { return x.Product }) {
		s := crashSet{alike[0], results.Failover(records(alike)...)}
		i := slices.IndexFunc(all, func(o crashSet) bool { return o.Group == s.Group && o.isOf(s.run) && o.profile() == s.profile() })
		if i < 0 {
			all = append(all, s)
		} else if !all[i].enough() && len(s.outage.Samples) > len(all[i].outage.Samples) {
			all[i] = s
		}
	}
	return all
}

// Failovers is a table of the time without service after a leader crash. It has every setup, so
// it ranks nothing. Too few crashes get a row only if the product has no figure.
func (c *comparison) Failovers() *barTable {
	sets := slices.Clone(c.crashes)
	if len(sets) == 0 {
		return nil
	}
	slices.SortStableFunc(sets, func(a, b crashSet) int {
		return cmp.Or(cmp.Compare(a.class().Division, b.class().Division), cmp.Compare(a.Product, b.Product), cmp.Compare(b.profile(), a.profile()))
	})
	t := &barTable{Head: []string{"unavailable", "election", "crashes", "timeout"}}
	for _, s := range sets {
		if !s.enough() && slices.ContainsFunc(sets, func(o crashSet) bool {
			return o.enough() && o.Product == s.Product && o.baseProfile() == s.baseProfile()
		}) {
			continue
		}
		t.Rows = append(t.Rows, barRow{
			Label: s.Product + ", " + s.profile(), Colour: s.Colour, Link: s.Link, Cells: s.cells(),
			More: s.setup(),
		})
	}
	return t
}

// setup tells a product's rows apart.
func (s crashSet) setup() string {
	return strings.Join(append([]string{s.version(), s.Settings.Frontend() + " front end", s.conditionsName(), s.durability()}, s.service()...), ", ")
}

// service names the groups and the variations, such as the state machine's cost, which can lengthen a failover.
func (r *run) service() (facts []string) {
	if groups := results.RaftGroups(r.Settings); groups != "" {
		facts = append(facts, groups)
	}
	return append(facts, r.Rec.Variations()...)
}

func (s crashSet) cells() []barCell {
	cells := []barCell{
		{Main: table.Plain("too few crashes")}, {Main: table.Unknown()},
		{Main: table.Plain(strconv.Itoa(len(s.outage.Samples)))}, {Main: table.Plain(cmp.Or(s.timeout(), "-"))},
	}
	for i, v := range []table.Value{table.Failover.With(s.outage.Value), table.Election.With(s.outage.Election)} {
		if s.enough() && v.Known() {
			cells[i] = barCell{Main: table.Cell{v}, More: rangeOf(v).Then(" s")}
		}
	}
	return cells
}
