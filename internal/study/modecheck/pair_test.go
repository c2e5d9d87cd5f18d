package modecheck

import (
	"errors"
	"testing"

	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

func TestWhatAPauseExcuses(t *testing.T) {
	for verdict, want := range map[string]bool{"VALID": true, "INVALID overload leader little": true,
		"INVALID overload others": false, "INVALID stray": false, "INVALID undecided": false, "INVALID": false} {
		err := invalidRun([]study.Result{{}, {Result: engine.Result{Row: ladder.Row{Verdict: verdict}}}}, byPause)
		if (err == nil) != want || !want && !errors.Is(err, study.ErrInvalid) {
			t.Errorf("%s: %v", verdict, err)
		}
	}
	for word, want := range map[string]bool{"met": false, "missed": true} {
		run := &record.Run{SLO: &record.Objective{Met: word == "met"}, Verdict: record.Verdict{Reasons: []record.Reason{{Code: "leader"}}}}
		if err := judgeRuns([]study.Result{{Result: engine.Result{Run: run, Row: ladder.Row{Verdict: "INVALID leader"}}}}, byPause, nil); errors.As(err, new(study.Negative)) != want {
			t.Errorf("%s: %v", word, err)
		}
	}
}
