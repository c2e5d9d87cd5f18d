package commands

import (
	"fmt"
	"strings"
	"testing"

	"raftrig/internal/study"
	"raftrig/record"
)

func TestPlansStateTheirLoad(t *testing.T) {
	for _, line := range []string{
		"choose SLO=p99<9ms PRODUCTS=slow RATE=500 ONLY=healthy", "choose SLO=p99<9ms PRODUCTS=slow ONLY=rate TURNS=8", "compare PRODUCTS=slow ONLY=moderate",
	} {
		l := newLab(t)
		l.edit = func(_ study.Job, run *record.Run) { run.Knobs.Burst, run.Knobs.Arrival = 10, "poisson" }
		if o := l.raftrig(line); !strings.Contains(o.stdout, "\nload: BURST=10 ARRIVAL=poisson\n") {
			t.Errorf("%s:\n%s%s", line, o.stdout, o.stderr)
		}
	}
}

func TestAdviceNamesTheOptionThatWasGiven(t *testing.T) {
	for given, other := range map[string]string{"WINDOW": "MEASURE", "MEASURE": "WINDOW"} {
		for _, format := range []string{"text", "json"} {
			l := newLab(t)
			l.edit = func(_ study.Job, run *record.Run) { run.Latency.Count = 100 } // too few for p99
			l.raftrig(fmt.Sprintf("compare PRODUCTS=slow RATES=100,200 %s=1s FORMAT=%s", given, format)).expect(3, "use "+given+"=10s", "!use "+other)
		}
	}
}
