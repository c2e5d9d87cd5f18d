package commands

import (
	"io"
	"strings"
	"testing"
	"time"

	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/internal/testkit/short"
	"raftrig/record"
)

func TestQuickFaults(t *testing.T) {
	l := newLab(t)
	l.raftrig("faults slow QUICK=1").expect(0, "faults-quick.csv: 1 run of about 1m0s", "^kill leader for 10s +2 ", "^cut leader from nodes ", "^kill nodes ", "!^pause",
		"^quick: left out: 4 of 5 runs; follower crashes, .*; a restart after a reported snapshot$", "^quick: uncertainty: at most 2 samples ")
	if l.starts != 1 {
		t.Errorf("%d clusters for one run", l.starts)
	}
	l.raftrig("faults slow QUICK=1 FORMAT=json").expect(0, ", 0 done", `"left_out": \[`, `"uncertainty": "at most`)
	l.raftrig("faults slow REPEATS=2").expect(0, "faults.csv: 2 runs .* 0 done", "^pause", "!quick")

	l.write("script", "calm pause leader for 1s")
	l.raftrig("faults slow QUICK=1 NAME=own REPEATS=3 WARMUP=70s FAULTS=@ROOT/script").
		expect(0, "own-quick.csv: 3 runs of about 1m40s", "^quick: left out: 2 of 5 runs$")

	l.edit = func(_ study.Job, run *record.Run) { violate(run) }
	l.raftrig("faults fast QUICK=1").expect(exit.Failure, "^VIOLATED", "^raftrig: ")
}

func TestEstimateWithoutACluster(t *testing.T) {
	short.Skip(t, "it runs make")
	l := newLab(t)
	l.raftrig("faults slow NAME=done REPEATS=1").expect(0)
	for args, minutes := range map[string]float64{
		"": 25, "QUICK=1": 1, "QUICK=1 REPEATS=2": 2, "NAME=done REPEATS=1": 5, "REPEATS=0": 0,
		"FAULTS=random": 11, "QUICK=1 FAULTS=random": 3, "QUICK=1 TIME_LIMIT=40s FAULTS=random": 1, "TIME_LIMIT=15s FAULTS=random": 1, "ROUNDS=3 FAULTS=random": 0,
	} {
		c, err := commandOf(l.root, strings.Fields("faults slow "+args))
		if err != nil {
			t.Fatal(err)
		}
		c.Check, c.Progress, c.Executor = true, io.Discard, study.OnFleet
		_ = Run(t.Context(), c, io.Discard) // a refused line has no estimate
		if got := c.Estimate; got.Round(time.Minute).Minutes() != minutes {
			t.Errorf("%s: %v", args, got)
		}
	}
}
