package sweepcmd

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/record"
)

// A quick plan between the halves of a full one neither uses nor disturbs its runs.
func TestQuickPlansAreApart(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		t.Parallel()
		alone, e := fresh(), fresh()
		if e.Verb == "inject" { // its own tests cover it
			return
		}
		line := " -name x " + strings.Replace(examples[e.Comparison.Name], "-turns 8", "", 1)
		document := alone.sweep(e.Verb + " -quick -format json" + line).expect(0).stdout
		if strings.HasPrefix(document, "{") {
			document = "[" + document + "]"
		}
		var results []struct{ Quick quick.Note }
		if err := json.Unmarshal([]byte(document), &results); err != nil || len(results) == 0 {
			t.Fatalf("%v: %s", err, document)
		}
		for _, r := range results {
			if len(r.Quick.LeftOut) == 0 || r.Quick.Uncertainty == "" {
				t.Errorf("the note is %+v", r.Quick)
			}
		}
		interrupted := func(flags string, done int) {
			e.edit = func(study.Job, *record.Run) { e.interrupt() }
			e.sweep(e.Verb+flags+line).expect(exitInterrupted, fmt.Sprintf(`runs done: %d\)`, done))
			e.edit = nil
		}
		interrupted("", 1)
		interrupted(" -quick", 1)
		t.Log(e.sweep(e.Verb+" -quick"+line).expect(0, "quick: left out: ", "quick: uncertainty: ").stdout)
		if len(e.made) != 1+len(alone.made) {
			t.Errorf("runs %q, and alone %q", e.made, alone.made)
		}
		interrupted("", 2)
	})
}

func TestQuickYieldsToOptions(t *testing.T) {
	l := newLab(t)
	l.sweep("ab -product slow -quick -format text -b P50=600 -- MODE=closed").expect(4, "^of 12 pairs", "left out: 4 of 16 pairs; 26s of each run's 30s")
	l.sweep("ab -product slow -pairs 7 -quick -format text -b P50=500 -- MODE=closed MEASURE=30s").expect(0, "^of 7 pairs", "left out: 9 of 16 pairs$")
	l.sweep("operations -products slow -quick -figures ROOT/figures").expect(2, "omit QUICK")
}

func TestQuickKeepsTheWarmupOfAJVM(t *testing.T) {
	l := newLab(t)
	l.running, l.cold = true, 20*time.Second
	l.edit = func(job study.Job, run *record.Run) {
		if !slices.Contains(job.Load, "WARM_JIT=1") || run.Knobs.MeasureS != 5 {
			t.Errorf("load %q for %v s", job.Load, run.Knobs.MeasureS)
		}
	}
	l.sweep("run -product slow -quick -rates 200").expect(0)
}

func TestQuickConfirmsInFull(t *testing.T) {
	l := newLab(t)
	l.sweep("choose -products slow,fast -quick -slo p99<5ms").expect(0, "^fast sustains .* 3 of 3 runs of 30 s", "crashes: 1$", "!^fast  .* slow ")
	if l.starts != 4 {
		t.Errorf("%d clusters, want one for each product's rate and one for its crash", l.starts)
	}
	l.sweep("choose -products slow -quick -slo p99<5ms -limit 1s").expect(0, "left out: .*3 of 3 leader crashes")
	l.sweep("choose -products slow -quick -slo p99<5ms -limit 1s -only crashes").expect(0, "crashes: 3$")

	l.running = true
	l.sweep("edge -product slow -quick").expect(0, ", confirmed: .* of 30 s")
	l.edit = func(job study.Job, run *record.Run) {
		if job.Kind == "confirm" {
			invalidate(run, "others")
		}
	}
	l.sweep("edge -product slow -quick").expect(0, "not confirmed: no rate held within 6 runs")
}

func TestChooseUsesFaultsRate(t *testing.T) {
	l := newLab(t)
	l.faultsRate = 100
	l.sweep("choose -products slow -slo p99<5ms -only crashes").expect(0, "^slow crash: 100 req/s")
}

func TestQuickMissesOnlyARefutedFloor(t *testing.T) {
	l := newLab(t)
	const choose, edge = "choose -products slow -quick -slo p99<5ms,", "edge -product slow -quick -start 300 -- SLO=p99<5ms,"
	for _, line := range []string{choose, edge} {
		l.running = line == edge
		l.sweep(line+"rate>999").expect(exitInvalid, "rate>999: not decided")
		l.sweep(line+"rate>5k").expect(exitNo, "rate>5000: missed")
	}
}

func TestQuickMarksItsRecords(t *testing.T) {
	for _, quick := range []bool{false, true} {
		l := newLab(t)
		l.sweep(fmt.Sprint("choose -products slow -slo p99<5ms -only crashes -quick=", quick)).expect(0)
		if run, err := record.Read(l.records[0]); err != nil || run.Quick != quick {
			t.Errorf("-quick=%t: the mark differs (%v)", quick, err)
		}
	}
}

// Older releases stored a quick plan as one with these turns.
func TestQuickResumesOnlyTheSameOlderPlan(t *testing.T) {
	for _, turns := range []string{"8", "12"} {
		l, line := newLab(t), "choose -slo p99<5ms -turns "+turns+" -products "
		l.edit = func(study.Job, *record.Run) { l.interrupt() }
		l.sweep(line + "slow").expect(exitInterrupted)
		l.edit = nil
		l.sweep(line+"fast -quick").expect(0, "quick: left out", "!note: resuming")
		l.sweep(line+"slow -quick -- SIZE=64").expect(0, "quick: left out", "!note: resuming")
		l.sweep(line+"slow -quick").expect(0, "!quick: left out", "note: resuming", "runs done: 1;")
	}
}

func TestQuickSearchHasANote(t *testing.T) {
	l := newLab(t)
	l.sweep("inject -product slow -quick -- FAULTS=random").expect(exitInvalid, "^quick: left out: 8 of 10 minutes.*; reducing")
	l.sweep("inject -product slow -quick -format json -- FAULTS=random").expect(exitInvalid, `"left_out"`, `"outcome"`)
	l.sweep("inject -product slow -format json -- FAULTS=random").expect(exitInvalid, `!"quick"`)
}
