package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/analysis/swept"
	"raftrig/internal/analysis/tuning"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/catalog"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/rank"
	"raftrig/internal/text/listing"
	"raftrig/internal/text/runname"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// run on the page: a record, or a row of a CSV file whose record is not there.
type run struct {
	ladder.Row
	Rec *record.Run // nil without one
	// Published is set for a run from Options.Published, and archived for one without a file of its own.
	Published, archived bool
	// Number on the page, from 1, and ID, the name of its own page.
	Number int
	ID     string
	// Label is the product, and what tells the run from others of it in its group.
	Label string
	// Name is the label without what the run's class says.
	Name   string
	Colour string
	marker int
	ranked rank.Class // see class
	Group  *group
	// Apart is why no answer is drawn from it; empty for a run that is VALID and proven,
	// and for one that nobody has judged.
	Apart string
	// Link to its page or its record; empty without one.
	Link string
	// limits and chosen come from Options.
	limits zone.Limits
	chosen bool
	// Tags are the attributes by which the page's filters show or hide what is about it.
	Tags template.HTMLAttr
}

// read files and folders: records, archives, and CSV files with the records that their rows name.
// Of a folder it takes what lies in it, or in a folder of it. What cannot be read is a
// note, and the rest is not held up by it. Files in seen are skipped, and the others added to it.
func read(ctx context.Context, paths []string, seen map[string]bool) (runs []*run, notes []string) {
	note := func(err error) { notes = append(notes, strings.TrimSpace(err.Error())) }
	one := func(path string) (found bool) {
		whole, err := filepath.Abs(path)
		if err == nil && seen[whole] || ctx.Err() != nil {
			return true
		}
		if strings.HasSuffix(path, ".tar.gz") {
			seen[whole], runs = true, append(runs, readArchive(ctx, path, note)...)
			return true
		}
		row, rec, err := ladder.ReadRecord(path)
		if errors.Is(err, fs.ErrNotExist) {
			return false
		}
		seen[whole] = true
		if err != nil {
			note(err)
		} else {
			runs = append(runs, &run{Row: row, Rec: rec})
		}
		return true
	}
	var tables []string
	for _, path := range files(paths) {
		if isSearch(path) {
			continue
		}
		if filepath.Ext(path) == ".csv" {
			tables = append(tables, path)
		} else if !one(path) {
			note(&ladder.InputError{File: path, Text: "cannot be read: no such file or directory"})
		}
	}
	for _, path := range tables {
		l, err := ladder.ReadFigures(path)
		if err != nil {
			note(err)
			continue
		}
		for _, row := range l.Rows {
			if row.Record != "" {
				if _, err := os.Stat(row.RecordPath()); err == nil && one(row.RecordPath()) {
					continue
				}
			}
			runs = append(runs, &run{Row: row})
		}
	}
	return runs, notes
}

// files that are meant by paths. Those of runs that are under way are not, nor those of a search of tune.
func files(paths []string) (all []string) {
	for _, path := range paths {
		if info, err := os.Stat(path); err != nil || !info.IsDir() {
			all = append(all, path)
			continue
		}
		for _, pattern := range []string{"*.json", "*.json.gz", "*.csv", "*/*.json", "*/*.json.gz", "*/*.csv"} {
			found, _ := filepath.Glob(filepath.Join(escaped(path), pattern))
			all = append(all, slices.DeleteFunc(found, func(f string) bool {
				ofSearch := filepath.Dir(f) != filepath.Clean(path) && strings.HasSuffix(filepath.Dir(f), tuning.RunsSuffix)
				return ofSearch || strings.HasSuffix(f, ".partial.json")
			})...)
		}
	}
	return all
}

// escaped takes the meaning of a pattern from a path.
func escaped(path string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(path)
}

// Caption identifies the run on the page: its number, and the name that the user gave it.
func (r *run) Caption() string {
	if r.givenName() == "" {
		return strconv.Itoa(r.Number)
	}
	return fmt.Sprintf("%d (%s)", r.Number, r.givenName())
}

func (r *run) givenName() string {
	if r.Rec == nil {
		return ""
	}
	return runname.Clean(r.Rec.Name)
}

// numberRuns takes runs with the newest first. The user's count from 1, the oldest first, so that a
// new run changes none of their numbers. The published ones follow, and then those that nobody judged.
func numberRuns(runs []*run) {
	ordered := slices.Concat(
		where(runs, func(x *run) bool { return x.Judged() && x.Published }),
		where(runs, func(x *run) bool { return x.Judged() && !x.Published }))
	slices.Reverse(ordered)
	for i, one := range append(ordered, where(runs, func(x *run) bool { return !x.Judged() })...) {
		one.Number = i + 1
	}
}

// Judged says whether anybody has said if the run can be trusted.
func (r *run) Judged() bool { return r.Verdict != "" }

