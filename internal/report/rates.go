package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"raftrig/internal/results"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/rank"
	"raftrig/internal/results/table"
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
			return x.Mode == record.OpenLoop && !x.Faults() && !x.ramp() && !x.unfinished() && x.slo() != ""
		})
		for _, same := range rank.GroupBy(runs, func(x *run) [2]string { return [2]string{x.Label, x.slo()} }) {
			rows = append(rows, newestRate(repeats(same, (*run).slo), violated, r.options.Features.ReviewRate))
		}
	}
	slices.SortFunc(rows, func(a, b *rateRow) int {
		return cmp.Or(cmp.Compare(b.Rate, a.Rate), cmp.Compare(a.Label, b.Label), cmp.Compare(a.Number, b.Number))
	})
	return rows
}

// newestRate returns the rate of the newest build that has one.
func newestRate(builds [][]*run, violated map[string]bool, review func([]*record.Run) results.RateReview) *rateRow {
	newest := builds[0][0]
	if violated[newest.build()] {
		return &rateRow{run: newest, Note: "safety violation"}
	}
	unconfirmed := &rateRow{run: newest}
	for i, runs := range builds {
		runs = slices.Clone(runs)
		slices.SortStableFunc(runs, func(a, b *run) int { return a.Rec.Started.Compare(b.Rec.Started) })
		found := review(records(runs))
		row := &rateRow{run: builds[i][0], Confirmed: found.Confirmed, Doubt: found.Doubt}
		if i == 0 {
			unconfirmed.LowestFailed, unconfirmed.Doubt, unconfirmed.Note = row.LowestFailed, row.Doubt, found.Candidate
		}
		if found.Disputed {
			if i == 0 {
				unconfirmed.Note = "a run at half the candidate rate, " + ladder.FormatRate(row.Rate/2) + ", missed the SLO"
			}
			continue
		}
		if row.Rate == 0 || violated[row.build()] {
			continue
		}
		at := results.Map(found.Confirming, func(j int) *run { return runs[j] })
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

// Rates has the board's confirmed rates, in tables of rows that may be compared.
func (b *board) Rates() (all []barTable) {
	var measured []table.Figure
	for _, q := range b.apart() {
		measured = append(measured, table.Percentile(q, 50).In(pageLatency), table.Percentile(q, 99).In(pageLatency))
	}
	measured = append(measured, table.LeaderCPU.In(pageLatency), table.FollowerCPU.In(pageLatency))
	head := table.New([]string{"confirmed req/s", table.FailedRate.Heading}, measured...).Header
	for _, k := range rankings(b.rates) {
		t := barTable{Class: k.Heading(), Title: "SLO " + k.Rows[0].slo(), Head: head}
		for _, row := range k.Rows {
			confirmed := barCell{Main: table.Plain("not confirmed"), More: table.Cell{}.Then(row.Note), Bar: row.Bar}
			if row.Rate > 0 {
				confirmed.Main = table.Cell{table.ConfirmedRate.With(row.Confirmed.Value()).From(row.P50.Runs...)}
			}
			cells := []barCell{confirmed, {Main: table.Cell{table.FailedRate.Positive(float64(row.LowestFailed))}, More: table.Cell{}.Then(row.Doubt)}}
			for _, f := range measured {
				cells = append(cells, cellOf(f.Measure(row.met...)))
			}
			t.Rows = append(t.Rows, barRow{Label: row.Name, Colour: row.Colour, More: row.Time(), Link: row.Link, Cells: cells})
		}
		all = append(all, t)
	}
	return all
}
