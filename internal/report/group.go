package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftrig/internal/report/chart"
	"raftrig/internal/results/rank"
	"raftrig/record"
)

// sourceSetting is in the place of published runs, so that they share nothing with the user's.
const sourceSetting = "source"

// group has the runs that may share a chart: those of one place, by which all is meant
// that decides figures and is neither the product nor its load.
type group struct {
	// Title tells it from the other groups, Host is where it was.
	Title, Host string
	// Elsewhere is set for runs that nobody has judged.
	Elsewhere bool
	place     record.Identity
	runs      []*run
}

// placeIn returns the run's settings that have any of the roles, and its source.
func (r *run) placeIn(scope record.Scope) record.Identity {
	place := r.Settings.In(scope)
	if r.Published {
		place[sourceSetting] = "published"
	}
	return place
}

// grouped by place: the user's before the published, and those with most runs that count first.
func grouped(runs []*run) (all []*group) {
	for _, ofSource := range rank.GroupBy(runs, func(r *run) bool { return r.Published }) {
		noteUnpipelined(ofSource)
	}
	for _, runs := range rank.GroupBy(runs, func(r *run) string { return fmt.Sprint(r.Judged(), rank.Key(r.placeIn(rank.SameChart))) }) {
		g := &group{place: runs[0].placeIn(rank.SameChart), Elsewhere: !runs[0].Judged(), runs: runs}
		for _, r := range runs {
			r.Group = g
		}
		g.label()
		g.Title, g.Host = placeText(g.place)
		all = append(all, g)
	}
	count := func(g *group) int { return len(where(g.runs, (*run).counts)) }
	slices.SortStableFunc(all, func(a, b *group) int {
		return cmp.Or(cmp.Compare(a.place[sourceSetting], b.place[sourceSetting]), cmp.Compare(count(b), count(a)), cmp.Compare(len(b.runs), len(a.runs)))
	})
	// What the words leave out, they say where it is all that differs.
	for _, same := range rank.GroupBy(all, func(g *group) string { return g.place[sourceSetting] + g.Title + g.Host }) {
		for _, name := range differing(same, func(g *group) record.Identity { return g.place }) {
			for _, g := range same {
				g.Host += ", " + rank.SettingText(name, g.place[name])
			}
		}
	}
	return all
}

