package commands

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/analysis/tuning"
	"raftrig/internal/option/spec"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/internal/system/exit"
	"raftrig/record"
	"raftrig/rig"
)

// In a closed loop, a fake's throughput is its LIMIT, and in an open loop its p99 is its P50.
const (
	tuneClosed = "tune slow QUICK=1 TRY=LIMIT=500,2000,4000 "
	tuneOpen   = "tune slow QUICK=1 TRY=P50=600,700,1000 "
	openLoad   = "MODE=open RATE=900 P50=900"
)

func has(job study.Job, option string) bool { return slices.Contains(job.Options(), option) }

func TestTuneReportsOnlyFreshRuns(t *testing.T) {
	l := newLab(t)
	l.edit = func(job study.Job, run *record.Run) { // the race's runs of the winner are lucky
		if has(job, "LIMIT=4000") && strings.HasPrefix(job.Kind, "race") {
			run.Measured.OK, run.Measured.Offered = 90000, 90000
		}
	}
	o := l.raftrig(tuneClosed+"MODE=closed SIZE=100").expect(0,
		`^slow: throughput \+300% with 1 change \(95% confidence interval \+300% to \+300%\)$`, `^throughput, req/s +1000 +4000 `,
		`^servers' CPU per request|^largest node's memory`, `^p50 at 50 req/s`, `^leader crash: safety check passed, recovery passed, unavailable for 1.0 s`,
		`does not know whether these settings weaken durability`, `^    raftrig slow client MODE=closed SIZE=100 LIMIT=4000$`)
	if lines := strings.Count(o.stdout, "\n"); lines > 24 {
		t.Errorf("the answer has %d lines", lines)
	}
	stored, _ := filepath.Glob(l.path("results/slow/*-tune-quick.tuning"))
	if len(stored) != 1 || l.exists("results/slow/tune-quick.journal") {
		t.Fatalf("results: %q", stored)
	}
	var printed tuning.Result
	kept, err := tuning.Read(stored[0])
	err = errors.Join(err, json.Unmarshal([]byte(l.raftrig(tuneClosed+"FORMAT=json MODE=closed").expect(0).stdout), &printed))
	if err != nil || *printed.Gain.Interval != *kept.Gain.Interval || printed.Pairs != 8 || len(printed.Race) != 4 || printed.Quick == nil {
		t.Errorf("%+v, %v", printed, err)
	}
}

func TestTuneDoesNotReportLuck(t *testing.T) {
	l := newLab(t)
	l.edit = func(job study.Job, run *record.Run) {
		if !strings.HasPrefix(job.Kind, "race") {
			run.Measured.OK, run.Measured.Offered = 10000, 10000
		}
	}
	l.raftrig(tuneClosed+"MODE=closed").expect(0, `^slow: no better setting was found \(minimum detectable effect: throughput \+\d`,
		`the race's best, LIMIT=4000, was not confirmed`, "!raftrig slow client")
	if l.count("confirm") >= 16 || l.count("light|crash") > 0 {
		t.Errorf("runs: %q", l.made)
	}
}

// The verdict's limits can be relaxed, so neither it nor the counters alone may decide.
func TestTuneGivesNoWinForShedding(t *testing.T) {
	for name, shed := range map[string]func(*record.Run){
		"rejected": func(run *record.Run) { run.Measured.OK, run.Measured.Failed = run.Measured.OK-45, 45 },
		"queued":   func(run *record.Run) { invalidate(run, "overload") },
	} {
		for _, phase := range []string{"", "confirm"} {
			l := newLab(t)
			l.edit = func(job study.Job, run *record.Run) {
				if has(job, "P50=600") && strings.HasPrefix(job.Kind, phase) {
					shed(run)
				}
			}
			want := map[string]string{"": `p99 -22% with 1 change(.*\n)*.* P50=700$`, "confirm": `no better setting was found$(.*\n)*.*did not serve the load in 3 of 3 pairs`}[phase]
			t.Log(name, phase)
			l.raftrig(tuneOpen+openLoad).expect(0, want)
		}
	}
	l := newLab(t)
	l.raftrig(tuneOpen+"MODE=open RATE=2000").expect(exit.Invalid, "no candidate reliably served the load: lower RATE", "!confirmation")
}

// A server that rejects the excess has a short queue, and so a good latency for the rest.
func TestTunePrefersServingToASheddingStart(t *testing.T) {
	l := newLab(t)
	l.edit = func(job study.Job, run *record.Run) {
		if job.Servers.Vars() == nil {
			run.Measured.OK, run.Measured.Failed = run.Measured.OK-45, 45
		}
	}
	l.raftrig(tuneOpen+"MODE=open RATE=900").expect(0, `^slow: no longer overloaded, and p99 \+20% with 1 change`, "starting point did not serve the load in 8 of 8")
}

