package commands

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/option"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// examples has a command line for each comparison. Options of the runs may be appended.
var examples = map[string]string{
	"sweep":      "slow RATES=200,400,2k REPEATS=2 SEED=7",
	"edge":       "slow WINDOW=30s",
	"ab":         "slow B=-P50=550 A=-P50=600 PAIRS=13 MODE=closed",
	"tune":       "slow TRY=LIMIT=500,2000 PAIRS=7 MODE=closed",
	"faults":     "slow REPEATS=3 SEED=7",
	"compare":    "PRODUCTS=slow,fast RATE=500",
	"choose":     "PRODUCTS=slow,fast SLO=p99<5ms TURNS=8",
	"operations": "PRODUCTS=slow,fast ONLY=replace-follower,replace-leader",
	"reproduce":  "PRODUCTS=slow,fast SCALE=0.002 POINTS=2 ONLY=closed,agree,sweep",
}

// example is a registered comparison in a lab of its own.
type example struct {
	*lab
	*option.Comparison
}

func forEachComparison(t *testing.T, test func(t *testing.T, fresh func() example)) {
	for _, c := range append(slices.Clone(option.Comparisons), &option.Comparison{Name: "faults", Scope: option.FreshClusters}) {
		t.Run(c.Name, func(t *testing.T) {
			if examples[c.Name] == "" {
				t.Fatal("add a command line to examples")
			}
			test(t, func() example {
				l := newLab(t)
				l.running = c.Scope == option.RunningCluster
				return example{l, c}
			})
		})
	}
}

func (e example) run(knobs ...string) outcome { return e.named("x", knobs...) }

func (e example) named(name string, knobs ...string) outcome {
	return e.raftrig(fmt.Sprint(e.Comparison.Name, " NAME=", name, " ", examples[e.Comparison.Name], " ", strings.Join(slices.Concat(e.given, knobs), " ")))
}

// stopAfter runs the command, and interrupts it during the run that follows n further ones.
func (e example) stopAfter(n int, knobs ...string) outcome {
	limit := len(e.made) + n
	e.before = func(string, study.Job) error {
		if len(e.made) < limit {
			return nil
		}
		e.interrupt()
		return engine.ErrInterrupted
	}
	defer func() { e.before = nil }()
	return e.run(knobs...)
}

// progressRE matches the lines that describe one command's share of the runs, or chance.
var progressRE = regexp.MustCompile(`(?m)^(\d+ done|.* done, seed |order: |timelines:|  ROOT.*svg|one side ran first|\d+ runs of \d+ candidates).*\n`)

// result is what the comparison has printed and written, without what depends on the time.
func (e example) result(o outcome) string {
	text := progressRE.ReplaceAllString(o.stdout, "")
	files, _ := filepath.Glob(e.path("results/*/*.csv"))
	for _, file := range files {
		data, _ := os.ReadFile(file)
		text += string(data)
	}
	return text
}

// Interrupted after every run, a comparison makes the same runs and has the same result.
func TestResumeAfterEveryRun(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		t.Parallel()
		whole := fresh()
		want := whole.result(whole.run().expect(0))
		if len(whole.made) < 3 || want == "" {
			t.Fatalf("runs %q, result %q", whole.made, want)
		}
		for _, between := range []bool{false, true} {
			e, o := fresh(), outcome{status: exit.Interrupted}
			if between {
				e.edit = func(study.Job, *record.Run) { e.interrupt() }
			}
			for n := 1; o.status == exit.Interrupted; n++ {
				if o = e.stopAfter(1); len(e.made) != n {
					t.Fatalf("%d runs after %d commands:\n%s", len(e.made), n, o.stderr)
				} else if n < len(whole.made) {
					o.expect(exit.Interrupted, fmt.Sprintf(`interrupted: run the same command to resume \(runs done: %d\)$`, n))
				}
			}
			if got := e.result(o.expect(0)); got != want || !slices.Equal(e.made, whole.made) {
				t.Errorf("resumed: %q\n%s\nuninterrupted: %q\n%s", e.made, got, whole.made, want)
			}
		}
	})
}

func TestNoValidRunIsNoSuccess(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		e := fresh()
		e.edit = func(_ study.Job, run *record.Run) { invalidate(run, "others") }
		if e.Comparison.Name == "ab" { // its random order makes INVALID runs count
			e.run().expect(0, "26 of 26 runs are INVALID", "!no run is VALID")
			return
		}
		e.run().expect(exit.Invalid, "no run is VALID$")
		if !e.Several() {
			return
		}
		// Neither another product's runs nor those that only set a rate make up for that.
		e.edit = func(job study.Job, run *record.Run) {
			if run.Product == "fast" && !slices.Contains([]string{"closed", "closed100", "throughput"}, job.Kind) {
				invalidate(run, "others")
			}
		}
		e.run().expect(exit.Invalid, ": fast: no run is VALID$")
	})
}