// Faults says that something was done to the cluster on purpose.
func (r *run) Faults() bool { return r.Settings["client.faults"] != "" }

// ramp reports whether the rate changed during the run, so that it is no result at any rate.
func (r *run) ramp() bool { return r.Rec != nil && r.Rec.Knobs.RampTo != 0 }

// quick runs are never pooled with others: they are shorter, or share a cluster.
func (r *run) quick() bool { return r.Rec != nil && r.Rec.Quick }

func (r *run) unfinished() bool { return r.Rec != nil && results.Unfinished(r.Rec) }

// overloaded says that nothing but the load speaks against the run.
func (r *run) overloaded() bool {
	codes := r.objections()
	return len(codes) > 0 && !slices.ContainsFunc(codes, func(c string) bool { return !record.ByLoad(c) })
}

// objections are the reasons to distrust the run's figures. Too few requests for its SLO are
// none: the percentiles that lack evidence are withheld.
func (r *run) objections() []string {
	return slices.DeleteFunc(r.Invalid(), func(code string) bool { return code == "undecided" })
}

// sound says that its figures are the system's.
func (r *run) sound() bool { return r.Apart == "" && r.Judged() }

// apart is why a run stands apart, in words.
func apart(r *run) string {
	if r.Rec == nil {
		if codes := r.objections(); len(codes) > 0 {
			return "INVALID: " + strings.Join(codes, ", ")
		}
		if r.Judged() {
			return "safety not checked: the record is missing"
		}
		return ""
	}
	if v := r.Rec.Verdict; !v.Valid && len(r.objections()) > 0 {
		texts := listing.JoinFunc(explain.Reasons(r.Rec), "; ", func(why record.Reason) string { return why.Text })
		return "INVALID: " + cmp.Or(texts, "no reason is given")
	}
	switch checks := proof.Safety(r.Rec); {
	case checks.Result() == check.Violated:
		return "safety violation: " + checks.Reason()
	case !checks.Corroborated():
		return "safety not checked: " + checks.Reason()
	}
	return ""
}

// caveat labels a run whose safety check neither passed nor failed.
func (r *run) caveat() string { return proof.Caveat(cmp.Or(r.Rec, new(record.Run))) }

// Safety describes the result of the run's safety check.
func (r *run) Safety() string {
	return cmp.Or(r.caveat(), "safety check "+proof.Safety(r.Rec).Result().String()) + ": " + r.Rec.Proof.Text
}

// group has the runs that may share a chart: those of one place, by which all is meant
// that decides figures and is neither the product nor its load.
type group struct {
	// Title tells it from the other groups, Host is where it was.
	Title, Host string
	// Source says whether the runs are the user's or published; empty if none are published.
	Source string
	// Measured by somebody else, and judged by nobody.
	Elsewhere bool
	axes
	// setup names the place without its durability.
	setup  string
	place  record.Identity
	runs   []*run
	series []*series
}

// series are the open runs of a group that differ in nothing but their rate.
type series struct {
	*run  // any of them, for its label and its look
	Index int
	runs  []*run
}

// placeIn returns the run's settings that have any of the roles, and its source.
func (r *run) placeIn(scope record.Scope) record.Identity {
	place := r.Settings.In(scope)
	if r.Published {
		place[sourceSetting] = sourceName(true)
	}
	return place
}

// declared returns the kind of product. One that is not built in is a whole system, unless its
// nodes name a front end, as those of a library do.
func (r *run) declared() catalog.Class {
	library := r.Rec != nil && slices.ContainsFunc(r.Rec.Cluster.Nodes, func(n record.Node) bool { return n.Settings[record.Frontend] != "" })
	if class := catalog.Find(r.Product).Class; class != "" || library || r.Rec == nil && !rank.Unpipelined(r.Settings) {
		return class
	}
	return catalog.System
}

func (r *run) outstanding() string { return cmp.Or(r.Settings["max_inflight"], fmt.Sprint(r.Threads)) }

// client is the class with the run's own connections, which differ for HTTP/1.1.
func (r *run) client() rank.Class {
	c := r.class()
	c.Conns = rank.Connections(r.Settings, r.outstanding())
	return c
}

// noteUnpipelined marks the classes that have runs over HTTP/1.1.
func noteUnpipelined(runs []*run) {
	for _, class := range rank.GroupBy(runs, (*run).class) {
		pooled := slices.ContainsFunc(class, func(r *run) bool { return rank.Unpipelined(r.Settings) })
		for _, r := range class {
			r.ranked.Pooled = pooled
		}
	}
}

func (r *run) class() rank.Class {
	if r.ranked.Frontend == "" {
		r.ranked = rank.Of(r.declared(), r.Settings, r.outstanding())
		r.ranked.Cold = r.Row.Cold() || r.Rec != nil && r.Rec.Cold() != ""
	}
	return r.ranked
}