// differing returns the sorted names that do not have the same value in all.
func differing[T any](all []T, of func(T) record.Identity) (names []string) {
	for _, x := range all {
		for _, d := range of(all[0]).Differences(of(x)) {
			names = append(names, d.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// placeText says in a few words what a place is, and on which hosts.
func placeText(p record.Identity) (title, host string) {
	var words []string
	add := func(format string, args ...any) { words = append(words, fmt.Sprintf(format, args...)) }
	if d := p["durable"]; p["host.syncs"] != "" {
		add("synced to a disk in memory")
	} else if d != "" {
		add("%s", cmp.Or(map[string]string{record.Memory: "in memory", record.Written: "written to disk", record.Synced: "synced to disk"}[d], d))
	}
	nodes := cmp.Or(p["nodes"], "unknown number of") + " nodes"
	switch t := p["topology"]; {
	case t == "local":
		add("%s on one host", nodes)
	case strings.HasPrefix(t, "netns (emulated: "):
		add("%s, emulated %s", nodes, conditionsText(strings.Fields(strings.TrimSuffix(strings.TrimPrefix(t, "netns (emulated: "), ")"))))
	case strings.HasPrefix(t, "netns"):
		add("%s in an emulated network", nodes)
	case t == "multi_az":
		add("%s in three zones", nodes)
	case t == "single_az":
		add("%s in one zone", nodes)
	default:
		add("%s, %s", nodes, cmp.Or(t, "topology unknown"))
	}
	if s := p["size"]; s != "" {
		add("%s\u00a0B writes", s)
	}
	if r := p["reads"]; r != "" {
		if share, err := strconv.ParseFloat(r, 64); err == nil {
			r = digits(100*share, 2) + " %"
		}
		add("%s reads, %s", r, cmp.Or(p["consistency"], "consistency unknown"))
	}
	for _, d := range (record.Identity{}).Differences(p) {
		if d.Column() == "client" || d.Column() == "server" {
			add("%s", rank.SettingText(d.Name, d.B))
		}
	}
	if c := p["clients"]; c != "" {
		add("%s clients", c)
	}
	if l := p["lanes"]; l != "" && l != "1" {
		add("%s sending threads", l)
	}
	title = strings.Join(words, ", ")
	words = nil
	for _, name := range []string{"machine", "cpu"} {
		if v := p["host."+name]; v == "hypervisor" {
			add("a virtual machine")
		} else if v != "" && v != "none" {
			add("%s", strings.ReplaceAll(v, "(R)", ""))
		}
	}
	if c := p["host.cores"]; c != "" {
		add("%s cores", c)
	}
	if c := p["host.cores_allowed"]; c != "" && c != "0" {
		add("pinned to %s", c)
	}
	if len(words) == 0 {
		add("host unknown")
	}
	if p["durable"] == "" {
		add("durability unknown")
	}
	if p["idle"] == "poll" {
		add("idle CPUs kept awake")
	}
	switch p["pace"] {
	case "park":
		add("client sleeps between sends")
	case "spin":
		add("client busy-waits")
	}
	return strings.ToUpper(title[:1]) + title[1:], strings.Join(words, ", ")
}

// conditionsText puts the options of emulated conditions into words. It leaves out how they are emulated.
func conditionsText(options []string) string {
	var words []string
	for _, option := range options {
		name, value, _ := strings.Cut(option, "=")
		phrase := map[string]string{
			"ZONES": "zones ", "RTT": "round trip ", "JITTER": "jitter ", "LOSS": "packet loss ", "BANDWIDTH": "bandwidth ",
			"SYNC_LATENCY": "sync ", "DISK": "disk ", "CLIENT_AT": "client beside node ",
		}[name]
		if name == "RTT" || name == "SYNC_LATENCY" {
			value = durationsText(value)
		}
		if phrase != "" {
			words = append(words, phrase+value)
		}
	}
	return strings.Join(words, ", ")
}

// durationsText is the range of a list such as 1ms,100us,1ms.
func durationsText(list string) string {
	var us []float64
	for text := range strings.SplitSeq(list, ",") {
		d, err := time.ParseDuration(text)
		if err != nil {
			return list
		}
		us = append(us, float64(d)/1e3)
	}
	return strings.Join(slices.Compact([]string{chart.TickUS(slices.Min(us)), chart.TickUS(slices.Max(us))}), " to ")
}

func connections(r *run) string { return r.client().Shape() }

// label names the runs of a group by what tells them apart.
func (g *group) label() {
	different := func(runs []*run, of func(*run) string) bool { return len(rank.GroupBy(runs, of)) > 1 }
	conns, sizes := different(g.runs, connections), different(g.runs, func(r *run) string { return r.Settings["size"] })
	profiles := different(g.runs, (*run).profile)
	fronts := different(slices.DeleteFunc(slices.Clone(g.runs), func(r *run) bool { return !r.hasFrontEnds() }), func(r *run) string { return r.Settings.Frontend() })
	if size := g.runs[0].Settings["size"]; !sizes && size != "" {
		g.place["size"] = size
	}
	for _, runs := range rank.GroupBy(g.runs, func(r *run) [4]string { return [...]string{r.Product, r.Mode, r.Settings.Frontend(), r.profile()} }) {
		differ := differing(runs, func(r *run) record.Identity { return r.Settings.In(record.SplitsRanks | record.SplitsRows) })
		differ = slices.DeleteFunc(differ, func(name string) bool { return slices.Contains(rank.Named, name) })
		for _, r := range runs {
			var load, settings []string
			if conns {
				load = append(load, connections(r))
			}
			if sizes {
				load = append(load, cmp.Or(r.Settings["size"], "?")+"\u00a0B")
			}
			if fronts && r.hasFrontEnds() {
				load = append(load, r.Settings.Frontend())
			}
			if profiles {
				load = append(load, r.profile())
			}
			if r.class().Cold {
				load = append(load, "cold")
			}
			for _, name := range differ {
				settings = append(settings, rank.SettingText(name, r.Settings[name]))
			}
			if r.quick() {
				settings = append(settings, "quick")
			}
			r.Name = strings.Join(slices.Concat([]string{r.Product}, settings), ", ")
			r.Label = strings.Join(slices.Concat([]string{r.Product}, load, settings), ", ")
		}
	}
}