func TestTuneGoesOnWithoutALeaderThatCrashesLater(t *testing.T) {
	l := newLab(t)
	l.edit = func(job study.Job, run *record.Run) {
		if has(job, "LIMIT=4000") && strings.HasPrefix(job.Kind, "confirm 3") {
			run.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "node", Text: "node 3 exited"}}}
		}
	}
	l.before = func(_ string, job study.Job) error {
		if strings.HasPrefix(job.Kind, "confirm 2") && job.Servers.Vars() != nil {
			l.before = nil
			return errors.New("connection reset")
		}
		return nil
	}
	l.raftrig(tuneClosed+"MODE=closed").expect(exit.Failure, "connection reset; the same command retries", "!no better setting")
	l.raftrig(tuneClosed+"MODE=closed").expect(0, `throughput \+100% .*\+100% to \+100%`, "^skipped LIMIT=4000: node 3 exited", "then 8 fresh pairs")
}

func TestTuneFollowsTheSLO(t *testing.T) {
	newLab(t).raftrig(tuneOpen+openLoad+" SLO=p50<5ms").expect(0, `^slow: p50 -33% with 1 change`)
}

func TestTuneSkipsWhatFails(t *testing.T) {
	l, attempts := newLab(t), 0
	l.before = func(_ string, job study.Job) error {
		if has(job, "LIMIT=4000") {
			attempts++
			return errors.New("node 2 exited: unknown flag")
		}
		if len(l.made) == 5 && l.interrupt != nil && attempts < 10 {
			attempts += 10
			l.interrupt()
			return engine.ErrInterrupted
		}
		return nil
	}
	l.edit = func(job study.Job, run *record.Run) {
		switch {
		case has(job, "LIMIT=5000"):
			run.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "node", Text: "node 3 exited"}}}
		case has(job, "LIMIT=6000"):
			run.Cluster.Durable = record.Written
		}
	}
	const line = "tune slow QUICK=1 TRY=LIMIT=2000,4000,5000,6000 MODE=closed"
	l.raftrig(line).expect(exit.Interrupted)
	l.raftrig(line).expect(0, `throughput \+100% with`, `^skipped LIMIT=4000: node 2 exited: unknown flag$`, `^skipped LIMIT=5000: node 3 exited$`, `^skipped LIMIT=6000: it changes the durability`)
	if attempts != 11 {
		t.Errorf("the failure was not logged: %d", attempts)
	}
}

// When the host fails, every candidate does. None of them is at fault.
func TestTuneRetriesAfterAFailureOfTheHost(t *testing.T) {
	l := newLab(t)
	l.before = func(string, study.Job) error {
		if len(l.made) > 0 {
			return errors.New("no space left on device")
		}
		return nil
	}
	l.raftrig(tuneClosed+"MODE=closed").expect(exit.Failure, "no space left on device; the same command retries", "!no better setting")
	l.before = nil
	l.raftrig(tuneClosed+"MODE=closed").expect(0, `throughput \+300%`, "!skipped")
}

func TestTuneRecommendsNoWinnerThatFailsTheCrash(t *testing.T) {
	for want, spoil := range map[string]func(*record.Run){
		"safety violation(.*\n)*.*these settings: LIMIT=4000": violate,
		"recovery failed.*did not serve again":                func(run *record.Run) { run.Faults[0].OutageOpen = true },
		"recovery failed.*node 1":                             func(run *record.Run) { run.Faults[0].Unrecovered = []record.NodeFailure{{Node: 1}} },
	} {
		l := newLab(t)
		l.edit = func(job study.Job, run *record.Run) {
			if job.Script != nil && has(job, "LIMIT=4000") {
				spoil(run)
			}
		}
		l.raftrig(tuneClosed+"MODE=closed").expect(exit.Failure, want, "!raftrig slow client", "!with 1 change")
	}
	l := newLab(t)
	l.edit = func(_ study.Job, run *record.Run) { run.Proof = record.Proof{} }
	l.raftrig(tuneClosed+"MODE=closed").expect(exit.Invalid, "^slow: not proven: throughput .*, but the winner's leader crash is not checked$", "safety check not checked, recovery passed")
	l.edit = func(_ study.Job, run *record.Run) { run.Faults = nil }
	l.raftrig(tuneClosed+"MODE=closed").expect(exit.Invalid, "recovery not checked: no leader was killed", "leader crash is not checked")
}

