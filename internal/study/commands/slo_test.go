package commands

import (
	"testing"

	"raftrig/internal/results"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

func TestOverloadedRepeatsCount(t *testing.T) {
	l := newLab(t)
	l.running = true
	l.edit = func(_ study.Job, run *record.Run) {
		if n := len(l.made) % 4; n > 0 {
			run.Latency = fakeRun(map[string]string{"P50": "800000", "RATE": "500"}).Latency
			judgeAs(run, "missed", []string{"", "overload", "node", ""}[n])
		}
	}
	const line = "client slow REPEATS=4 MODE=open RATE=500 SLO=p50<100ms"
	l.raftrig(line).expect(exit.Missed, "^2 VALID and 2 INVALID runs of 4 ", `^SLO p50<100ms: missed \(3 of 4 runs missed it, 1 met it\)$`, "^p50 of the SLO: median 800 ms")
	l.raftrig(line+" FORMAT=json").expect(exit.Missed, `"result": "missed",\s+"runs": 4,\s+"met": 1,\s+"missed": 3`)
	l.raftrig("sweep slow REPEATS=4 RATES=500 SLO=p50<100ms").expect(exit.Missed, "3 of 4 runs missed the SLO")
}

// Every run exceeds its bound, either by the product's fault or on a shared host without CPU left.
func TestCommandsAgreeOnAMiss(t *testing.T) {
	for _, line := range []string{
		"client slow REPEATS=2 MODE=open RATE=500", "faults slow REPEATS=1", "agree slow", "sweep slow REPEATS=1 RATES=200,500", "edge slow START=500",
		"compare PRODUCTS=slow RATES=200,500 REPEATS=1", "choose PRODUCTS=slow TURNS=8 ONLY=rate", "choose PRODUCTS=slow RATE=500 ONLY=healthy",
	} {
		for idle, status := range map[float64]int{0.9: exit.Missed, 0.05: exit.Invalid} {
			l := newLab(t)
			l.running = line[:2] != "co" && line[:2] != "ch"
			l.edit = func(_ study.Job, run *record.Run) {
				run.Lag = record.Distribution{}
				run.Hosts = []record.HostShare{{Members: []int{0, 1, 2}, Cores: 2, Run: 1 - idle, Idle: idle}}
				if run.SLO != nil {
					run.SLO = new(results.Attribute(run, record.Objective{SLO: run.SLO.SLO, Missed: run.SLO.SLO, Late: 2}))
				}
			}
			t.Log(line, idle)
			l.raftrig(line + " SLO=p50<100us").expect(status)
		}
	}
}

// The rate that a full shared host sustains is a lower bound, which cannot refute a higher one.
func TestFullHostRefutesNoThroughput(t *testing.T) {
	for _, line := range []string{"sweep slow REPEATS=1 RATES=100,800,6k", "edge slow WINDOW=30s START=100", "choose PRODUCTS=slow TURNS=8 ONLY=rate"} {
		l := newLab(t)
		l.running = line[:2] != "ch"
		l.edit = func(_ study.Job, run *record.Run) {
			if run.SLO != nil && !run.SLO.Met {
				run.Hosts = []record.HostShare{{Members: []int{0, 1, 2}, Cores: 2, Run: 0.98, Idle: 0.02}}
				run.SLO.Missed = run.SLO.SLO
				run.SLO = new(results.Attribute(run, *run.SLO))
			}
		}
		l.raftrig(line+" SLO=p99<5ms,rate>5k").expect(exit.Invalid, "rate>5000: not decided")
	}
}

func TestAMissBelowAPassRefutesNoSweep(t *testing.T) {
	for _, line := range []string{"sweep slow", "compare PRODUCTS=slow"} {
		l := newLab(t)
		l.running = line == "sweep slow"
		l.edit = func(_ study.Job, run *record.Run) {
			if judgeAs(run, "met", ""); run.Knobs.Rate == 200 {
				judgeAs(run, "missed", "")
			}
		}
		l.raftrig(line+" REPEATS=1 RATES=200,500 SLO=p50<1s").expect(exit.Invalid, "met it at rate 500, but not at the lower rate 200", "!no rate")
	}
}

func TestTheLoadsOwnBacklogProvesAMiss(t *testing.T) {
	for _, line := range []string{"client slow REPEATS=2 MODE=open RATE=500", "sweep slow REPEATS=1 RATES=200,500"} {
		for code, status := range map[string]int{record.OwnBacklog: exit.Missed, "backlog": exit.Invalid} {
			l := newLab(t)
			l.running, l.edit = true, func(_ study.Job, run *record.Run) { judgeAs(run, "missed", code) }
			l.raftrig(line + " SLO=p50<1s").expect(status)
		}
	}
}
