package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/analysis/swept"
	"raftrig/internal/catalog"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/check"
	"raftrig/internal/results/profile"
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
	ranked rank.Class // see class
	Group  *group
	// Apart is why no answer is drawn from it; empty for a run that is VALID and proven,
	// and for one that nobody has judged.
	Apart string
	// Entry is the command that made it, if that is known.
	Entry *result
	// Link leads to its view, and recordLink to its record. Either may be empty.
	Link, recordLink string
	// Chosen is set for one of Options.Distributions.
	Chosen bool
	// sheet is the CSV file that lists it, if any does.
	sheet     string
	curve     []chart.Point // see latencyCurve
	curveOnce sync.Once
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
		reasons := explain.Reasons(r.Rec)
		if explain.Overloaded(r.Rec) { // one line replaces its symptoms, as in the terminal
			others := results.Where(reasons, func(why record.Reason) bool { return !explain.Symptom(r.Rec, why) })
			reasons = slices.Insert(others, 0, record.Reason{Text: explain.Overload(r.Rec)})
		}
		texts := listing.JoinFunc(reasons, "; ", func(why record.Reason) string { return why.Text })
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

func (r *run) inSeries() bool {
	return r.Mode == record.OpenLoop && !r.Faults() && !r.ramp() && r.counts()
}

// counts says whether the run tells what a system carries. One that is INVALID for the
// load alone does: not that.
func (r *run) counts() bool { return r.Apart == "" || r.overloaded() }

func (r *run) latency(rank float64) results.Value {
	if r.Rec == nil {
		return swept.Latency(rank, r.Row)
	}
	return results.Latency(rank, r.Rec)
}

// Median is the latency at a rank in microseconds, by which the page sorts; empty if it is unknown.
func (r *run) Median(rank float64) string {
	if v := r.latency(rank); v.Known() {
		return digits(v.Median(), 1)
	}
	return ""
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
	if r.Mode == record.ClosedLoop {
		return fmt.Sprintf("%d outstanding", r.Threads)
	}
	if r.ramp() {
		return loadText(r.Rec)
	}
	return ladder.FormatRate(r.Offered) + "/s"
}

// byProduct groups runs in the alphabetical order of their products.
func byProduct(runs []*run) [][]*run { return sortedBy(runs, func(r *run) string { return r.Product }) }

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

// Time is when it began, in UTC; empty where that is not known.
func (r *run) Time() string {
	if len(r.Started) < 16 {
		return ""
	}
	return r.Started[:10] + " " + r.Started[11:16]
}

func (r *run) slo() string {
	if r.Rec == nil || r.Rec.SLO == nil {
		return ""
	}
	return r.Rec.SLO.SLO
}

// endedEarly reports whether the run stopped at the moment it missed its SLO. Its
// percentiles describe that moment, not the rate.
func (r *run) endedEarly() bool { return r.slo() != "" && r.Rec.SLO.EndedAtS > 0 }

// steadyWindowS is the shortest window, in seconds, from which a run with an SLO is pooled with the
// runs of other commands. Most shorter ones come from searches, and scatter too much.
const steadyWindowS = 10

func (r *run) poolable() bool {
	return r.slo() == "" || !r.endedEarly() && r.Rec.Knobs.MeasureS >= steadyWindowS
}

func (r *run) profile() string { return r.Settings.Profile() }

// departures are the options by which the run departs from its profile, as far as they are known.
func (r *run) departures() []string {
	if r.Rec == nil {
		return nil
	}
	return profile.Departures(r.Rec.Cluster)
}

// markModified gives a run with changed settings a profile of its own, so that no table or rank
// takes it for the plain one.
func (r *run) markModified() {
	if r.departures() != nil {
		r.Settings["server."+record.Profile] = profile.Name(r.Rec.Cluster)
	}
}

// hasFrontEnds is false for a whole system, which has no choice.
func (r *run) hasFrontEnds() bool { return r.class().Division != rank.WholeSystem }
