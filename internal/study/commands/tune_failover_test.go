package commands

import (
	"slices"
	"strings"
	"testing"

	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

const tuneFailover = tuneOpen + "MODE=open RATE=500 P50=900 FAULTS=@ROOT/crashes"

// newFailoverLab gives P50=1000, which has the worst latency, the shortest failover.
func newFailoverLab(t *testing.T, spoil func(*record.Run)) *lab {
	l := newLab(t)
	l.write("crashes", "calm kill leader until served\ncalm kill leader until served\n")
	l.edit = func(job study.Job, run *record.Run) {
		if !strings.HasPrefix(job.Kind, "race") && !strings.HasPrefix(job.Kind, "confirm") {
			if !slices.Contains(job.Options(), "FAULTS=") {
				t.Errorf("%s has the user's crashes: %q", job.Kind, job.Load)
			}
			return
		}
		outage := 4.0
		if has(job, "P50=1000") {
			outage = 1
		}
		run.Measured.OK, run.Measured.Failed = run.Measured.OK-500, 500
		run.Faults = nil
		for _, at := range []float64{0, 20} {
			run.Faults = append(run.Faults, record.Fault{Line: "calm kill leader until served", Nodes: []int{1}, BegunAtS: [2]float64{at, at}, OutageS: outage})
		}
		if has(job, "P50=1000") {
			spoil(run)
		}
	}
	return l
}

func TestTuneShortensTheFailover(t *testing.T) {
	newFailoverLab(t, func(*record.Run) {}).raftrig(tuneFailover).expect(0,
		`^slow: failover -75% with 1 change`, `^failover, ms +4000 +1000 `, "can cause elections under load", `raftrig slow client .* P50=1000$`)
}

// Each of these runs has the shortest outages.
func TestTuneGivesNoWinForAnIncompleteRecovery(t *testing.T) {
	for name, spoil := range map[string]func(*record.Run){
		"still unavailable": func(run *record.Run) { run.Faults[1].OutageOpen = true },
		"never calm again":  func(run *record.Run) { run.Faults[1].Err = "not made: no steady state" },
		"a node stays down": func(run *record.Run) { run.Faults[1].Unrecovered = []record.NodeFailure{{Node: 1}} },
		"overloaded":        func(run *record.Run) { invalidate(run, "overload") },
	} {
		t.Run(name, func(t *testing.T) {
			status := map[string]int{"a node stays down": exit.Failure}[name]
			newFailoverLab(t, spoil).raftrig(tuneFailover).expect(status, "^slow: no better setting was found", "!raftrig slow client")
		})
	}
}

func TestTuneRefusesOtherFaults(t *testing.T) {
	l := newLab(t)
	for _, script := range []string{"calm kill follower for 1s", "calm kill 1 for 1s", "calm kill nodes for 1s", "calm kill leader for 1s\ncalm pause leader for 1s"} {
		l.write("crashes", script)
		l.raftrig(tuneFailover).expect(exit.Usage, "tune compares only leader crashes")
	}
	l.write("crashes", "calm kill leader for 1s")
	l.raftrig(strings.Replace(tuneFailover, "tune ", "tune GOAL=cpu ", 1)).expect(exit.Usage, "remove it or FAULTS")
	l.raftrig(tuneClosed+"MODE=closed FAULTS=@ROOT/crashes").expect(exit.Usage, "add MODE=open")
	if l.starts > 0 {
		t.Errorf("%d starts", l.starts)
	}
}

func TestTuneRanksNoFailoverOfColdJVMs(t *testing.T) {
	l := newFailoverLab(t, func(*record.Run) {})
	crash := l.edit
	l.edit = func(job study.Job, run *record.Run) {
		crash(job, run)
		run.JIT = &record.JIT{Cold: "the warm-up was too short"}
	}
	l.raftrig(tuneFailover).expect(exit.Failure, "cold JVMs cannot be ranked: the warm-up was too short")
}