func TestUnmadeStepsAreNoSuccess(t *testing.T) {
	for _, line := range []string{"faults " + examples["faults"], "operations " + examples["operations"], "choose " + examples["choose"]} {
		l, spoiled := newLab(t), false
		l.edit = func(_ study.Job, run *record.Run) {
			if len(run.Faults) > 0 && !spoiled {
				spoiled = true
				invalidate(run, "unmade")
			}
		}
		l.raftrig(line).expect(exit.Invalid, `: slow: steps were not made \(ROOT/.*json\)$`)
	}
}

// A violation ends its product, also after an interruption, and deleting the record does not hide it.
func TestViolationEndsTheProduct(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		e := fresh()
		e.edit = func(_ study.Job, run *record.Run) {
			if run.Product == "slow" && e.count("^slow") == 1 {
				violate(run)
				e.interrupt()
			}
		}
		o := e.run()
		if strings.Contains(o.stderr, "interrupted") { // another product has runs left
			o.expect(exit.Failure, "safety violation")
			violating := e.records[len(e.records)-1]
			if err := os.Rename(violating, violating+".moved"); err != nil {
				t.Fatal(err)
			}
			e.run().expect(exit.Usage, "lists a safety violation of slow")
			if err := os.Rename(violating+".moved", violating); err != nil {
				t.Fatal(err)
			}
			o = e.run()
		}
		if o.expect(exit.Failure, `: safety violation: node 2 lost a write \(ROOT/.*json\)`, "!slow sustains", "!^edge: "); e.count("^slow") != 2 || e.Several() && e.count("^fast") < 3 {
			t.Errorf("runs: %q", e.made)
		}
		if e.exists("results/slow/x.csv") { // the violation was its result, so a repaired build is measured
			e.program = "b"
			e.run().expect(0, "earlier results are now in ROOT/results/slow/x.1.csv")
		}
	})
}

// A run whose result is gone is made again. For a sweep, the row is the result.
func TestDeletedRecordIsMadeAgain(t *testing.T) {
	timeless := regexp.MustCompile(`\d{8}T\d{6}|\d{4}-\d\d-\d\dT[\d:.]+Z`)
	lines := func(text string) []string {
		return slices.Sorted(strings.Lines(timeless.ReplaceAllString(text, "")))
	}
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		t.Parallel()
		whole := fresh()
		want := lines(whole.result(whole.run()))
		for _, deleted := range []int{0, 1} {
			e := fresh()
			e.stopAfter(min(5, len(whole.made)-1))
			if err := os.Remove(e.records[deleted]); err != nil {
				t.Fatal(err)
			}
			// A partial report is named after its first run, so the final one may not replace it.
			partial, _ := filepath.Glob(e.path("results/reproduce/*.csv"))
			for _, file := range partial {
				_ = os.Remove(file)
			}
			o := e.run().expect(0)
			if repeated := len(e.made) > len(whole.made); repeated == (e.Comparison.Name == "sweep") || repeated != strings.Contains(o.stderr, "that run does not count") {
				t.Errorf("runs: %q\n%s", e.made, o.stderr)
			}
			if got := lines(e.result(o)); !slices.Equal(got, want) {
				t.Errorf("without run %d:\n%s\nwant:\n%s", deleted, got, want)
			}
		}
	})
}

// The refusal names the change, and its remedy works.
func TestChangedBuildIsRefused(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		e := fresh()
		e.stopAfter(1) // another subject may have no run yet, and so nothing to differ from
		e.program = "b"
		e.run().expect(exit.Usage, `changed between runs \(program is b, not a\): to resume ROOT/\S+, restore that build, .*choose another name \(NAME=...\)$`,
			"!^chart: ", "!slow sustains", "!^edge: ")
		if len(e.made) != 1 {
			t.Errorf("runs: %q", e.made)
		}
		e.named("y").expect(0)
	})
}

func TestOtherSettingsAreRefused(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		e := fresh()
		refused := func(o outcome, difference string) {
			t.Helper()
			o.expect(exit.Usage, regexp.QuoteMeta("holds another plan ("+difference+"): choose another name (NAME=...)")+"$")
		}
		given := func(options ...string) { e.given = options }
		const fleet = "TOPOLOGY=netns\nRTT=1ms\n"
		e.write(".env", fleet)
		given("ENDPOINTS=a:1")
		e.stopAfter(2)
		refused(e.run("READS=0.5"), "READS is 0.5, not unset")
		given("ENDPOINTS=b:1")
		refused(e.run(), "ENDPOINTS is b:1, not a:1")
		given("ENDPOINTS=a:1", "NODE2=10.0.0.2")
		refused(e.run(), "NODE2 is 10.0.0.2, not unset")
		given("ENDPOINTS=a:1")
		for _, file := range []string{".env", "run/.env"} {
			e.write(file, "TOPOLOGY=netns\nRTT=50ms\n")
			refused(e.run(), "RTT is 50ms, not 1ms")
			e.write(file, fleet)
		}
		if !e.running { // a running cluster is asked for its settings
			e.write(".env", fleet+"SERVER_FLAGS=-x\n")
			refused(e.run(), "SERVER_FLAGS is -x, not unset")
			e.write(".env", fleet)
			t.Setenv("ELECTION_TIMEOUT", "5s")
			refused(e.run(), "ELECTION_TIMEOUT is 5s, not unset")
			t.Setenv("ELECTION_TIMEOUT", "")
		}
		// What cannot affect a result does not matter.
		e.write(".env", "# a comment\nSSH_KEY=other\nTOKEN=secret\n"+fleet)
		if e.stopAfter(1); len(e.made) != 3 {
			t.Errorf("runs: %q", e.made)
		}
	})
}

