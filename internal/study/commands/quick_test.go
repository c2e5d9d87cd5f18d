package commands

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"raftrig/internal/option/spec"
	"raftrig/internal/results/quick"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// A quick plan between the halves of a full one neither uses nor disturbs its runs.
func TestQuickPlansAreApart(t *testing.T) {
	forEachComparison(t, func(t *testing.T, fresh func() example) {
		t.Parallel()
		alone, e := fresh(), fresh()
		if e.Comparison.Name == "faults" { // its own tests cover it
			return
		}
		line := " NAME=x " + strings.Replace(examples[e.Comparison.Name], "TURNS=8", "", 1)
		document := alone.raftrig(e.Comparison.Name + " QUICK=1 FORMAT=json" + line).expect(0).stdout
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
			e.raftrig(e.Comparison.Name+flags+line).expect(exit.Interrupted, fmt.Sprintf(`runs done: %d\)`, done))
			e.edit = nil
		}
		interrupted("", 1)
		interrupted(" QUICK=1", 1)
		t.Log(e.raftrig(e.Comparison.Name+" QUICK=1"+line).expect(0, "quick: left out: ", "quick: uncertainty: ").stdout)
		if len(e.made) != 1+len(alone.made) {
			t.Errorf("runs %q, and alone %q", e.made, alone.made)
		}
		interrupted("", 2)
	})
}

func TestQuickYieldsToOptions(t *testing.T) {
	l := newLab(t)
	l.raftrig("ab slow QUICK=1 FORMAT=text B=-P50=600 MODE=closed").expect(4, "^12 pairs", "left out: 4 of 16 pairs; 26s of each run's 30s")
	l.raftrig("ab slow PAIRS=7 QUICK=1 FORMAT=text B=-P50=500 MODE=closed MEASURE=30s").expect(0, "^7 pairs", "left out: 9 of 16 pairs$")
	l.raftrig("operations PRODUCTS=slow QUICK=1 FIGURES=ROOT/figures").expect(2, "omit QUICK")
}

func TestQuickKeepsTheWarmupOfAJVM(t *testing.T) {
	l := newLab(t)
	l.running, l.cold = true, 20*time.Second
	l.edit = func(job study.Job, run *record.Run) {
		if job.Load.WarmJIT != spec.Is(true) || run.Knobs.MeasureS != 5 {
			t.Errorf("load %q for %v s", job.Load, run.Knobs.MeasureS)
		}
	}
	l.raftrig("sweep slow QUICK=1 RATES=200").expect(0)
}

func TestQuickConfirmsInFull(t *testing.T) {
	l := newLab(t)
	l.raftrig("choose PRODUCTS=slow,fast QUICK=1 SLO=p99<5ms").expect(0, "^fast sustains .* 3 of 3 runs of 30 s", "crashes: 1$", "!^fast  .* slow ")
	if l.starts != 4 {
		t.Errorf("%d clusters, want one for each product's rate and one for its crash", l.starts)
	}
	l.raftrig("choose PRODUCTS=slow QUICK=1 SLO=p99<5ms TIME_LIMIT=1s").expect(0, "left out: .*3 of 3 leader crashes")
	l.raftrig("choose PRODUCTS=slow QUICK=1 SLO=p99<5ms TIME_LIMIT=1s ONLY=crashes").expect(0, "crashes: 3$")

	l.running = true
	l.raftrig("edge slow QUICK=1").expect(0, ", confirmed: .* of 30 s")
	l.edit = func(job study.Job, run *record.Run) {
		if job.Kind == "confirm" {
			invalidate(run, "others")
		}
	}
	l.raftrig("edge slow QUICK=1").expect(0, "not confirmed: no rate held within 6 runs")
}

func TestChooseUsesFaultsRate(t *testing.T) {
	l := newLab(t)
	l.faultsRate = 100
	l.edit = func(_ study.Job, run *record.Run) {
		if run.Knobs.Rate != l.faultsRate {
			t.Errorf("a crash run has the rate %d", run.Knobs.Rate)
		}
	}
	l.raftrig("choose PRODUCTS=slow SLO=p99<5ms ONLY=crashes").expect(0, "^slow crash: failover 2.00 s")
}

func TestQuickMissesOnlyARefutedFloor(t *testing.T) {
	l := newLab(t)
	const chooseLine, edgeLine = "choose PRODUCTS=slow QUICK=1 SLO=p99<5ms,", "edge slow QUICK=1 START=300 SLO=p99<5ms,"
	for _, line := range []string{chooseLine, edgeLine} {
		l.running = line == edgeLine
		l.raftrig(line+"rate>999").expect(exit.Invalid, "rate>999: not decided")
		l.raftrig(line+"rate>5k").expect(exit.Missed, "rate>5000: missed")
	}
}

func TestQuickMarksItsRecords(t *testing.T) {
	for _, quick := range []bool{false, true} {
		l := newLab(t)
		l.raftrig(fmt.Sprint("choose PRODUCTS=slow SLO=p99<5ms ONLY=crashes QUICK=", quick)).expect(0)
		if run, err := record.Read(l.records[0]); err != nil || run.Quick != quick {
			t.Errorf("QUICK=%t: the mark differs (%v)", quick, err)
		}
	}
}

func TestQuickSearchHasANote(t *testing.T) {
	l := newLab(t)
	l.raftrig("faults slow QUICK=1 FAULTS=random").expect(exit.Invalid, "^quick: left out: 8 of 10 minutes.*; reducing")
	l.raftrig("faults slow QUICK=1 FORMAT=json FAULTS=random").expect(exit.Invalid, `"left_out"`, `"outcome"`)
	l.raftrig("faults slow FORMAT=json FAULTS=random").expect(exit.Invalid, `!"quick"`)
}
