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
