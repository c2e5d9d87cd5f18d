package tune

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"raftrig/internal/catalog"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/study"
	"raftrig/internal/study/race"
	"raftrig/internal/system/exit"
	"raftrig/loadgen"
	"raftrig/record"
)

// size is how long a search measures.
type size struct {
	runs, lightPairs int
	warmup           time.Duration
	// The windows of the race, and of the confirmation.
	race, confirm time.Duration
}

var (
	fullSize  = size{runs: 60, lightPairs: 3, warmup: time.Second, race: 4 * time.Second, confirm: 8 * time.Second}
	quickSize = size{runs: 28, lightPairs: 2, warmup: time.Second, race: 2 * time.Second, confirm: 2 * time.Second}
)

// The default numbers of pairs.
const (
	FullPairs  = 16
	QuickPairs = 8
)

const (
	lightRate   = 200
	lightWindow = 2 * time.Second
	crashRate   = 500
	// usualCrash is the time from one steady state to the next, with a leader crash between them.
	usualCrash = 12 * time.Second
	// crashWindow is the least window of a run with crashes, which lasts until its script ends.
	crashWindow = 5 * time.Second
)

// Plan returns the plan for a subject whose servers offer these durabilities, or a usage error.
func (y *Strategy) Plan(ctx context.Context, s *study.Subject, durabilities []string) (_ *study.Plan, err error) {
	if y.subject, y.size = s, fullSize; y.Quick {
		y.size = quickSize
	}
	if y.goal, err = goalOf(s, costs[y.Goal]); err != nil {
		return nil, err
	}
	for _, setting := range y.Settings {
		if y.goal.rate == 0 && option.In(setting.Name(), option.BURST, option.MAX_INFLIGHT) {
			return nil, exit.Usagef("TRY: %s applies only to an open loop: add MODE=open and a RATE", setting.Name())
		}
	}
	least := y.firstRound()
	if y.Runs = cmp.Or(y.Runs, max(y.size.runs, least*4/3)); y.Runs < least {
		return nil, option.About(option.RUNS, exit.Usagef("RUNS=%d: trying each value once takes %d runs: raise it, or try fewer values", y.Runs, least))
	}
	cold, _ := s.Cold(ctx) // a Makefile need not declare COLD
	if cold > time.Second {
		y.jit = cmp.Or(catalog.Find(s.Product).JITWarmup, cold)
	}
	y.crashRate, _ = s.FaultsRate(ctx) // nor FAULTS_RATE
	for _, durable := range []string{record.Synced, record.Written} {
		if slices.Contains(durabilities, durable) {
			y.onDisk = durable
		}
	}
	if err := y.checkLimit(cold); err != nil {
		return nil, err
	}
	var tried []string
	for _, setting := range y.Settings {
		for _, value := range setting.Values {
			tried = append(tried, setting.Prefix+value)
		}
	}
	settings := study.Settings(option.TRY, tried, option.RUNS, y.Runs, option.PAIRS, y.Pairs, option.TIME_LIMIT, y.Limit)
	if y.Goal != "" { // a plan without it has the settings of earlier releases
		settings = append(settings, option.GOAL.Is(y.Goal))
	}
	return &study.Plan{
		Strategy: y, Subjects: []*study.Subject{s}, Cluster: study.PerRun, Servers: serversOf, Journal: &study.Journal{Path: y.Path + ".journal"},
		Settings: settings,
	}, nil
}

// firstRound is the most runs that the race's first round can have.
func (y *Strategy) firstRound() int { return len(race.Opening(y.values(nil))) + 2 }

