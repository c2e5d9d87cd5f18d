package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"raftrig/internal/analysis/ratesearch"
	"raftrig/internal/report/chart"
	"raftrig/internal/results"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/rank"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// rateRow is a product's confirmed rate at one SLO, under one set of settings.
type rateRow struct {
	*run // its newest run
	results.Confirmed
	// Note qualifies the rate, or says why there is none.
	Note string
	// Doubt names a miss below LowestFailed that is not the product's own.
	Doubt string
	// These are of the runs at the rate, in microseconds. They are unknown if no rate is confirmed.
	P50, LeaderCPU, FollowerCPU results.Value
	Bar                         float64       // percent of the highest rate in its table
	met                         []*record.Run // the runs at the rate
}

// ranking is a table of the confirmed rates of one group, SLO and class.
type ranking struct {
	rank.Class
	Rows []*rateRow
}

// Ranked reports whether the rates are ordered and share a scale.
func (t ranking) Ranked() bool { return t.Class.Ranked() && !t.Rows[0].sharesHost() }

// rankings splits rows, highest rate first, into tables.
func rankings(rows []*rateRow) (all []ranking) {
	for _, rest := range rank.Split(rows, (*rateRow).class) {
		for _, rows := range rank.GroupBy(rest, func(row *rateRow) [2]any { return [2]any{row.Group, row.slo()} }) {
			first, t := rows[0], ranking{rows[0].class(), rows}
			for _, row := range t.Rows {
				if row.Rate > 0 && t.Ranked() {
					row.Bar = math.Round(1000*float64(row.Rate)/float64(first.Rate)) / 10
				}
			}
			if !t.Ranked() {
				slices.SortStableFunc(t.Rows, func(a, b *rateRow) int { return cmp.Compare(a.Name, b.Name) })
			}
			all = append(all, t)
		}
	}
	return all
}

// violated returns the builds in which any run found a safety violation.
func (r *Report) violated() map[string]bool {
	builds := map[string]bool{}
	for _, x := range r.Runs {
		if x.Rec != nil && proof.Violated(x.Rec) {
			builds[x.build()] = true
		}
	}
	return builds
}

func (r *run) build() string {
	return strings.Join([]string{fmt.Sprint(r.Published), r.Product, r.Settings["version"], r.Settings["program"]}, "\n")
}

// confirmedRates has a row for each product and SLO of each group, highest rate first.
func (r *Report) confirmedRates() (rows []*rateRow) {
	violated := r.violated()
	for _, g := range r.Groups {
		runs := where(g.runs, func(x *run) bool {
			return x.Mode == "open" && !x.Faults() && !x.ramp() && !x.unfinished() && x.slo() != ""
		})
		for _, same := range rank.GroupBy(runs, func(x *run) [2]string { return [2]string{x.Label, x.slo()} }) {
			rows = append(rows, newestRate(repeats(same, (*run).slo), violated))
		}
	}
	slices.SortFunc(rows, func(a, b *rateRow) int {
		return cmp.Or(cmp.Compare(b.Rate, a.Rate), cmp.Compare(a.Label, b.Label), cmp.Compare(a.Number, b.Number))
	})
	return rows
}

