// Package tune is the strategy of raftrig tune. Every run has a fresh cluster. A search has four phases:
//
//  1. The race of package race finds a leader. Its first run is the starting point's, which shows
//     the values that need no trial.
//  2. Pairs of fresh runs confirm the leader's gain over the starting point, or end the search.
//  3. A few runs at a light load show what the winner costs there.
//  4. The winner's leader is killed under load.
package tune

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/option/tunable"
	"raftrig/internal/results"
	"raftrig/internal/results/check"
	"raftrig/internal/study"
	"raftrig/internal/study/race"
	"raftrig/record"
)

// The phases.
const (
	racing     = "race"
	confirming = "confirm"
	light      = "light"
	crashing   = "crash"
)

// Strategy searches the settings of one product.
type Strategy struct {
	Settings tunable.Settings
	// Goal names a cost to minimize. If it is empty, the load states the goal.
	Goal string
	// Runs bounds the race; 0 selects a default. Pairs bounds the confirmation.
	Runs, Pairs int
	// Limit shortens both, unless it is 0.
	Limit time.Duration
	Quick bool
	// Path is that of the plan's files without a suffix.
	Path string

	subject *study.Subject
	goal    goal
	size    size
	// jit is the JIT warm-up that the product usually needs, or 0.
	jit time.Duration
	// crashRate is the product's FAULTS_RATE, and onDisk its cheapest durability with a log on disk. Either may be unset.
	crashRate int64
	onDisk    string

	trials []trial
	// abandoned counts the trials up to the last leader that was disqualified after the race.
	abandoned int
	// violator is the candidate of a run with a safety violation.
	violator     race.Candidate
	race         *race.Race // nil before the first run
	confirmation race.Confirmation
}

// step is a run to make. number counts the rounds of the race, and the pairs or attempts of other phases.
type step struct {
	phase     string
	number    int
	candidate race.Candidate
}

func (s step) String() string { return fmt.Sprint(s.phase, " ", s.number, " ", s.candidate) }

// trial is a step with its result. It has a Failure if the candidate is out, and may then lack a run.
type trial struct {
	step
	study.Result
}

// serversOf implements study.Plan.Servers. The crash may have another durability.
func serversOf(kind string) string {
	if strings.HasPrefix(kind, crashing) {
		return crashing
	}
	return string(candidateOf(kind))
}

func candidateOf(kind string) race.Candidate {
	return race.Candidate(kind[strings.LastIndexByte(kind, ' ')+1:])
}

func (y *Strategy) start() race.Candidate { return race.Start(len(y.Settings)) }

// in returns the trials of a phase. After the race, only those of the current leader count.
func (y *Strategy) in(phase string) []trial {
	trials := y.trials
	if phase != racing {
		trials = trials[y.abandoned:]
	}
	return results.Where(trials, func(t trial) bool { return t.phase == phase })
}

// runsOf returns a candidate's runs in a phase.
func (y *Strategy) runsOf(phase string, c race.Candidate) []study.Result {
	return results.Map(results.Where(y.in(phase), func(t trial) bool { return t.candidate == c && t.Failure == "" }), func(t trial) study.Result { return t.Result })
}

// failure returns why a candidate is out, or "".
func (y *Strategy) failure(c race.Candidate) string {
	for _, t := range y.trials {
		if t.candidate == c && t.Failure != "" {
			return t.Failure
		}
	}
	return ""
}

// overloaded reports whether at most half of a candidate's runs in the race served the load.
func (y *Strategy) overloaded(c race.Candidate) bool {
	runs := y.runsOf(racing, c)
	return 2*len(results.Where(runs, func(r study.Result) bool { return y.goal.serves(r.Run) })) <= len(runs)
}

// pending returns the steps that may come next, in order. There are several, so that a resumed plan
// repeats only a run whose record is gone, and not the rest of its round.
func (y *Strategy) pending() []step {
	if y.race == nil {
		return []step{{racing, 0, y.start()}}
	}
	if round := y.race.Pending(); len(round) > 0 {
		return results.Map(round, func(c race.Candidate) step { return step{racing, y.race.Round(), c} })
	}
	switch leader := y.race.Leader(); {
	case leader == y.start() || y.overloaded(leader):
	case !y.confirmation.Done():
		return y.restOfPair(confirming)
	case !y.confirmation.Confirmed():
	case len(y.in(light)) < 2*y.size.lightPairs:
		return y.restOfPair(light)
	case len(y.in(crashing)) < crashAttempts && y.crash().Recovery == check.NotChecked.String():
		return []step{{crashing, len(y.in(crashing)) + 1, leader}}
	}
	return nil
}

