package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/analysis/diagnosis/evidence"
	"raftrig/internal/results"
	"raftrig/internal/results/signals"
	"raftrig/record"
)

// maxTypes bounds an account's request types. It keeps the slowest.
const maxTypes = 12

// The figures of a watch's tail. Both are lower bounds.
const longestDelay, slowestWrite = "longest delay", "slowest write"

// account divides a latency. Each stage gets at most what the earlier ones have left.
type account struct{ *record.Account }

func newAccount(figure string, latency float64) account {
	return account{&record.Account{Figure: figure, US: 1e6 * latency, UnexplainedUS: 1e6 * latency}}
}

func (a account) stage(name string, time float64) {
	us := min(1e6*time, a.UnexplainedUS)
	if us <= 0 {
		return
	}
	a.UnexplainedUS -= us
	if i := slices.IndexFunc(a.Stages, func(p record.Part) bool { return p.Name == name }); i >= 0 {
		a.Stages[i].US += us
	} else {
		a.Stages = append(a.Stages, record.Part{Name: name, US: us})
	}
}

// timed adds the stages that the leader has timed. They are means of the writes near a percentile,
// so an account of that percentile becomes one of those writes, and has the summary's numbers.
func (a account) timed(stages map[string]float64) {
	sum := 0.0
	for _, name := range record.StageNames {
		sum += stages[name]
	}
	if sum > 0 && (a.Figure == "p50" || a.Figure == "p99") {
		*a.Account = *newAccount("writes near "+a.Figure, sum).Account
	}
	for _, name := range record.StageNames {
		a.stage(name, ratio(stages[name], sum)*a.US/1e6)
	}
}

func addPart(parts *[]record.Part, name string, time float64) {
	if time > 0 {
		*parts = append(*parts, record.Part{Name: name, US: 1e6 * time})
	}
}

func slowestFirst(parts []record.Part) []record.Part {
	return slices.SortedStableFunc(slices.Values(parts), func(a, b record.Part) int { return cmp.Compare(b.US, a.US) })
}

// accounts says where the time of usual and of slow requests went. Both are nil without a latency.
func accounts(e evidence.Evidence) (median, tail *record.Account) {
	if e.Latency.P50 <= 0 || e.Load.Unserved > evidence.UnservedSkewsMedian {
		return nil, nil
	}
	m, t := medianAccount(e), tailAccount(e)
	addMedianStages(e, m)
	addTailStages(e, t)
	addMembers(e, m, t)
	addTypes(e, m, t)
	return m.Account, t.Account
}

// medianAccount names the figure for what it is, which is p50 only for enough requests of a whole run.
func medianAccount(e evidence.Evidence) account {
	switch {
	case !e.Focus.IsWindow():
		return newAccount("the slow part's usual", e.Latency.P50)
	case e.Load.Watch:
		return newAccount("usual write", e.Latency.P50)
	case e.Latency.FewForP50:
		return newAccount("mean", e.Latency.Mean)
	}
	return newAccount("p50", e.Latency.P50)
}

// tailAccount takes the slowest request where p99 is not known.
func tailAccount(e evidence.Evidence) account {
	slowest, worst := max(e.Latency.P50, e.Latency.Max), e.Tail.Periods.Worst()
	switch {
	case e.Load.Watch && worst.Untimed:
		return newAccount(longestDelay, max(slowest, e.Tail.Usual+worst.Excess-worst.Unproven))
	case e.Load.Watch:
		return newAccount(slowestWrite, slowest)
	case e.Load.ManyUnserved():
		return newAccount("slowest served", slowest)
	case e.Latency.FewForP99:
		return newAccount("slowest request", slowest)
	}
	return newAccount("p99", max(e.Latency.P50, e.Latency.P99))
}

// addMedianStages prefers the leader's own timing. Otherwise it counts one round trip and one sync,
// which is the least that a write waits for.
func addMedianStages(e evidence.Evidence, a account) {
	if len(e.Latency.MedianStages) > 0 {
		a.timed(e.Latency.MedianStages)
		return
	}
	a.stage("client", e.Client.MedianLag)
	a.stage("round trips", e.Path.ClientRTT())
	if e.Load.ReadOnly {
		return
	}
	a.stage("round trips", e.Path.QuorumRTT())
	sync := e.Members.QuorumTime(e.Disks.SyncTime)
	for _, n := range e.Path.SlowMembers {
		sync = max(sync, e.Disks.SyncTime(n))
	}
	a.stage("sync", sync)
	a.stage("apply", e.Focus.MeanTime(signals.ApplyTime, signals.Applies, e.Leader))
}

// addTailStages prefers the leader's own timing. Otherwise it divides the excess over the median as
// the slow periods are divided among their causes.
func addTailStages(e evidence.Evidence, a account) {
	if len(e.Latency.TailStages) > 0 && !e.Load.ManyUnserved() && !e.Latency.FewForP99 {
		a.timed(e.Latency.TailStages)
		return
	}
	a.stage("as usual", e.Latency.P50)
	excess := a.UnexplainedUS / 1e6
	for _, kind := range e.Tail.Periods.Kinds() {
		a.stage(mechanisms[kind].cause, excess*e.Tail.Share(e.Tail.Periods.CausedBy(kind)))
	}
}

// addMembers uses a run's own reads, or in a watch the writes that each member has timed.
func addMembers(e evidence.Evidence, median, tail account) {
	for _, n := range e.Members.Nodes {
		name := named([]int{n})
		if e.Load.Watch {
			writes := e.Requests.TimedWrites(n)
			addPart(&median.Members, name, writes.Overlapping(e.Focus.Period, e.Signals.Interval()).TypicalP50())
			addPart(&tail.Members, name, writes.Max())
		} else {
			addPart(&median.Members, "reads on "+name, e.Latency.Reads[n].P50)
			addPart(&tail.Members, "reads on "+name, e.Latency.Reads[n].P99)
		}
	}
}

// addTypes uses a run's own requests, or in a watch those that the servers have timed.
func addTypes(e evidence.Evidence, median, tail account) {
	types := e.Latency.Types
	if e.Load.Watch {
		types = e.Requests.TimedTypes(e.Focus.Period)
	}
	for _, t := range types {
		name := t.Name
		if t.BySize {
			name = "writes of " + size(t.WriteSize)
		}
		addPart(&median.Types, name, t.P50)
		addPart(&tail.Types, name, t.P99)
	}
	for _, a := range []account{median, tail} {
		a.Types = slowestFirst(a.Types)[:min(len(a.Types), maxTypes)]
	}
}

// accountText omits the small stages, and lists that have nothing to compare.
func accountText(a *record.Account) string {
	// A stage is shown from one part in smallStage of the figure, and a list has shownItems.
	const smallStage, shownItems = 20, 3

	if a == nil {
		return ""
	}
	list := func(parts []record.Part, separator string) string {
		return strings.Join(results.Map(parts, func(p record.Part) string { return fmt.Sprintf("%.40s %s", p.Name, duration(p.US/1e6)) }), separator)
	}
	stages := append(slowestFirst(a.Stages), record.Part{Name: "unexplained", US: a.UnexplainedUS})
	figure := a.Figure
	if figure == longestDelay || figure == slowestWrite {
		figure += " at least"
	}
	text := fmt.Sprintf("%s %s: %s", figure, duration(a.US/1e6), list(results.Where(stages, func(p record.Part) bool { return p.US >= a.US/smallStage }), " + "))
	for _, parts := range [][]record.Part{slowestFirst(a.Members), a.Types} {
		if len(parts) > 1 {
			text += "; " + list(parts[:min(len(parts), shownItems)], ", ")
		}
	}
	return text
}