// repeats splits runs into those that may share a median and are equal by apart. A run that was
// read twice, from results and from its published copy, counts once.
func repeats(runs []*run, apart func(*run) string) (all [][]*run) {
	for i, alike := range rank.GroupBy(runs, func(x *run) string {
		return fmt.Sprint(rank.Key(x.Settings.In(rank.SameMedian)), x.class().Cold, x.quick(), apart(x))
	}) {
		all = append(all, nil)
		for _, copies := range rank.GroupBy(alike, func(x *run) string { return fmt.Sprint(x.Rec.Started.UnixNano(), x.Rec.Knobs.Seed, x.Offered) }) {
			all[i] = append(all[i], copies[0])
		}
	}
	return all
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

// Where names the group's host, and whose runs it has.
func (g *group) Where() string {
	return strings.TrimSuffix(g.Host+"; "+strings.ToLower(g.Source), "; ")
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
		add("%s with emulated %s", nodes, strings.TrimSuffix(strings.TrimPrefix(t, "netns (emulated: "), ")"))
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

func connections(r *run) string { return r.client().Shape() }

// label the runs of a group, and make series of them.
func (g *group) label() {
	different := func(runs []*run, of func(*run) string) bool { return len(rank.GroupBy(runs, of)) > 1 }
	conns, sizes := different(g.runs, connections), different(g.runs, func(r *run) string { return r.Settings["size"] })
	profiles := different(g.runs, (*run).profile)
	fronts := different(slices.DeleteFunc(slices.Clone(g.runs), func(r *run) bool { return r.frontEnds() == nil }), func(r *run) string { return r.Settings.Frontend() })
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
			if fronts && r.frontEnds() != nil {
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
	for _, runs := range sortedBy(where(g.runs, (*run).inSeries), func(r *run) string { return r.Label }) {
		g.series = append(g.series, &series{run: runs[0], runs: runs})
	}
}

func (r *run) inSeries() bool { return r.Mode == "open" && !r.Faults() && !r.ramp() && r.counts() }

// counts says whether the run tells what a system carries. One that is INVALID for the
// load alone does: not that.
func (r *run) counts() bool { return r.Apart == "" || r.overloaded() }

// medians of the runs of a series by rate.
func (s *series) rungs() []zone.Point {
	sweep := ladder.Ladder{Rows: rows(where(s.runs, (*run).onCurve))}
	return results.Map(sweep.Rungs(), func(r ladder.Rung) zone.Point { return zone.Judge(r.Rate, r.Rows, s.limits) })
}

func (r *run) latency(rank float64) results.Value {
	if r.Rec == nil {
		return swept.Latency(rank, r.Row)
	}
	return results.Latency(rank, r.Rec)
}

// Took is the latency at a rank as it is printed.
func (r *run) Took(rank float64) string { return r.latency(rank).Format(chart.FormatUS) }

// Served is p50 or p99 of the served requests alone, if the run's p99 falls among the others.
func (r *run) Served(rank float64) string {
	if us := map[float64]float64{50: r.ServedP50US, 99: r.ServedP99US}[rank]; us > 0 && swept.Served(r.Row) != "" {
		return chart.FormatUS(us)
	}
	return ""
}

// LoadText is what was asked for: 5k/s, or 100 outstanding.
func (r *run) LoadText() string {
	if r.Mode == "closed" {
		return fmt.Sprintf("%d outstanding", r.Threads)
	}
	return ladder.FormatRate(r.Offered) + "/s"
}

// Series of the group, for its page.
func (g *group) Series() []*series { return g.series }

// Builds says of which products there are runs of several programs.
func (g *group) Builds() (texts []string) {
	for _, runs := range byProduct(where(g.runs, (*run).inSeries)) {
		if n := len(rank.GroupBy(runs, func(r *run) string { return r.Settings["program"] })); n > 1 {
			texts = append(texts, fmt.Sprintf("%d builds of %s", n, runs[0].Product))
		}
	}
	return texts
}

// byProduct groups runs in the alphabetical order of their products.
func byProduct(runs []*run) [][]*run { return sortedBy(runs, func(r *run) string { return r.Product }) }

// Silent are products of the group of which nothing tells what they carry.
func (g *group) Silent() (names []string) {
	for _, runs := range byProduct(g.runs) {
		if !slices.ContainsFunc(runs, (*run).inSeries) {
			names = append(names, runs[0].Product)
		}
	}
	return names
}

// Word of its verdict.
func (r *run) Word() string {
	switch {
	case !r.Judged():
		return "-"
	case r.Invalid() == nil && r.caveat() != "":
		return r.Verdict + ", " + r.caveat()
	}
	return r.Verdict
}

// When it began; empty where that is not known.
func (r *run) When() string {
	if len(r.Started) < 16 {
		return ""
	}
	return r.Started[:10] + " " + r.Started[11:16] + " UTC"
}