// crashAttempts allows for a run that never reached the steady state in which it kills.
const crashAttempts = 2

func (y *Strategy) restOfPair(phase string) []step {
	done := y.in(phase)
	pair := len(done) / 2
	steps := []step{{phase, pair + 1, y.start()}, {phase, pair + 1, y.race.Leader()}}
	if race.ChallengerFirst(pair) {
		slices.Reverse(steps)
	}
	return slices.DeleteFunc(steps, func(s step) bool { return len(done)%2 == 1 && s == done[len(done)-1].step })
}

// Next implements study.Strategy.
func (y *Strategy) Next(*study.Subject) (study.Job, bool) {
	if steps := y.pending(); steps != nil {
		return y.job(steps[0]), true
	}
	return study.Job{}, false
}

// Add implements study.Strategy.
func (y *Strategy) Add(r study.Result) bool {
	if study.Violation(r.Result) != nil {
		y.violator = candidateOf(r.Kind)
	}
	steps := y.pending()
	i := slices.IndexFunc(steps, func(s step) bool { return s.String() == r.Kind })
	if i < 0 {
		return false
	}
	t := trial{steps[i], r}
	if t.Failure == "" && t.candidate != y.start() && t.phase != crashing {
		t.Failure = y.disqualifies(r.Run)
	}
	switch y.trials = append(y.trials, t); {
	case t.phase == racing:
		y.addToRace(t)
	case t.Failure != "":
		y.race.Disqualify()
		y.abandoned, y.confirmation.Gains = len(y.trials), nil
	case t.phase == confirming && len(y.in(confirming))%2 == 0:
		start, leader := y.runsOf(confirming, y.start()), y.runsOf(confirming, y.race.Leader())
		y.confirmation.Gains = append(y.confirmation.Gains, y.gain(start[len(start)-1].Run, leader[len(leader)-1].Run))
	}
	return true
}

// disqualifies returns why a run rules its candidate out, or "".
func (y *Strategy) disqualifies(run *record.Run) string {
	if durable := y.trials[0].Cluster.Durable; run.Cluster.Durable != durable {
		return fmt.Sprintf("it changes the durability from %s to %s", durable, cmp.Or(run.Cluster.Durable, "unknown"))
	}
	if run.Cluster.SyncsInMemory && !y.trials[0].Cluster.SyncsInMemory {
		return "it moves the synced log into memory"
	}
	return lostNode(run)
}

// lostNode says how a node failed without a fault, or returns "".
func lostNode(run *record.Run) string {
	for _, why := range run.Verdict.Reasons {
		if why.Code == "node" {
			return why.Text
		}
	}
	return ""
}

// gain is that of one pair.
func (y *Strategy) gain(start, leader *record.Run) float64 {
	switch {
	case !y.goal.serves(leader):
		return race.Lost
	case !y.goal.serves(start):
		return race.Won
	}
	return y.goal.score(leader) - y.goal.score(start)
}

func (y *Strategy) addToRace(t trial) {
	switch {
	case y.race == nil:
		y.race = race.New(y.values(t.Row.Settings), y.Runs, y.goal.score(t.Run))
	case t.Failure != "":
		y.race.Fail(t.candidate)
	default:
		y.race.Add(t.candidate, y.goal.score(t.Run))
	}
	if y.race.Round() > 1 && y.outOfTime() {
		y.race.Stop()
	}
	y.confirmation.Pairs = y.pairsWithin(y.Limit - y.spent() - y.cost(y.afterRace(0)...))
}

// values numbers each setting's values, except for the one that the starting point has and those without
// effect there. start is the identity of its run, or nil before that.
func (y *Strategy) values(start record.Identity) [][]int {
	all := make([][]int, len(y.Settings))
	for i, s := range y.Settings {
		for j, value := range s.Values {
			if !s.Ineffective(start) && !tunable.Same(value, s.Starting(start, y.subject.Options())) {
				all[i] = append(all[i], j+1)
			}
		}
	}
	return all
}

func (y *Strategy) changes(c race.Candidate) (changes []tunable.Change) {
	for i, s := range y.Settings {
		if n := c.Value(i); n > 0 {
			changes = append(changes, tunable.Change{Setting: s, Value: s.Values[n-1]})
		}
	}
	return changes
}

// options returns those of a candidate's servers, and of its client.
func (y *Strategy) options(c race.Candidate) (servers, load []string) {
	return tunable.Options(y.subject.Options(), y.changes(c)...)
}

func (y *Strategy) label(c race.Candidate) string {
	return cmp.Or(strings.Join(results.Map(y.changes(c), tunable.Change.String), " "), "start")
}