func TestPlanWithoutRunsBlocksNoOther(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		e := fresh()
		e.stopAfter(0, "READS=0.5").expect(exit.Interrupted)
		e.stopAfter(1).expect(exit.Interrupted, "runs done: 1")
		e.run("READS=0.5").expect(exit.Usage, "holds another plan")
	})
}

// A record is recovered by its seed, but not from another plan that was given the same one.
func TestPlansWithOneSeedStayApart(t *testing.T) {
	e := example{newLab(t), option.ComparisonNamed("sweep")}
	e.running = true
	e.stopAfter(1)
	e.write(".env", "TOPOLOGY=netns\nRTT=50ms\n")
	e.named("y").expect(0, "6 runs, 0 done, seed 7")
	e.write(".env", "")
	e.run().expect(0, "6 runs, 1 done, seed 7")
}

func TestNameStaysInResults(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		e := fresh()
		for _, name := range []string{"../../x", "ROOT/x", "..", "a/b", "a\x1bb"} {
			e.named(name).expect(exit.Usage, "expected a file name")
		}
		if files, _ := os.ReadDir(e.root); len(files) != 4 || e.made != nil {
			t.Errorf("files %v, runs %q", files, e.made)
		}
	})
}

// Every comparison has a function and a target of make.
func TestRegistrationsAreComplete(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		e := fresh()
		if all[e.Comparison.Name] == nil {
			t.Error("add its function to all")
		}
		makefile, list := "../../../common.mk", "STEPS"
		if e.Several() {
			makefile, list = "../../../Makefile", "COMMANDS"
		}
		text, _ := os.ReadFile(makefile)
		if !regexp.MustCompile(`(?m)^` + list + ` :=(.*\\\n)*.*\b` + e.Comparison.Name + `\b`).Match(text) {
			t.Errorf("add %s to %s in %s", e.Comparison.Name, list, filepath.Base(makefile))
		}
	})
}

func TestABReportsFailedRequests(t *testing.T) {
	l := newLab(t)
	l.edit = func(_ study.Job, run *record.Run) {
		if run.Knobs.Idle == "broken" {
			run.Knobs.Idle, run.Measured.Failed, run.Measured.OK, run.Latency = "kernel", run.Measured.OK, 0, record.Distribution{}
			invalidate(run, "errors")
		}
	}
	const line = "ab slow PAIRS=7 "
	l.raftrig(line+"B=-IDLE=broken MODE=closed").expect(exit.Missed,
		`^\| achieved /s \| 1000 \| 0 \| -100.0 % \| -100.0..-100.0 \| worse \|$`, `^p50 was not tested`,
		`^B's requests failed: 0 of 70000 were acknowledged.$`, "side B is slower$", `!\+0.0 %`)
	l.raftrig(line+"B=-IDLE=broken FORMAT=json MODE=closed").expect(exit.Missed, `"percent": -100,`, `"slower": true,`, `"B's requests failed`)
	l.raftrig(line+"A=-IDLE=broken MODE=closed").expect(exit.Invalid, `^\| achieved /s \| 0 \| 1000 \| \+Inf % `, `^A's requests failed`, ": the comparison is undecided, because too few runs acknowledged")
	l.raftrig(line+"A=-IDLE=broken FORMAT=json MODE=closed").expect(exit.Invalid, `"slower": false,`)
	l.raftrig(line+"NAME=both MODE=closed IDLE=broken").expect(exit.Invalid, `^achieved /s was not tested`, `!not significant`)
	l.raftrig(line+"B=-P50=1000 FORMAT=json MODE=closed").expect(exit.Missed, `"slower": true,`, "!failures")
}

func TestRepeatStopsAtAViolation(t *testing.T) {
	l := newLab(t)
	l.running = true
	l.edit = func(_ study.Job, run *record.Run) {
		if len(l.made) == 1 {
			violate(run)
		}
	}
	l.raftrig("client slow REPEATS=5 MODE=closed").expect(exit.Failure, "^1 VALID runs of 2 ", "safety violation: node 2 lost a write")
}
