package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/emulation/conditions"
	"raftrig/internal/results"
	"raftrig/internal/results/rank"
	"raftrig/record"
)

// loopback is the topology of nodes on one host without emulation.
const loopback = "local"

// openingPreset is the default of raftrig compare, at which the published runs open.
const openingPreset = "cross-region"

// comparison is a view of the user's runs or of the published ones: one table at a time, under conditions
// that the reader selects.
type comparison struct {
	Title    string
	Choices  []*choice
	Selected int
	// Distances are the charts of latency against round trip, the fullest first.
	Distances []distance
	// Others are the published sweeps that nobody has judged.
	Others []*result
	// Sweeps are the published ones, or nil.
	Sweeps *result
	// Alone is set if the user has no results.
	Alone   bool
	crashes []crashSet
}

// choice has the boards under the same conditions. It opens at the first.
type choice struct {
	Name   string
	Boards []*board
}

// board is one table. Its runs have the same source, conditions, hosts, durability and profile.
type board struct {
	// Settings tells it from the other boards of its choice, and Caption describes it in full.
	Settings, Caption string
	Columns           []*boardColumn
	// Order is the column by which the rows are sorted; nil for their names.
	Order   *boardColumn
	Classes []boardClass

	runs  []*run // newest first
	place record.Identity
	rates []*rateRow
	// p50 is the column at the main rate, and failover that of the crashes; nil if there is none.
	p50, failover *boardColumn
	rate          load
	failoverText  string
}

// boardClass has the rows that may be ranked together.
type boardClass struct {
	rank.Class
	Rows []*boardRow
}

type boardRow struct {
	Product, Version, Colour string
	Entries                  []*entry // by column
	Notes                    []string
}

func (r *run) hosts() string { return rank.Key(r.placeIn(record.SplitsHosts)) }

const unknownVersion = "version not recorded"

func shortVersion(version string) string {
	return cmp.Or(figures.ShortVersion(version), unknownVersion)
}

func (r *run) version() string { return shortVersion(r.Settings["version"]) }

// compare makes the view of one source. It returns nil if that would be empty.
func (r *Report) compare(published bool) *comparison {
	var boards []*board
	source := where(r.Runs, func(x *run) bool { return x.Published == published })
	violated := r.violated()
	crashes := crashSets(source, violated)
	steady := where(source, func(x *run) bool { return x.Rec != nil && !x.Faults() && !x.ramp() && !x.unfinished() })
	for _, runs := range rank.GroupBy(steady, func(x *run) string { return rank.Key(x.placeIn(rank.SameTable)) + x.profile() }) {
		b := &board{place: runs[0].placeIn(rank.SameTable), runs: runs}
		b.rates = results.Where(r.Rates, func(row *rateRow) bool { return slices.Contains(runs, row.run) })
		boards = append(boards, b)
		b.addLatencies()
		b.addCeiling()
		b.addThroughput()
		b.addConfirmedRate()
		b.addFailover(crashes)
		b.fill(violated)
	}
	boards = slices.DeleteFunc(boards, func(b *board) bool { return b.Classes == nil })
	c := &comparison{Title: "Your runs side by side", crashes: crashes}
	if published { // the user's boards stay newest first
		slices.SortStableFunc(boards, func(a, b *board) int {
			return cmp.Or(cmp.Compare(b.runs[0].profile(), a.runs[0].profile()), cmp.Compare(b.figures(), a.figures()), cmp.Compare(a.place["durable"], b.place["durable"]))
		})
		c.Sweeps = r.publishedSweeps()
		c.Title, c.Others, c.Alone = "Published results", r.others(), len(source) == len(r.Runs) && r.Entries == nil
	}
	if len(boards)+len(crashes)+len(c.Others) == 0 && c.Sweeps == nil {
		return nil
	}
	c.Choices, c.Distances = choices(boards), distances(boards)
	c.Selected = slices.IndexFunc(c.Choices, func(o *choice) bool { return o.Boards[0] == boards[0] })
	if i := slices.IndexFunc(c.Choices, func(o *choice) bool { return o.Name == openingPreset }); i >= 0 && published {
		c.Selected = i
	}
	return c
}

