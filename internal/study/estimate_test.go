package study

import (
	"context"
	"io"
	"math"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftrig/internal/catalog"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/study/engine"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

func near(estimate, actual time.Duration) bool {
	return math.Abs(float64(estimate-actual)) <= 0.25*float64(actual)
}

func TestEstimateOfPublishedFaultRuns(t *testing.T) {
	files, _ := filepath.Glob("../../figures/*/faults-1.json*")
	if files == nil {
		t.Fatal("no published fault runs")
	}
	for _, file := range files {
		run, err := record.Read(file)
		if err != nil {
			t.Fatal(err)
		}
		steps, _ := fault.Parse(run.Script, fault.AnyNode)
		actual := time.Duration(run.MeasuredS * 1e9)
		estimate := ScriptTime(steps, catalog.Find(run.Product).JITWarmup)
		if !near(estimate, actual) {
			t.Errorf("%s: estimated %v for %v", file, estimate, actual)
		} else {
			t.Logf("%s: estimated %v for %v", file, estimate, actual)
		}
	}
}

// sleeper is a product whose steps only take time.
type sleeper struct {
	Executor
	options                    []string
	cold, start, run, firstJIT time.Duration
	lock                       time.Duration // of its first run
	used                       bool
}

func (x *sleeper) Options() option.Set {
	return option.Set{}.Add(option.EnvFile, option.ParseVars(x.Settings(true))...)
}
func (x *sleeper) Settings(bool) []string                      { return x.options }
func (x *sleeper) Cold(context.Context) (time.Duration, error) { return x.cold, nil }
func (x *sleeper) Free(context.Context) error                  { return nil }
func (x *sleeper) Build(context.Context) error                 { return nil }

func (x *sleeper) Fresh(_ context.Context, _ spec.Servers, use func() error) error {
	time.Sleep(x.start)
	x.used = false
	return use()
}

func (x *sleeper) Measure(context.Context, Job, func([]engine.Node) error) (r Result, _ error) {
	jit := x.firstJIT
	if x.used {
		jit = min(jit, 20*time.Second)
	}
	r.Run, r.Waited = &record.Run{JIT: &record.JIT{WarmupS: jit.Seconds()}}, jit+x.lock
	x.used, x.lock = true, 0
	time.Sleep(r.Waited + x.run)
	return r, nil
}

// fourRuns notes the end that is estimated before each run.
type fourRuns struct {
	Strategy
	plan     *Plan
	at, ends []time.Time
}

func (f *fourRuns) Next(s *Subject) (Job, bool) { return Job{}, len(s.Results) < 4 }
func (f *fourRuns) Ahead(s *Subject) []Work     { return []Work{{Runs: 4 - len(s.Results)}} }
func (f *fourRuns) Add(Result) bool             { return true }

func (f *fourRuns) Progress(*Result) string {
	f.at, f.ends = append(f.at, time.Now()), append(f.ends, time.Now().Add(f.plan.Subjects[0].TimeLeft()))
	return ""
}

func TestEstimateCoversTheWholePlan(t *testing.T) {
	const s = time.Second
	plain, jvm := sleeper{start: 3 * s, run: 41 * s}, sleeper{cold: 6 * s, start: 10 * s, run: 41 * s, firstJIT: 145 * s}
	for name, c := range map[string]struct {
		cluster  Cluster
		products []sleeper
		// learns is the number of runs after which the estimate holds.
		learns int
	}{
		"a JVM for each run":    {PerRun, []sleeper{plain, jvm}, 0},
		"one JVM":               {Shared, []sleeper{jvm, plain}, 0},
		"a JVM with WARMUP":     {PerRun, []sleeper{{cold: 6 * s, run: 35 * s, options: []string{"WARMUP=1s"}}}, 0},
		"a JVM with WARM_JIT=0": {PerRun, []sleeper{{cold: 6 * s, run: 44 * s, options: []string{"WARM_JIT=0"}}}, 0},
		"the user's script":     {Running, []sleeper{{run: 320 * s, options: []string{"FAULTS=calm kill leader for 5m"}}}, 0},
		"COLD without a JVM":    {Shared, []sleeper{{cold: 6 * s, run: 41 * s}}, 1},
		"slow starts":           {PerRun, []sleeper{{start: 90 * s, run: 41 * s}}, 1},
		"one slow start":        {Shared, []sleeper{{start: 90 * s, run: 41 * s}}, 1},
		"a slow compiler":       {PerRun, []sleeper{{cold: 6 * s, run: 41 * s, firstJIT: 600 * s}}, 1},
		"a wait for the lock":   {Running, []sleeper{{run: 41 * s, lock: time.Hour}}, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := new(fourRuns)
			f.plan = &Plan{Strategy: f, Cluster: c.cluster, Progress: io.Discard}
			for _, x := range c.products {
				f.plan.Subjects = append(f.plan.Subjects, &Subject{Executor: &x})
			}
			if err := f.plan.Run(t.Context()); err != nil || len(f.at) != 1+4*len(c.products) {
				t.Fatalf("%s: %d estimates, %v", name, len(f.at), err)
			}
			for i := c.learns; i < len(f.at); i++ {
				if estimate, actual := f.ends[i].Sub(f.at[i]), time.Since(f.at[i]); !near(estimate, actual) {
					t.Errorf("%s: after %d runs, estimated %v for %v", name, i, estimate, actual)
				}
			}
		})
	}
}

func TestSoFarHasOnlyFiguresAndWarnings(t *testing.T) {
	run := func(achieved float64, reasons ...record.Reason) (r Result) {
		r.Row = ladder.FromRun(&record.Run{Knobs: record.Knobs{Mode: "open", Rate: 500}, Verdict: record.Verdict{Valid: reasons == nil, Reasons: reasons}})
		r.Row.Achieved, r.Row.P50US, r.Row.SLO = achieved, 70, "met"
		return r
	}
	p := &Plan{Subjects: []*Subject{
		{Name: "A", Results: []Result{run(100), run(400, record.Reason{Code: "others"}), run(500)}},
		{Name: "B", Results: []Result{run(500, record.Reason{Code: record.Violated})}},
	}}
	text := strings.Join(p.soFar().Lines, "\n")
	if !regexp.MustCompile(`\A.*preliminary.*\n.*\nA +500 +3 +400 +70.0 us +- +1 INVALID.*\nB .* VIOLATED\z`).MatchString(text) || strings.Contains(text, " met") {
		t.Error(text)
	}
}

func TestEstimateOfAnotherCluster(t *testing.T) {
	timing := Timing{Cluster: Shared, Cold: 6 * time.Second}
	if one, both := timing.Of(Work{Runs: 1}), timing.Of(Work{Runs: 1}, Work{Runs: 1, Fresh: true}); both != 2*one {
		t.Errorf("%v for one cold JVM, and %v for two", one, both)
	}
}

func TestEstimateOfRepeatsOnAJVM(t *testing.T) {
	timing := Timing{Cluster: Shared, Cold: 6 * time.Second, JIT: 70 * time.Second}
	work := Work{Runs: 3, Warmup: time.Second, Length: 5 * time.Second}
	waiting := timing.Of(work)
	work.Repeats = 2
	if got := timing.Of(work); waiting-got != 2*usualLaterJIT || got < timing.JIT || got > usualJIT {
		t.Errorf("%v with repeats, and %v without", got, waiting)
	}
}
