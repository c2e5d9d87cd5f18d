package choose

import (
	"strings"
	"testing"

	"raftrig/internal/option"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/record"
)

func TestCrashScript(t *testing.T) {
	const older = "calm kill leader for 5s; calm kill leader for 5s; calm kill leader for 5s"
	with := func(knobs ...string) *product {
		return &product{subject: &study.Subject{Executor: withoutOptions{}, Knobs: knobs}}
	}
	resumed := with()
	resumed.subject.Results = []study.Result{{Kind: stepCrash, Result: engine.Result{Run: &record.Run{Script: older}}}}
	if got := resumed.crashScript(stepStockCrash, 3, crashesPerRun).String(); strings.Count(got, "until served") != crashesPerRun {
		t.Errorf("a new kind of run: %q", got)
	}
	for name, got := range map[string]string{
		"resumed":          resumed.crashScript(stepCrash, 3, crashesPerRun).String(),
		"two nodes":        with().crashScript(stepCrash, 2, crashesPerRun).String(),
		"appointed leader": with("APPOINTED_LEADER=1").crashScript(stepCrash, 3, crashesPerRun).String(),
	} {
		if got != older {
			t.Errorf("%s: %q", name, got)
		}
	}
}

type withoutOptions struct{ study.Executor }

func (withoutOptions) Options() option.Set { return option.Set{} }