// newestRate returns the rate of the newest build that has one.
func newestRate(builds [][]*run, violated map[string]bool) *rateRow {
	newest := builds[0][0]
	if violated[newest.build()] {
		return &rateRow{run: newest, Note: "safety violation"}
	}
	unconfirmed := &rateRow{run: newest}
	for i, runs := range builds {
		runs = slices.Clone(runs)
		slices.SortStableFunc(runs, func(a, b *run) int { return a.Rec.Started.Compare(b.Rec.Started) })
		trials := results.Map(records(runs), ratesearch.Classify)
		row := &rateRow{run: builds[i][0], Confirmed: ratesearch.Confirm(trials, results.MinWindow)}
		row.Doubt = doubt(trials, row.LowestFailed)
		if i == 0 {
			unconfirmed.LowestFailed, unconfirmed.Doubt, unconfirmed.Note = row.LowestFailed, row.Doubt, candidate(trials)
		}
		if row.Rate > 0 && ratesearch.Disputed(trials, row.Rate, results.MinWindow) {
			if i == 0 {
				unconfirmed.Note = "a run at half the candidate rate, " + ladder.FormatRate(row.Rate/2) + ", missed the SLO"
			}
			continue
		}
		if row.Rate == 0 || violated[row.build()] {
			continue
		}
		var at []*run
		for j, t := range trials {
			if t.Rate == row.Rate && t.Outcome == ratesearch.Met && t.Window >= results.MinWindow {
				at = append(at, runs[j])
			}
		}
		met := records(at)
		row.met, row.P50 = met, results.Latency(50, met...)
		row.LeaderCPU, row.FollowerCPU = results.LeaderCPU(met...), results.FollowerCPU(met...)
		notes := []string{row.Evidence()}
		if row.AtLeast != "" {
			notes = append(notes, row.AtLeast)
		}
		notes = append(notes, results.Distinct(at, (*run).caveat)...)
		if row.P50.Remote {
			notes = append(notes, "leader outside the client's zone")
		}
		if i > 0 {
			notes = append(notes, "not the newest build")
		}
		row.Note = strings.Join(notes, "; ")
		return row
	}
	return unconfirmed
}

// candidate describes what runs that confirm nothing do show.
func candidate(trials []ratesearch.Trial) string {
	var highest int64
	for _, t := range trials {
		if t.Outcome == ratesearch.Met {
			highest = max(highest, t.Rate)
		}
	}
	if highest == 0 {
		return "no VALID run met the SLO"
	}
	return "candidate: a run met the SLO at " + ladder.FormatRate(ratesearch.RoundDown(float64(highest)))
}

// doubt names the lowest rate below failed at which a run missed the SLO without counting as a failure,
// or else says that the rig may explain the failure.
func doubt(trials []ratesearch.Trial, failed int64) string {
	missed := results.Where(trials, func(t ratesearch.Trial) bool { return t.Late >= 1 && (failed == 0 || t.Rate < failed) })
	if len(missed) == 0 {
		at := results.Where(trials, func(t ratesearch.Trial) bool { return t.Rate == failed && t.Outcome == ratesearch.Missed })
		if len(at) > 0 && !slices.ContainsFunc(at, func(t ratesearch.Trial) bool { return t.Confounder == "" }) {
			return at[0].Confounder.Doubt()
		}
		return ""
	}
	lowest := slices.MinFunc(missed, func(a, b ratesearch.Trial) int { return cmp.Compare(a.Rate, b.Rate) })
	why := "the host was disturbed"
	if lowest.Outcome == ratesearch.Limited {
		why = "the load generator was the limit"
	}
	return fmt.Sprintf("a run at %s missed, but %s", ladder.FormatRate(lowest.Rate), why)
}

// Rates has the board's confirmed rates, in tables of rows that may be compared.
func (b *board) Rates() (all []table) {
	for _, k := range rankings(b.rates) {
		t := table{Class: k.Heading(), Title: "SLO " + k.Rows[0].slo(), Head: []string{"confirmed req/s", "failed at"}}
		for _, q := range b.apart() {
			t.Head = append(t.Head, percentileHead(q, 50), percentileHead(q, 99))
		}
		t.Head = append(t.Head, "leader CPU", "follower CPU")
		for _, row := range k.Rows {
			cells := []cell{{Text: "not confirmed", More: row.Note, Bar: row.Bar}, {Text: "-", More: row.Doubt}}
			if row.Rate > 0 {
				cells[0].Text = results.AtLeast.If(row.AtLeast != "").Mark(ladder.FormatRate(row.Rate))
			}
			if row.LowestFailed > 0 {
				cells[1].Text = ladder.FormatRate(row.LowestFailed)
			}
			var values []results.Value
			for _, q := range b.apart() {
				values = append(values, q.Latency(50, row.met...), q.Latency(99, row.met...))
			}
			for _, v := range append(values, row.LeaderCPU, row.FollowerCPU) {
				cells = append(cells, cellOf(v, chart.FormatUS))
			}
			t.Rows = append(t.Rows, tableRow{Label: row.Name, Colour: row.Colour, More: row.Time(), Link: row.Link, Cells: cells})
		}
		all = append(all, t)
	}
	return all
}