// Here a run's time is its JIT warm-up, which the record states.
func TestTuneKeepsItsTimeLimit(t *testing.T) {
	const line = "tune slow FORMAT=json TRY=LIMIT=2000,4000,4001,4002 "
	var unlimited, limited tuning.Result
	for flags, r := range map[string]*tuning.Result{"": &unlimited, "TIME_LIMIT=11m ": &limited} {
		l := newLab(t)
		l.edit = func(_ study.Job, run *record.Run) { run.JIT = &record.JIT{WarmupS: 20} }
		if err := json.Unmarshal([]byte(l.raftrig(line+flags+"MODE=closed MEASURE=2s").expect(0).stdout), r); err != nil {
			t.Fatal(err)
		}
	}
	if limit := 11 * time.Minute.Seconds(); unlimited.TookS <= limit || limited.TookS > limit || limited.Outcome != tuning.Better {
		t.Errorf("%v s without the limit; with it %+v", unlimited.TookS, limited)
	}
	newLab(t).raftrig(line+"TIME_LIMIT=1m MODE=closed").expect(exit.Usage, "takes about .*: raise it, or add QUICK=1")
}

func TestQuickTuneRanksOnlyWarmCompilers(t *testing.T) {
	l := newLab(t)
	l.cold = 6 * time.Second
	l.edit = func(job study.Job, _ *record.Run) {
		if job.Load.WarmJIT != spec.Is(true) {
			t.Errorf("%s: %q", job.Kind, job.Load)
		}
	}
	l.raftrig(tuneClosed+"MODE=closed").expect(0, "!JIT warm-ups")

	l = newLab(t)
	l.edit = func(_ study.Job, run *record.Run) {
		run.JIT = &record.JIT{Cold: "the warm-up was too short"}
		run.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "cold"}}}
	}
	l.raftrig(tuneClosed+"MODE=closed WARMUP=1s").expect(exit.Failure, "cold JVMs cannot be ranked: the warm-up was too short")
}

func TestTuneRefusesBeforeAnyRun(t *testing.T) {
	l := newLab(t)
	for line, want := range map[string]string{
		"MODE=closed":                           "slow declares no settings",
		"TRY=BURST=1,10 MODE=closed":            "BURST applies only to an open loop",
		"TRY=A1=1,2,3 RUNS=4 MODE=closed":       "trying each value once takes 5 runs",
		"TRY=A1=1 PAIRS=6 MODE=closed":          "use 7 to 100",
		"TRY=A1=1 MODE=open RATE=1k..5k":        "one steady rate",
		"TRY=A1=1 MODE=open RATE=50 MEASURE=2s": "too few requests for p99",
	} {
		l.raftrig("tune slow "+line).expect(exit.Usage, want)
	}
	if l.starts > 0 {
		t.Errorf("%d starts", l.starts)
	}
}

func TestTuneWithoutCandidatesComparesNothing(t *testing.T) {
	l, failure := newLab(t), errors.New("node 1 was stopped")
	l.before = func(_ string, job study.Job) error {
		if job.Servers.Vars() != nil {
			return failure
		}
		return nil
	}
	l.raftrig(tuneClosed+"MODE=closed").expect(exit.Invalid, "^slow: nothing was compared", "every candidate was skipped", "!no better setting")
	l.raftrig("tune slow QUICK=1 TRY=LIMIT=1000 MODE=closed LIMIT=1000").expect(exit.Invalid, "^slow: nothing was compared", "starting point's own")
	failure = rig.RunningError{Product: "slow", Node: 1} // another command's cluster is no fault of the candidate
	l.raftrig(tuneClosed+"MODE=closed").expect(exit.Failure, "the same command retries", "!skipped")
}

func TestTuneOmitsInvalidLightRuns(t *testing.T) {
	for disturbed, want := range map[string]string{"light 2": `^p50 at 50 req/s, ms +0.50\d* +0.50\d* `, "light": "!^p50 at"} {
		l := newLab(t)
		l.edit = func(job study.Job, run *record.Run) {
			if strings.HasPrefix(job.Kind, disturbed) && job.Servers.Vars() == nil {
				run.Latency = fakeRun(knobsOf([]string{"MODE=open", "RATE=50", "LIMIT=1000", "P50=900000"})).Latency
				invalidate(run, "backlog")
			}
		}
		l.raftrig(tuneClosed+"MODE=closed").expect(0, want, "of 4 runs at the light load are INVALID")
	}
}