// Width is the number of its table's columns.
func (b *board) Width() int { return 1 + len(b.Columns) }

func (b *board) hasReads() bool { return b.place["reads"] != "" }

// apart returns the requests that have latencies of their own.
func (b *board) apart() []results.Requests { return results.Apart(b.runs[0].Rec.Knobs.Reads) }

// entries returns those of all rows.
func (b *board) entries() (all []*entry) {
	for _, class := range b.Classes {
		for _, row := range class.Rows {
			all = append(all, row.Entries...)
		}
	}
	return all
}

// figures counts the entries that have a value.
func (b *board) figures() int { return len(results.Where(b.entries(), (*entry).Known)) }

// fill makes the rows, ranks each class on its own, and describes the result.
func (b *board) fill(violated map[string]bool) {
	for _, runs := range rank.Split(b.runs, (*run).class) {
		class := boardClass{Class: runs[0].class()}
		for _, runs := range byProduct(runs) {
			if row := b.row(runs, violated); row != nil {
				class.Rows = append(class.Rows, row)
			}
		}
		if class.Rows == nil {
			continue
		}
		for i, c := range b.Columns {
			var scores []*results.Score
			for _, row := range class.Rows {
				// A failover time is from separate runs, which may have departed from the profile.
				if e := row.Entries[i]; e.from == nil || e.from.profile() == b.runs[0].profile() {
					scores = append(scores, &e.Score)
				}
			}
			if class.Ranked() {
				c.Rank(scores)
			}
			c.Ranked = c.Ranked || slices.ContainsFunc(scores, func(s *results.Score) bool { return s.Place > 0 })
		}
		if i := slices.Index(b.Columns, b.Order); i >= 0 { // rows without a place stay in alphabetical order, at the end
			slices.SortStableFunc(class.Rows, func(x, y *boardRow) int {
				e, f := x.Entries[i], y.Entries[i]
				return cmp.Or(cmp.Compare(cmp.Or(e.Place, math.MaxInt), cmp.Or(f.Place, math.MaxInt)), cmp.Compare(e.Ratio, f.Ratio))
			})
		}
		b.Classes = append(b.Classes, class)
	}
	if b.Classes != nil {
		b.describe()
	}
}

// row returns nil if the product has no run at the loads of the columns.
func (b *board) row(runs []*run, violated map[string]bool) *boardRow {
	row := &boardRow{Product: runs[0].Product, Colour: runs[0].Colour}
	if violated[runs[0].build()] {
		row.Version, row.Notes = runs[0].version(), []string{"safety violation: this build gets no figures"}
		for range b.Columns {
			row.Entries = append(row.Entries, &entry{from: runs[0]})
		}
		return row
	}
	runs = where(runs, func(x *run) bool { return !violated[x.build()] })
	measured := false
	for _, c := range b.Columns {
		e := c.entry(runs)
		measured = measured || e != nil && c != b.failover
		row.Entries = append(row.Entries, cmp.Or(e, &entry{missing: "not measured"}))
		if e != nil && (row.Version == "" || row.Version == unknownVersion || c == b.p50) {
			row.Version = e.from.version()
		}
	}
	if !measured {
		return nil
	}
	var notes []string
	heads := map[string][]string{}
	for i, e := range row.Entries {
		if e.from != nil {
			e.noteIf(e.from.version() != row.Version, e.from.version())
			e.noteIf(e.from.departures() != nil, strings.Join(e.from.departures(), " "))
		}
		for _, note := range e.notes {
			if heads[note] == nil {
				notes = append(notes, note)
			}
			heads[note] = append(heads[note], b.nameOf(b.Columns[i]))
		}
	}
	for _, note := range notes {
		row.Notes = append(row.Notes, strings.Join(heads[note], ", ")+": "+note)
	}
	return row
}

