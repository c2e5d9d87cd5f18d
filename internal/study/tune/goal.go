package tune

import (
	"math"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/tuning"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/results"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// goal is what the load asks for: the most throughput in a closed loop, the lowest percentile in an
// open one, or the shortest failover in one with leader crashes. A cost replaces the first two.
type goal struct {
	// rate is 0 in a closed loop.
	rate       int64
	percentile results.SLOPercentile
	// window has enough requests for the percentile, and for the SLO.
	window time.Duration
	// crashes is the user's script, which replaces the percentile.
	crashes fault.Script
	// cost is nil without GOAL.
	cost *cost
}

func goalOf(s *study.Subject, c *cost) (g goal, err error) {
	options := s.Options()
	if g.crashes, err = leaderCrashes(options.Text(option.FAULTS)); err != nil {
		return g, err
	}
	if g.cost = c; c != nil && g.isFailover() {
		return g, exit.Usagef("GOAL applies only to a steady load: remove it or FAULTS")
	}
	if !strings.EqualFold(options.Text(option.MODE), "open") {
		if g.isFailover() {
			return g, option.About(option.FAULTS, exit.Usagef("FAULTS applies only to an open loop: add MODE=open and a RATE"))
		}
		return g, nil
	}
	if g.rate, err = record.ParseRate(options.Text(option.RATE)); err != nil {
		return g, option.About(option.RATE, exit.Usagef("%s: tune requires one steady rate with MODE=open, such as RATE=5k", options.Get(option.RATE)))
	}
	if g.isFailover() {
		return g, nil
	}
	slo, _ := record.ParseSLO(options.Text(option.SLO)) // the client reports a bad one
	if slo = slo.Latencies(); len(slo) == 0 {
		slo = record.SLO{{Rank: 99}}
	}
	g.percentile = results.SLOPercentile{Of: slo[0].Of, Rank: slo[0].Rank}
	g.window = record.WindowFor(slo.RequestsOfAll(s.Reads()), float64(g.rate), false, options.Int(option.BURST))
	if options.Duration(option.MEASURE, g.window) < g.window {
		return g, option.About(option.MEASURE, exit.Usagef("%s has too few requests for %v at this rate: use at least %v", options.Get(option.MEASURE), g.percentile, g.window))
	}
	return g, nil
}

// leaderCrashes reads a script, and refuses one whose outages are not all failovers.
func leaderCrashes(text string) (fault.Script, error) {
	if text == "" {
		return nil, nil
	}
	script, err := fault.Read(text, fault.AnyNode)
	if err != nil {
		return nil, option.About(option.FAULTS, exit.Usagef("FAULTS: %w", err))
	}
	for _, step := range script {
		for _, leader := range []int{1, 2} { // a fixed node is at most one of them
			if f, err := step.Resolve([]int{1, 2, 3}, nil, leader); err != nil || f.Kind != fault.Kill || !slices.Equal(f.Nodes, []int{leader}) {
				return nil, option.About(option.FAULTS, exit.Usagef("FAULTS: %q: tune compares only leader crashes: use steps such as 'calm kill leader until served'", step.Text))
			}
		}
	}
	return script, nil
}

func (g goal) isFailover() bool { return len(g.crashes) > 0 }

// speed is the goal that the load has without a cost.
func (g goal) speed() goal {
	g.cost = nil
	return g
}

// maximizes is false if a lower figure is better.
func (g goal) maximizes() bool { return g.rate == 0 && g.cost == nil }

// heading names the figure with its unit.
func (g goal) heading() string { return g.String() + ", " + tuning.Unit(g.String()) }

func (g goal) String() string {
	switch {
	case g.cost != nil:
		return g.cost.goal
	case g.rate == 0:
		return tuning.Throughput
	case g.isFailover():
		return tuning.Failover
	}
	return g.percentile.String()
}

// figure has the unit of tuning.Unit. It is 0 if the run lacks it.
func (g goal) figure(run *record.Run) float64 {
	switch {
	case g.cost != nil:
		return g.cost.of(run)
	case g.rate == 0:
		return run.Throughput()
	case g.isFailover():
		return 1e3 * results.Failover(run).Median()
	}
	s, _ := g.percentile.Sample(run) // a few requests less than planned do not matter
	return s.Value / 1e3
}

// serves reports whether a run served its load. It also counts the requests itself, because the
// user may have relaxed the verdict's limits. Crashes lose requests, so such a run must instead have
// recovered from every one.
func (g goal) serves(run *record.Run) bool {
	m := run.Measured
	whole := 1000*(m.Offered-m.OK) < m.Offered
	if g.isFailover() {
		whole = run.Unrecovered() == nil &&
			!slices.ContainsFunc(run.Faults, func(f record.Fault) bool { return f.Status() != record.FaultInjected || f.OutageOpen })
	}
	return g.figure(run) > 0 && whole &&
		!slices.ContainsFunc(run.Verdict.Reasons, func(why record.Reason) bool { return record.ByLoad(why.Code) })
}

// unserved is far below the score of any run that serves its load.
const unserved = -50

// score is higher for a better run. Runs that do not serve the load rank last, by their throughput,
// so that the race can still climb out of an overload.
func (g goal) score(run *record.Run) float64 {
	switch {
	case !g.serves(run):
		return unserved + math.Log(max(1, run.Throughput()))
	case g.maximizes():
		return math.Log(g.figure(run))
	}
	return -math.Log(g.figure(run))
}

// percent converts a difference of scores to the change of the figure.
func (g goal) percent(gain float64) float64 {
	if !g.maximizes() {
		gain = -gain
	}
	return 100 * math.Expm1(gain)
}
