package commands

import (
	"os"
	"testing"

	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// judgeAs gives a run an SLO result and the reason, if any, for which it is INVALID.
func judgeAs(run *record.Run, word, code string) {
	run.Verdict, run.Measured.Offered = record.Verdict{Valid: true}, max(run.Measured.Offered, 20)
	run.SLO = &record.Objective{SLO: "p50<1s", Met: word == "met", Undecided: word == record.NotDecided}
	if code != "" {
		invalidate(run, code)
	}
}

func TestRepeatedRunsMustMeetTheSLO(t *testing.T) {
	for _, line := range []string{"client slow REPEATS=2 MODE=open RATE=500", "faults slow REPEATS=2 SEED=7"} {
		for _, c := range []struct {
			runs   [2][2]string
			status int
		}{
			{[2][2]string{{"missed"}, {"missed"}}, exit.Missed},
			{[2][2]string{{"missed"}, {record.NotDecided, "undecided"}}, exit.Missed},
			{[2][2]string{{"met", "others"}, {"missed"}}, exit.Missed},
			{[2][2]string{{"missed"}, {"met"}}, exit.Missed},
			{[2][2]string{{"missed", "others"}, {"met", "others"}}, exit.Invalid},
		} {
			l := newLab(t)
			l.running = true
			l.edit = func(_ study.Job, run *record.Run) { judgeAs(run, c.runs[len(l.made)][0], c.runs[len(l.made)][1]) }
			l.raftrig(line).expect(c.status)
		}
	}
}

func TestSweepWithAnUndecidedRate(t *testing.T) {
	l := newLab(t)
	l.running = true
	l.edit = func(_ study.Job, run *record.Run) {
		if judgeAs(run, "met", ""); run.Knobs.Rate == 100 {
			judgeAs(run, record.NotDecided, "undecided")
			run.SLO.SLO = "p99.9<1s" // which requires 10,000 requests
		}
	}
	const line = "sweep slow REPEATS=2 NAME=x RATES=100,500"
	l.raftrig(line).expect(exit.Invalid, "^chart: ", "not decided at rate 100: .* use MEASURE=100s")
	t.Setenv("RAFTRIG_REPLAY", "1")
	l.raftrig(line).expect(exit.Invalid, "use MEASURE=100s")
	for _, path := range l.records {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
	l.raftrig(line).expect(exit.Invalid, "use a longer MEASURE")
	if len(l.made) != 4 {
		t.Errorf("runs: %q", l.made)
	}
	l.raftrig("sweep slow REPEATS=2 NAME=y RATES=500").expect(0)
}
