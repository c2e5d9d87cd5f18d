package loadgen

import (
	"strings"
	"testing"

	"raftrig/record"
)

func TestAWindowThatTheReadingsDoNotCoverIsInvalid(t *testing.T) {
	for name, x := range map[string]struct {
		missed, overrun float64 // shares of the window
		want            string
	}{
		"punctual":       {0, 0.001, ""},
		"a little late":  {0.05, 0.2, ""},
		"a fifth":        {0.8, 0, "coverage"},
		"no reading":     {1, 0, "coverage"},
		"mostly no load": {0, 2, "coverage"},
	} {
		run := good(Closed)
		run.Hosts = []record.HostShare{{Members: []int{0}, MissedS: x.missed * run.MeasuredS, OverrunS: x.overrun * run.MeasuredS}}
		if got := strings.Join(Judge(run, DefaultLimits()).Codes(), " "); got != x.want {
			t.Errorf("%s: %q, want %q", name, got, x.want)
		}
	}
}

func TestColdJVMsAreInvalid(t *testing.T) {
	run := good(Closed)
	if run.JIT = new(record.JIT); !Judge(run, DefaultLimits()).Valid {
		t.Error("warm JVMs are INVALID")
	}
	if run.JIT.Cold = "still compiling"; !Judge(run, DefaultLimits()).Has("cold") {
		t.Error("cold JVMs are VALID")
	}
	if run.Script = "kill leader"; Judge(run, DefaultLimits()).Has("cold") {
		t.Error("a fault run requires warm JVMs")
	}
}

func TestARelapseExcusesNoFailure(t *testing.T) {
	for want, fail := range map[string]func(*record.Run){
		"cold":    func(*record.Run) {},
		"leader":  func(r *record.Run) { r.Cluster.TermAfter++ },
		"node":    func(r *record.Run) { r.Cluster.Nodes = []record.Node{{ID: 2, Absent: "node 2 is down"}} },
		"dropped": func(r *record.Run) { r.Measured.OK, r.Measured.DroppedCap = r.Measured.OK-500, 500 },
	} {
		run := good(Open)
		run.JIT = &record.JIT{Cold: "node 1 compiled again", Relapsed: true}
		fail(run)
		if got := strings.Join(Judge(run, DefaultLimits()).Codes(), " "); got != want {
			t.Errorf("%q, want %q", got, want)
		}
		if run.JIT.Relapsed = false; !Judge(run, DefaultLimits()).Has("cold") {
			t.Errorf("%s hides that the JVMs began cold", want)
		}
	}
}

func TestCoverageOfARunThatEndedEarly(t *testing.T) {
	for name, x := range map[string]struct {
		plannedS, missedS, overrunS float64
		invalid                     bool
	}{
		"the delays of ssh":      {10, 0.3, 1.5, false},
		"late for the plan too":  {10, 1, 0, true},
		"a host without reading": {60, 2, 0, true},
	} {
		run := good(Open)
		run.Knobs.MeasureS = x.plannedS
		run.MeasuredS, run.SLO = 2, &record.Objective{SLO: "p99<1ms", EndedAtS: 2}
		run.Hosts = []record.HostShare{{Members: []int{0}, MissedS: x.missedS, OverrunS: x.overrunS}}
		if v := Judge(run, DefaultLimits()); v.Has("coverage") != x.invalid {
			t.Errorf("%s: %+v", name, v.Reasons)
		}
	}
}
