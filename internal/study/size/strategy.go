package size

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/sizing"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/results/table"
	"raftrig/internal/study"
	"raftrig/internal/study/groups"
	"raftrig/loadgen"
	"raftrig/record"
)

type strategy struct {
	command  *study.Command
	question sizing.Question
	// slo is as the user gave it.
	slo    record.SLO
	window time.Duration

	subjects []*study.Subject
	series   map[*study.Subject]*sizing.Series
	// charts are set by Report.
	charts []table.Chart
}

// kind begins with the number of groups, which selects the servers.
func kind(step sizing.Step) string { return fmt.Sprintf("%d %s", step.Groups, step.Part) }

func (y *strategy) name(s *study.Subject, step sizing.Step) string {
	name := groups.Name(s.Name, step.Groups)
	if step.Part == sizing.Idle {
		return name + ", idle"
	}
	return fmt.Sprintf("%s at %s req/s, %s", name, figures.Rate(float64(step.Rate)), step.Part)
}

// Next implements study.Strategy.
func (y *strategy) Next(s *study.Subject) (study.Job, bool) {
	step, pending := y.series[s].Next()
	if !pending {
		return study.Job{}, false
	}
	job := study.Job{Kind: kind(step), Down: y.series[s].Stopped(step), Name: string(step.Part), Progress: y.name(s, step) + " "}
	if y.question.Groups > 1 {
		job.Servers.Groups.Set(step.Groups)
	}
	// A failure shows a limit, unless no load has run yet: the options or the product are then at fault.
	job.Optional = step.Part == sizing.Idle && step.Load == y.question.Load && step.Groups > 1 || slices.ContainsFunc(s.Results, isLoaded)
	if job.Load = y.load(s, step); step.Part == sizing.Idle {
		job.Load = idleLoad()
	}
	if y.question.Groups > 1 {
		job.Load.ActiveGroups.Set(step.Active)
	}
	job.Load.Warmup.Set(y.warmup(step))
	job.Load.Measure.Set(y.windowOf(s, step))
	return job, true
}

// idleLoad only shows that the cluster serves. Random arrivals or bursts could leave its window without a request.
func idleLoad() spec.Load {
	load := spec.OpenLoop(1)
	load.Arrival.Set(loadgen.Uniform)
	load.Burst.Set(1)
	load.SLO.Clear()
	load.Preload.Set(false)
	load.History.Set(loadgen.NoHistory)
	return load
}

func isLoaded(r study.Result) bool { return !strings.HasSuffix(r.Kind, string(sizing.Idle)) }

// load has random arrivals and the whole state, as a service has, unless the user has selected otherwise.
func (y *strategy) load(s *study.Subject, step sizing.Step) spec.Load {
	o, load := s.Options(), spec.OpenLoop(step.Rate)
	load.SLO.Set(y.question.SLO)
	if study.Workload(o) == "" && !o.Has(option.PRELOAD) && (s.Library() || s.Reads() > 0) {
		load.Preload.Set(true)
	}
	if !o.Has(option.ARRIVAL) {
		load.Arrival.Set(loadgen.Poisson)
	}
	if step.Load != y.question.Load && len(s.Results) > 0 { // a group keeps its part of the state
		keys := cmp.Or(int64(o.Int(option.KEYS)), loadgen.FitKeys(s.Results[0].Run.Knobs.MeanSize()))
		load.Keys.Set(max(int64(step.Groups), int64(float64(keys)*step.ShareOf(y.question.Load))))
	}
	return load
}

func (y *strategy) warmup(step sizing.Step) time.Duration {
	if step.Part == sizing.Idle {
		return time.Second
	}
	return max(time.Second, (y.window / 6).Truncate(time.Second))
}

// windowOf lengthens the default window until it can decide the SLO. A share cannot meet the SLO, so it gets less time for that.
func (y *strategy) windowOf(s *study.Subject, step sizing.Step) time.Duration {
	const longestIdle, longest = 5 * time.Second, 10 * time.Minute
	if step.Part == sizing.Idle {
		return max(time.Second, min(longestIdle, (y.window/2).Truncate(time.Second)))
	}
	limit := 4 * y.window
	if step.Load == y.question.Load {
		limit = longest
	}
	decisive := record.WindowFor(y.question.SLO.RequestsOfAll(s.Reads()), float64(step.Rate), false, s.Options().Int(option.BURST))
	if y.command.Options.Has(option.WINDOW) || decisive > limit {
		return y.window
	}
	return max(y.window, decisive)
}

// Add implements study.Strategy.
func (y *strategy) Add(r study.Result) bool {
	series := y.series[r.Subject]
	step, pending := series.Next()
	if !pending || kind(step) != r.Kind {
		return false
	}
	series.Trials = append(series.Trials, sizing.Trial{Step: step, Run: r.Run, Failure: strings.TrimPrefix(r.Failure, string(step.Part)+": ")})
	return true
}

// Ahead implements study.Strategy.
func (y *strategy) Ahead(s *study.Subject) (work []study.Work) {
	var groups int
	for i, step := range y.series[s].Ahead() {
		work = append(work, study.Work{Kind: kind(step), Runs: 1, Warmup: y.warmup(step), Length: y.windowOf(s, step), Fresh: i > 0 && step.Groups != groups})
		groups = step.Groups
	}
	return work
}

// Progress implements study.Strategy.
func (y *strategy) Progress(last *study.Result) string {
	if last == nil {
		return fmt.Sprintf("products: %d, each with as much of the load as the hosts carry; about %v in all\n", len(y.subjects), y.subjects[0].TimeLeft())
	}
	trials := y.series[last.Subject].Trials
	t, outcome := trials[len(trials)-1], "measured"
	switch {
	case t.Run == nil:
		outcome = t.Failure
	case t.Part != sizing.Idle:
		outcome = fmt.Sprintf("SLO %s, %s", cmp.Or(t.Run.Objective(), new(record.Objective)).Word(), last.Row.Verdict)
	}
	return fmt.Sprintf("%s: %s\n", y.name(last.Subject, t.Step), outcome)
}
