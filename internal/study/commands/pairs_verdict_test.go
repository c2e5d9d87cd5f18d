package commands

import (
	"slices"
	"testing"

	"raftrig/internal/dev/pairs"
	"raftrig/internal/results"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// judgingPlans are those of pairPlans whose status is the result of the SLO.
var judgingPlans = []string{"client", "sweep", "edge", "agree", "faults", "compare-rates", "choose", "choose-rate"}

// checkVerdicts gives every plan the same runs, and requires the same status whatever the other features are.
func checkVerdicts(t *testing.T, plan string, words []string, features pairs.Set) {
	expect := func(status int, words []string, edit func(*record.Run)) {
		t.Helper()
		l := newPairLab(t, words[0], features)
		describe := l.edit
		l.edit = func(job study.Job, run *record.Run) {
			describe(job, run)
			edit(run)
		}
		l.run(words).expect(status)
	}
	expect(exit.Failure, words, violate)
	if !features.Has(pairs.SLO) || !slices.Contains(judgingPlans, plan) {
		return
	}
	// On a shared host without idle CPU, the latency is only an upper bound, and so proves no miss.
	tight := append(slices.Clone(words), "SLO=p50<1500us")
	for idle, status := range map[float64]int{0.9: exit.Missed, 0.05: exit.Invalid} {
		expect(status, tight, func(run *record.Run) {
			run.Lag = record.Distribution{}
			run.Hosts = []record.HostShare{{Members: []int{0, 1, 2, 3}, Cores: 2, Run: 1 - idle, Idle: idle}}
			if run.SLO != nil {
				run.SLO = new(results.Attribute(run, record.Objective{SLO: run.SLO.SLO, Missed: run.SLO.SLO, Late: 2}))
			}
		})
	}
}
