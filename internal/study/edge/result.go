package edge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/explain"
	"raftrig/internal/analysis/ratesearch"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// edgeResult is the result of edge. A rate of 0 is none.
type edgeResult struct {
	Product   string `json:"product"`
	Passing   int64  `json:"passing"`
	Failing   int64  `json:"failing"`
	Confirmed bool   `json:"confirmed"`
	// Text says what the edge rests on, or why it is not confirmed.
	Text     string            `json:"text"`
	Evidence results.Confirmed `json:"evidence"`
	Change   *explain.Knee     `json:"change"`
	RateSLO  *record.Objective `json:"rate_slo,omitempty"`
	Runs     []study.Brief     `json:"runs"`
	Quick    *quick.Note       `json:"quick,omitempty"`
}

func (s *edgeSearch) Report() (render.Result, error) {
	if s.state == nil || s.subject.Violated() || s.subject.Changed() {
		return nil, nil
	}
	passing, failing := s.state.Passing, s.state.Failing
	for _, t := range s.trials {
		if t.Window > 0 && t.Outcome == ratesearch.Missed && (failing == 0 || t.Rate < failing) {
			failing = t.Rate
		}
	}
	c := ratesearch.Confirm(s.trials, time.Nanosecond)
	how := "not confirmed: " + s.state.Why
	switch {
	case c.Publishable():
		passing, how = c.Rate, "confirmed: "+c.Evidence()
	case c.Rate > 0:
		passing, how = c.Rate, fmt.Sprintf("not confirmed: %s, but confirmation requires %v (WINDOW=%[2]v)", c.Evidence(), results.MinWindow)
	case s.subject.Ended():
		how = "not confirmed: a run failed"
	case s.outOfRuns():
		how = fmt.Sprintf("not confirmed: no rate held within %d runs: omit QUICK to allow more", quickConfirming)
	case s.confirmation != nil:
		how = "not confirmed: " + s.confirmation.Why()
	}
	if failing > 0 && passing >= failing { // the confirmation refuted the candidate
		passing = 0
	}
	name := func(rate int64) string {
		if rate == 0 {
			return "none"
		}
		return ladder.FormatRate(rate)
	}
	lines := render.Lines{fmt.Sprintf("edge: passing %s, failing %s, %d runs, %s", name(passing), name(failing), len(s.subject.Results), how)}
	if c.AtLeast != "" {
		lines = append(lines, fmt.Sprintf("note: the edge is at least %s: %s", name(passing), c.AtLeast))
	}
	if c.Rate > 0 && s.state.Why != "" {
		lines = append(lines, fmt.Sprintf("note: the search ended early: %s", s.state.Why))
	}
	for _, rate := range []int64{s.state.Passing, s.state.Failing} {
		var codes []string
		for _, p := range s.state.Points {
			if p.Rate == rate {
				codes = append(codes, p.Distrust...)
			}
		}
		if slices.Sort(codes); len(codes) > 0 {
			lines = append(lines, fmt.Sprintf("note: a search run at %s is INVALID (%s) because of the rig or its host", name(rate), strings.Join(slices.Compact(codes), ", ")))
		}
	}
	if s.state.Limits.TailUS > 0 {
		lines = append(lines, "note: "+s.state.Limits.ToleratedTail())
	}
	change := s.knee(passing, failing)
	limited := c.LowestFailed > 0 && s.subject.Refutes(failing) && c.AtLeast == "" && (c.Rate > 0 || float64(passing) <= s.floor.Rate)
	floor := s.floor.Judge(float64(c.Rate), limited && (!s.quick || s.floor.RefutedBy(failing)))
	note := s.quickNote(passing, failing)
	d := render.Document{lines, zone.Curve(s.subject.Points(s.state.Limits)), render.Notes(change.Lines(false)), study.FloorLines(floor), note.Lines(), study.Servers(s.subject)}
	return render.With(edgeResult{s.subject.Product, passing, failing, c.Publishable(), how, c, change, floor, s.subject.Briefs(), note}, d), cmp.Or(s.noGoodRate(passing, failing), study.FloorError(floor))
}

// noGoodRate returns an error if the runs had an SLO, and no rate is left that passes.
func (s *edgeSearch) noGoodRate(passing, failing int64) error {
	if passing > 0 || !slices.ContainsFunc(s.points, func(p zone.Point) bool { return p.SLO != nil }) {
		return nil
	}
	return study.NoRateError(s.subject.Refutes(failing) && !slices.ContainsFunc(s.points, zone.Point.Passes))
}

// knee compares the runs that passed, up to one end, with those that failed at the other. If the
// confirmation refuted the passing end, the highest lower rate that a run passed takes its place.
func (s *edgeSearch) knee(passing, failing int64) *explain.Knee {
	var good, bad []ladder.Row
	why := ""
	for i, p := range s.points {
		switch missed := s.trials[i].Outcome == ratesearch.Missed; {
		case p.Rate == failing && (len(p.Failures) > 0 || missed):
			bad = append(bad, p.Rows...)
		case !p.Passes() || missed || passing > 0 && p.Rate > passing || failing > 0 && p.Rate >= failing:
		default:
			good = append(good, p.Rows...)
		}
	}
	if bad != nil {
		why = cmp.Or(zone.Judge(failing, bad, s.state.Limits).Why(), "a run did not confirm the rate")
	}
	return explain.KneeOf(good, bad, why, s.subject.RecordOf)
}
