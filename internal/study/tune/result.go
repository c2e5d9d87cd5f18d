package tune

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"

	"raftrig/internal/analysis/stats"
	"raftrig/internal/analysis/tuning"
	"raftrig/internal/option/tunable"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/results/check"
	"raftrig/internal/results/proof"
	"raftrig/internal/results/saved"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/internal/study/race"
	"raftrig/record"
)

// Report implements study.Strategy. It also stores the result for the report page.
func (y *Strategy) Report() (render.Result, error) {
	switch {
	case y.subject.Violated():
		return nil, fmt.Errorf("the violating run had these settings: %s", y.label(y.violator))
	case y.subject.Ended():
		return nil, study.ErrUnreported
	}
	r := y.result()
	status := y.status(r)
	if unproven, ok := errors.AsType[study.Unproven](status); ok && r.Gain != nil {
		r.Unproven = string(unproven)
	}
	if r.Outcome == tuning.Rejected { // a failure, but the plan is finished
		y.subject.Fail(fmt.Errorf("%s did not pass a leader crash: search again with a TRY that omits it", y.label(y.race.Leader())))
	}
	var stored bytes.Buffer
	err := render.JSON(&stored, r)
	name := r.Started.UTC().Format("20060102T150405-") + filepath.Base(y.Path) + saved.TuningSuffix
	err = errors.Join(err, record.WriteFile(filepath.Join(filepath.Dir(y.Path), name), stored.Bytes()))
	return render.Append(r, study.Servers(y.subject)), cmp.Or(err, status)
}

// status returns the error for an answer that must not be relied on, or whose runs miss the SLO.
func (y *Strategy) status(r *tuning.Result) error {
	answer := y.runsOf(racing, y.start())
	if r.Gain != nil {
		answer = y.runsOf(confirming, y.race.Leader())
	}
	switch {
	case r.Outcome == tuning.Overloaded:
		return study.Unproven("no candidate reliably served the load: lower RATE or THREADS, or tune a closed loop first")
	case r.Outcome == tuning.Uncompared && len(r.Race) > 1:
		return study.Unproven("nothing was compared, because every candidate was skipped: remove the cause, or give other values in TRY")
	case r.Outcome == tuning.Uncompared:
		return study.Unproven("nothing was compared, because every value is the starting point's own: give others in TRY")
	case r.Outcome == tuning.Rejected:
		return nil
	case !slices.ContainsFunc(y.subject.Results, isValid):
		return study.Unproven(study.ErrInvalid.Error())
	case r.Gain != nil && !slices.ContainsFunc(answer, isValid):
		return study.Unproven("no confirming run of the winner is VALID: repeat the search on an idle host")
	case r.Gain != nil && (r.Crash.Recovery != check.Passed.String() || r.Crash.Safety != check.Passed.String()):
		return study.Unproven("the winner's leader crash is not checked: run faults with its settings")
	}
	return study.MissedSLO(answer)
}

func isValid(r study.Result) bool { return r.Verdict.Valid }

func (y *Strategy) result() *tuning.Result {
	first, leader := y.trials[0], y.race.Leader()
	r := &tuning.Result{
		Product: y.subject.Product, Version: y.subject.Version(), Started: first.Started, Options: y.commandLine(y.start()),
		Goal: y.goal.String(), Outcome: tuning.None, Race: y.candidates(), Runs: y.race.Runs(), Pairs: len(y.confirmation.Gains),
		TookS: math.Round(y.spent().Seconds()), Records: filepath.Base(y.Path) + saved.RunsSuffix,
	}
	switch {
	case y.confirmation.Confirmed():
		y.addWinner(r, leader)
	case y.overloaded(y.start()):
		r.Outcome = tuning.Overloaded
	case len(results.Where(r.Race, func(c tuning.Candidate) bool { return c.Failure == "" })) > 1:
		r.Detectable = y.goal.percent(y.race.Detectable(y.confirmation))
	default:
		r.Outcome = tuning.Uncompared
	}
	r.Notes, r.Quick = y.notes(r), y.quickNote(r)
	return r
}

func (y *Strategy) addWinner(r *tuning.Result, winner race.Candidate) {
	for _, c := range y.changes(winner) {
		change := tuning.Change{Setting: c.String(), Declared: c.Declares(c.Value)}
		if change.Setting == c.Prefix+c.Value { // it has no secret
			change.From, change.Library = c.Shown(c.Starting(y.trials[0].Row.Settings, y.subject.Options())), c.InLibrary(c.Value)
		}
		r.Changes = append(r.Changes, change)
	}
	r.Gain = y.compareBy(y.goal)
	r.Relieves = results.Median(y.confirmation.Gains) == race.Won
	var others []*tuning.Figure
	if y.goal.cost != nil { // a server can be cheap because it is slow
		others = append(others, y.compareBy(y.goal.speed()))
	}
	others = append(others, y.compareFurther(winner)...)
	if r.Goal != tuning.CPU {
		others = append(others, y.compare(confirming, "servers' CPU per request, us", func(x study.Result) float64 { return serversCPU(x.Run) }))
	}
	for _, f := range append(others,
		y.compare(confirming, "largest node's memory, MB", func(x study.Result) float64 { return x.Row.MemoryMB }),
		y.compare(light, fmt.Sprintf("p50 at %d req/s, ms", y.lightRate()), lightP50),
	) {
		if f.Start > 0 && f.Winner > 0 {
			r.Costs = append(r.Costs, *f)
		}
	}
	r.Crash, r.Outcome = y.crash(), tuning.Rejected
	if failed := check.Violated.String(); r.Crash.Recovery != failed && r.Crash.Safety != failed {
		r.Outcome, r.Command = tuning.Better, y.command(winner)
	}
}

