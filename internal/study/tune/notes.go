package tune

import (
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/tuning"
	"raftrig/internal/option"
	"raftrig/internal/option/tunable"
	"raftrig/internal/results"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/study/race"
	"raftrig/internal/text/shell"
)

// notes says what limits an answer.
func (y *Strategy) notes(r *tuning.Result) (notes []string) {
	add := func(applies bool, format string, args ...any) {
		if applies {
			notes = append(notes, fmt.Sprintf(format, args...))
		}
	}
	for _, s := range y.Settings {
		add(s.Ineffective(y.trials[0].Row.Settings), "%s was not tried, because the servers run with %s", s.Name(), s.Unless)
	}
	lost := len(results.Where(y.confirmation.Gains, func(gain float64) bool { return gain == race.Lost }))
	add(lost > 0, "the race's best did not serve the load in %d of %d pairs, which count against it", lost, r.Pairs)
	if r.Gain == nil {
		add(r.Pairs > 0, "the race's best, %s, was not confirmed", y.label(y.race.Leader()))
		return notes
	}
	starts, winners := y.runsOf(confirming, y.start()), y.runsOf(confirming, y.race.Leader())
	count := func(runs []study.Result, is func(study.Result) bool) int { return len(results.Where(runs, is)) }
	unserved := func(x study.Result) bool { return !y.goal.serves(x.Run) }
	all := slices.Concat(starts, winners)
	add(count(starts, unserved) > 0, "the starting point did not serve the load in %d of %d runs, and achieved %.0f req/s",
		count(starts, unserved), len(starts), results.Median(results.Map(starts, func(x study.Result) float64 { return x.Throughput() })))
	invalid := count(all, func(x study.Result) bool { return !isValid(x) && !unserved(x) })
	add(invalid > 0, "%d of %d confirming runs are INVALID; the alternating order favors neither side", invalid, len(all))
	disturbed := len(results.Where(y.in(light), func(t trial) bool { return !isValid(t.Result) }))
	add(disturbed > 0, "%d of %d runs at the light load are INVALID, so their pairs are omitted", disturbed, len(y.in(light)))
	cold := count(all, func(x study.Result) bool { return x.Cold() != "" })
	add(cold > 0, "%d of %d confirming runs are cold: JIT compilation had not settled", cold, len(all))
	add(y.goal.isFailover(), "a shorter election timeout wins this search, but can cause elections under load: run the winner at your highest rate")
	if y.goal.rate > 0 && !y.goal.isFailover() {
		latency := y.goal.percentile.Latency(study.Records(winners)...)
		add(latency.Bound == results.AtMost, "the winner's %v is an upper bound: it includes a saturated host or load-generator stalls", y.goal.speed())
	}
	changes := y.changes(y.race.Leader())
	add(slices.ContainsFunc(changes, tunable.Change.IsLoad), "the winner changes the client's load, so yours must change too")
	add(slices.ContainsFunc(changes, func(c tunable.Change) bool { return c.InLibrary(c.Value) == "" && !c.IsLoad() }),
		"raftrig does not know whether these settings weaken durability or consistency: read their documentation, and run power and faults")
	add(y.trials[0].Cluster.Topology == "local" || y.trials[0].Conditions != nil, "the nodes shared one host; with a host per node, other settings may be best")
	return notes
}

func (y *Strategy) quickNote(r *tuning.Result) *quick.Note {
	if !y.Quick {
		return nil
	}
	leftOut := []string{quick.Fewer(y.Runs, fullSize.runs, "runs of the race"), quick.Fewer(y.Pairs, FullPairs, "pairs")}
	if w := y.work(confirming, 1); w.Length < fullSize.confirm {
		leftOut = append(leftOut, fmt.Sprintf("windows above %v", w.Length))
	}
	if r.Gain == nil {
		return quick.New("a longer search detects smaller gains", leftOut...)
	}
	return quick.New("other settings may gain more, and short runs miss rare stalls", leftOut...)
}

// commandLine returns the options of a client command with a candidate's changes, without secrets.
func (y *Strategy) commandLine(c race.Candidate) []string {
	line := []string{}
	var conditions []string
	if emulated := y.trials[0].Conditions; emulated != nil {
		conditions = emulated.Options()
	}
	servers, load := y.options(c)
	all := option.ParseVars(slices.Concat(conditions, option.Strings(y.subject.Options().Written(option.CommandLine)), servers, load))
	for i, v := range all {
		o := option.Lookup(v.Name)
		replaced := slices.ContainsFunc(all[i+1:], func(later option.Var) bool { return later.Name == v.Name })
		ofRuns := o == nil || (o.AppliesTo("client") || o.StartsCluster()) && o.Group != option.Plans && o.Group != option.Control
		ofSearch := option.In(v.Name, option.OUT, option.TRY) || y.Goal != "" && option.In(v.Name, option.GOAL)
		if ofRuns && !replaced && v.Value != "" && !strings.HasPrefix(v.Name, "RAFTRIG_") && !ofSearch {
			line = append(line, v.Name+"="+shell.Arg(v.Shown(fmt.Sprint(y.changes(c)))))
		}
	}
	return line
}

func (y *Strategy) command(c race.Candidate) string {
	product := y.subject.Engine.Argument()
	return strings.Join(append([]string{"raftrig", shell.Arg(product), "client"}, y.commandLine(c)...), " ")
}