// work describes runs of a phase. A warm-up or a window that the user has chosen replaces the usual one.
func (y *Strategy) work(phase string, runs int) study.Work {
	options := y.subject.Options()
	w := study.Work{Runs: runs, Warmup: y.size.warmup, Length: max(y.size.confirm, y.goal.window)}
	switch phase {
	case racing:
		w.Length = max(y.size.race, y.goal.window)
	case light:
		w.Length = lightWindow
	case crashing:
		w.Length = usualCrash
	}
	if w.Warmup = options.Duration(option.WARMUP, w.Warmup); phase == racing || phase == confirming {
		if w.Length = options.Duration(option.MEASURE, w.Length); y.goal.isFailover() {
			w.Length = max(w.Length, study.ScriptTime(y.goal.crashes, y.jit))
		}
	}
	return w
}

func (y *Strategy) job(s step) study.Job {
	w := y.work(s.phase, 1)
	job := study.Job{Kind: s.String(), Progress: y.stage(s) + "  "}
	// Whatever fails later has worked before, so the same command tries it again.
	if job.Optional = s.phase == racing && s.candidate != y.start(); !job.Optional {
		job.Name = y.stage(s) + ": " + y.label(s.candidate)
	}
	servers, tried := y.options(s.candidate)
	job.Servers.Settings = option.ParseVars(servers)
	switch s.phase {
	case racing, confirming:
		job.Load, job.Check = withTried(spec.Load{}, tried), y.check
		if y.goal.isFailover() {
			w.Length = y.subject.Options().Duration(option.MEASURE, crashWindow)
		}
	case light:
		job.Load = withTried(y.otherLoad(y.lightRate()), tried)
		job.Load.Arrival.Set(loadgen.Poisson)
	case crashing:
		// It omits the tried load, because such a MAX_INFLIGHT could not hold the requests of an outage.
		job.Load, w.Length = y.otherLoad(cmp.Or(y.crashRate, min(crashRate, 5*y.lightRate()))), crashWindow
		job.Script = func(nodes int) fault.Script { return study.LeaderCrash(y.subject, nodes) }
		if y.trials[0].Cluster.Durable == record.Memory && y.onDisk != "" { // a node requires its log to return
			job.Servers.Durable.Set(spec.Durability(y.onDisk))
		}
	}
	job.Load.Warmup.Set(w.Warmup)
	job.Load.Measure.Set(w.Length)
	return job
}

// otherLoad returns an open loop without the options that describe the user's load, which do not suit another.
func (y *Strategy) otherLoad(rate int64) spec.Load {
	load := spec.OpenLoop(rate)
	load.Threads.Clear()
	load.Burst.Clear()
	load.MaxInflight.Clear()
	load.SLO.Clear()
	if y.goal.isFailover() {
		load.Faults.Clear()
	}
	return load
}

// withTried returns the load with a candidate's values from TRY, which tunable.Parse has validated.
func withTried(load spec.Load, options []string) spec.Load {
	tried := option.Set{}.With(options...)
	setTried(&load.Burst, tried, option.BURST)
	setTried(&load.MaxInflight, tried, option.MAX_INFLIGHT)
	setTried(&load.Conns, tried, option.CONNS)
	return load
}

func setTried[T int | int64](v *spec.Value[T], tried option.Set, k option.NumberKey) {
	if tried.Has(k) {
		v.Set(T(tried.Int(k)))
	} else if tried.Given(k) {
		v.Clear()
	}
}

// check fails a run that cannot be ranked. Cold JVMs differ by how soon they compile, which says little
// about their speed when warm. A relapse after a full warm-up only makes a run INVALID. The verdict
// of a run with crashes does not say whether it began cold.
func (y *Strategy) check(run *record.Run) error {
	if j := run.JIT; j != nil && j.Cold != "" && !j.Relapsed {
		return errors.New("cold JVMs cannot be ranked: " + run.Cold())
	}
	return y.goal.checkCost(run)
}

// lightRate is lower for a product of which the usual rate would take over a tenth. Its window has
// enough requests for a median.
func (y *Strategy) lightRate() int64 {
	if y.trials[0].Throughput() < 10*lightRate {
		return lightRate / 4
	}
	return lightRate
}