// compareFurther compares the further figures of the confirming runs, except the percentile that is the goal.
func (y *Strategy) compareFurther(winner race.Candidate) (all []*tuning.Figure) {
	starts, winners := study.Records(y.runsOf(confirming, y.start())), study.Records(y.runsOf(confirming, winner))
	for _, f := range table.FurtherOf(starts...) {
		if f.Heading == y.goal.speed().String() {
			continue
		}
		compared := y.compare(confirming, f.Heading+", "+string(f.Unit), func(x study.Result) float64 { return f.Of(x.Run).Median() })
		compared.StartBound, compared.WinnerBound = f.Of(starts...).Bound, f.Of(winners...).Bound
		all = append(all, compared)
	}
	return all
}

// lightP50 omits an INVALID run, because so few pairs cannot outweigh a disturbance.
func lightP50(r study.Result) float64 {
	if !isValid(r) {
		return 0
	}
	return r.Row.P50US / 1e3
}

func (y *Strategy) compareBy(g goal) *tuning.Figure {
	return y.compare(confirming, g.heading(), func(x study.Result) float64 { return g.figure(x.Run) })
}

// compare estimates the change of a figure from the pairs of a phase that have it.
func (y *Strategy) compare(phase, name string, of func(study.Result) float64) *tuning.Figure {
	starts, winners := y.runsOf(phase, y.start()), y.runsOf(phase, y.race.Leader())
	var before, after, ratios []float64
	for i := range min(len(starts), len(winners)) {
		if a, b := of(starts[i]), of(winners[i]); a > 0 && b > 0 {
			before, after, ratios = append(before, a), append(after, b), append(ratios, math.Log(b/a))
		}
	}
	low, center, high := stats.Interval(ratios, y.confirmation.Alpha())
	f := &tuning.Figure{Name: name, Start: results.Median(before), Winner: results.Median(after), Percent: 100 * math.Expm1(center)}
	if !math.IsInf(low, 0) {
		f.Interval = &[2]float64{100 * math.Expm1(low), 100 * math.Expm1(high)}
	}
	return f
}

// crash judges the last attempt to kill the winner's leader.
func (y *Strategy) crash() *tuning.Crash {
	c := &tuning.Crash{Safety: check.NotChecked.String(), Recovery: check.NotChecked.String()}
	attempts := y.runsOf(crashing, y.race.Leader())
	if attempts == nil {
		return c
	}
	run := attempts[len(attempts)-1].Run
	outage, safety, liveness := results.Failover(run), proof.Safety(run).Observable(), proof.Liveness(run)
	if c.Safety, c.OutageS = safety.Result().String(), outage.Median(); safety.Result() != check.Passed {
		c.Reason = safety.Reason()
	}
	switch {
	case run.Unrecovered() != nil:
		c.Recovery, c.Reason = check.Violated.String(), run.Unrecovered().Error()
	case lostNode(run) != "":
		c.Recovery, c.Reason = check.Violated.String(), lostNode(run)
	case liveness.Result() == check.Violated:
		c.Recovery, c.Reason = check.Violated.String(), liveness.Reason()
	case outage.Bound == results.AtLeast:
		c.Recovery, c.Reason = check.Violated.String(), "the cluster did not serve again"
	case !outage.Known():
		c.Safety, c.Reason = check.NotChecked.String(), "no leader was killed"
	case run.Cluster.Durable == record.Memory:
		c.Recovery, c.Reason = check.Passed.String(), cmp.Or(c.Reason, "only the failover, because the node had no log to return with")
	default:
		c.Recovery = check.Passed.String()
	}
	if c.Safety == safety.Result().String() { // otherwise no leader was killed
		c.SafetySummary = proof.Safety(run).Summary()
	}
	return c
}

// candidates lists those of the race by their number of changes, and then in the order of the settings.
func (y *Strategy) candidates() (all []tuning.Candidate) {
	raced := results.Map(y.in(racing), func(t trial) race.Candidate { return t.candidate })
	slices.SortFunc(raced, race.Compare)
	for _, candidate := range slices.Compact(raced) {
		c := tuning.Candidate{Changes: []string{}, Figures: []float64{}, Failure: y.failure(candidate)}
		c.Changes = append(c.Changes, results.Map(y.changes(candidate), tunable.Change.String)...)
		for _, r := range y.runsOf(racing, candidate) {
			if y.goal.serves(r.Run) {
				c.Figures = append(c.Figures, math.Round(1e3*y.goal.figure(r.Run))/1e3)
			} else {
				c.Overloaded++
			}
		}
		all = append(all, c)
	}
	return all
}
