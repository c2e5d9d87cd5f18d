package sizing

import (
	"slices"

	"raftrig/internal/results"
	"raftrig/record"
)

// Part is one kind of run.
type Part string

// The parts.
const (
	Idle    Part = "idle"
	Healthy Part = "healthy"
	Down    Part = "down"
)

// Step is a run to make, on a cluster with the load's groups. An Idle one has no requests to speak of.
type Step struct {
	Part Part
	Load
}

// Trial is a step with its record, or else with the reason why it has none.
type Trial struct {
	Step
	Run     *record.Run
	Failure string
}

// Question is what is asked of every product.
type Question struct {
	Load
	// SLO is the result of Apart.
	SLO record.SLO
	// Scale is the largest share of the load that may be measured.
	Scale float64
	// Skewed means that the groups' rates differ, so that no share has the rate of the hottest.
	Skewed bool
	// WithOutage asks for the needs with a zone down too.
	WithOutage bool
	// Attempts is the most runs of one step.
	Attempts int
	// Nodes is assumed if the whole cluster does not start.
	Nodes int
}

// Series is one product's runs. Its next step depends only on the Trials.
type Series struct {
	Question
	Trials []Trial
}

// firstRate is the most that the first share has. Two cores carry it with room, so that its latency is the product's.
const firstRate = 500

// Shares lists the loads that the series may measure, the largest first.
func (s *Series) Shares() []Load {
	nodes := s.Nodes
	if runs := s.runs(Step{Idle, s.Load}); len(runs) > 0 {
		nodes = len(runs[0].Cluster.Voters())
	}
	return results.Where(s.shares(nodes, s.Scale), func(l Load) bool { return l == s.Load || !s.Skewed })
}

// Next returns the next step, or false at the end.
func (s *Series) Next() (Step, bool) {
	steps := s.steps()
	if i := slices.IndexFunc(steps, s.pending); i >= 0 {
		return steps[i], true
	}
	return Step{}, false
}

// Ahead returns the steps that are likely to be left, the next one first.
func (s *Series) Ahead() []Step {
	const usualDoublings = 2
	steps, shares := results.Where(s.steps(), s.pending), s.Shares()
	next := slices.IndexFunc(steps, func(step Step) bool { return step.Part == Healthy })
	if next < 0 {
		return steps
	}
	at := slices.Index(shares, steps[next].Load)
	steps = steps[:next+1]
	for _, l := range slices.Backward(shares[max(0, at-usualDoublings):at]) {
		if s.pending(Step{Healthy, l}) {
			steps = append(steps, Step{Healthy, l})
		}
	}
	if s.WithOutage {
		steps = append(steps, Step{Down, shares[at]})
	}
	return steps
}

// steps lists those that the trials so far call for. The load doubles until the hosts no longer carry it. If they
// have then carried neither all of it nor two shares, it is halved instead.
func (s *Series) steps() []Step {
	steps, shares := []Step{{Idle, s.Load}}, s.Shares()
	if len(shares) == 0 {
		return steps
	}
	first := slices.IndexFunc(shares, func(l Load) bool { return l.Rate <= firstRate })
	if first < 0 {
		first = len(shares) - 1
	}
	steps = append(steps, Step{Idle, shares[first]})
	for i := first; i >= 0 && (i == first || s.carrying(Step{Healthy, shares[i+1]}) != nil); i-- {
		steps = append(steps, Step{Healthy, shares[i]})
	}
	for i := first + 1; i < len(shares) && s.basisAmong(shares[:i]) == nil; i++ {
		steps = append(steps, Step{Healthy, shares[i]})
	}
	basis := s.basis()
	if basis == nil {
		return slices.Compact(steps)
	}
	if s.carrying(Step{Idle, s.Load}) == nil {
		steps = append(steps, results.Map(basis, func(l Load) Step { return Step{Idle, l} })...)
	}
	if o, run := s.outage(); s.WithOutage && o.leavesQuorum(run) {
		steps = append(steps, Step{Down, basis[0]})
	}
	if shares[first] == s.Load { // the cost of a group requires a second count
		steps = append(steps, Step{Idle, shares[len(shares)-1]})
	}
	return slices.Compact(steps)
}

// pending reports whether a step needs another run. One that was disturbed is repeated, and so is a first miss.
func (s *Series) pending(step Step) bool {
	trials := results.Where(s.Trials, func(t Trial) bool { return t.Step == step })
	if len(trials) == 0 {
		return true
	}
	last := trials[len(trials)-1].Run
	if last == nil || len(trials) >= s.Attempts {
		return false
	}
	if step.Part == Idle { // its few requests show nothing else
		return contended(last)
	}
	blamed := func(r *record.Run) bool {
		return slices.ContainsFunc(s.SLO, func(b record.Bound) bool { return latencyIn(r, b).Finding == Beyond })
	}
	return disturbed(last) || blamed(last) && len(results.Where(s.runs(step), blamed)) == 1
}

func (s *Series) runs(step Step) (runs []*record.Run) {
	for _, t := range s.Trials {
		if t.Step == step && t.Run != nil {
			runs = append(runs, t.Run)
		}
	}
	return runs
}

// carrying returns the run whose costs stand for a step, or nil. It has served its load with CPU to spare,
// or has met the SLO with the whole load. An undisturbed run is preferred.
func (s *Series) carrying(step Step) (best *record.Run) {
	for _, r := range s.runs(step) {
		proven := step.Part != Idle && step.Load == s.Load && r.Verdict.Valid && r.SLO != nil && r.SLO.Met
		if served(r) && (proven || !fillsHost(r)) && (best == nil || len(objections(best)) > 0) {
			best = r
		}
	}
	return best
}

// basis returns the loads that the needs come from: the whole one, or the two largest shares that the
// hosts have carried. It is nil without those.
func (s *Series) basis() []Load { return s.basisAmong(s.Shares()) }

func (s *Series) basisAmong(loads []Load) []Load {
	switch carried := results.Where(loads, func(l Load) bool { return s.carrying(Step{Healthy, l}) != nil }); {
	case len(carried) > 0 && carried[0] == s.Load:
		return carried[:1]
	case len(carried) > 1:
		return carried[:2]
	}
	return nil
}

// first returns the earliest record, or nil.
func (s *Series) first() *record.Run {
	if i := slices.IndexFunc(s.Trials, func(t Trial) bool { return t.Run != nil }); i >= 0 {
		return s.Trials[i].Run
	}
	return nil
}

// outage requires a record, which it also returns.
func (s *Series) outage() (outage, *record.Run) { return worstOutage(s.first()), s.first() }

// Stopped returns the nodes that are down during a step.
func (s *Series) Stopped(step Step) []int {
	if step.Part != Down {
		return nil
	}
	o, _ := s.outage()
	return o.nodes
}