// nameOf returns a column's heading, with its load if another has the same.
func (b *board) nameOf(c *boardColumn) string {
	if slices.ContainsFunc(b.Columns, func(o *boardColumn) bool { return o != c && o.Heading == c.Heading }) {
		return c.Heading + " " + c.Load
	}
	return c.Heading
}

// describe sets the caption.
func (b *board) describe() {
	title, host := placeText(b.place)
	b.Caption = fmt.Sprintf("%s, %s profile; %s.", title, b.runs[0].profile(), host)
	var days, builds []string
	for _, e := range b.entries() {
		if e.from != nil && e.from.Time() != "" {
			days, builds = append(days, e.from.Started[:10]), append(builds, e.from.Rec.Environment.Commit)
		}
	}
	if days != nil {
		b.Caption += " Measured " + strings.Join(slices.Compact([]string{slices.Min(days), slices.Max(days)}), " to ") + figures.ByBuilds(builds...) + "."
	}
	b.Caption += strings.Join(results.Distinct(b.apart(), b.floorText), "") + b.failoverText
}

// floorText is the caption's sentence on the floor of some requests, or empty if they have none.
func (b *board) floorText(q results.Requests) string {
	var timed []*results.Score
	floor := math.Inf(1)
	for i, e := range b.entries() {
		if e.FloorUS > 0 && b.Columns[i%len(b.Columns)].requests == q {
			timed, floor = append(timed, &e.Score), min(floor, e.FloorUS)
		}
	}
	switch {
	case timed == nil:
		return ""
	case !results.SameFloor(timed):
		return " The leaders were at different distances from a quorum, and latencies from different distances are not ranked."
	case q == results.Reads:
		return " No read can be answered faster than the floor of " + figures.Milliseconds(floor) + "\u00a0ms."
	}
	return " No write can commit faster than the floor of " + figures.Milliseconds(floor) + "\u00a0ms."
}

// conditionsName is the preset, or else a few words for the network and the disk.
func (r *run) conditionsName() string {
	if c := r.Rec.Conditions; c != nil {
		return cmp.Or(c.Preset, conditionsText(c.Options()))
	}
	if r.Settings.ConditionsUnknown() {
		return "emulated network"
	}
	if topology := r.Settings["topology"]; topology != loopback {
		return cmp.Or(topology, "unknown")
	}
	return "loopback"
}

// conditionsName prefers a run that named its preset to one that gave the same values.
func (b *board) conditionsName() string {
	named := slices.IndexFunc(b.runs, func(x *run) bool { return x.Rec.Conditions != nil && x.Rec.Conditions.Preset != "" })
	return b.runs[max(0, named)].conditionsName()
}

// choices groups boards by their conditions: presets first, then loopback, then the others.
func choices(boards []*board) (all []*choice) {
	for _, same := range rank.GroupBy(boards, (*board).conditionsName) {
		c := &choice{same[0].conditionsName(), same}
		c.nameSettings()
		all = append(all, c)
	}
	known := append(conditions.PresetNames(), "loopback")
	position := func(c *choice) int { return (slices.Index(known, c.Name) + len(known) + 1) % (len(known) + 1) }
	roundTrip := func(c *choice) time.Duration {
		return cmp.Or(c.Boards[0].runs[0].Rec.Conditions, new(record.Conditions)).RTT(1, 2)
	}
	slices.SortStableFunc(all, func(a, b *choice) int {
		return cmp.Or(cmp.Compare(position(a), position(b)), cmp.Compare(roundTrip(a), roundTrip(b)), cmp.Compare(a.Name, b.Name))
	})
	return all
}

// nameSettings names each board by its profile and durability, and by whatever else tells it
// from the first.
func (c *choice) nameSettings() {
	for _, b := range c.Boards {
		words := []string{b.runs[0].profile(), cmp.Or(b.place["durable"], "durability unknown")}
		for _, d := range c.Boards[0].place.Differences(b.place) {
			if d.Name != "durable" {
				words = append(words, rank.SettingText(d.Name, cmp.Or(d.B, "not set")))
			}
		}
		b.Settings = strings.Join(words, ", ")
	}
}
