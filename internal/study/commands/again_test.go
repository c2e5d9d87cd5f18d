package commands

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"raftrig/internal/study"
	"raftrig/record"
)

// A gate that reuses its folder must never pass on the results of an earlier build.
func TestFinishedPlanMeasuresAgain(t *testing.T) {
	for _, line := range []string{"sweep RATES=200", "faults"} {
		l := newLab(t)
		l.running = true
		for n := 1; n <= 3; n++ {
			earlier, _ := os.ReadFile(l.path("results/slow/x.csv"))
			l.program = fmt.Sprint("build", n)
			l.raftrig(line+" slow NAME=x REPEATS=1 SEED=7").expect(0, ", 0 done, seed 7")
			if kept, _ := os.ReadFile(l.path(fmt.Sprintf("results/slow/x.%d.csv", n-1))); len(l.made) != n || string(kept) != string(earlier) {
				t.Errorf("%s, command %d: runs %q, kept %q", line, n, l.made, kept)
			}
		}
	}
}

func TestInterruptedSeriesKeepsFinishedProducts(t *testing.T) {
	l := newLab(t)
	faults := func(interruptAfter string) (statuses string) {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		series, err := study.OpenSeries(l.path("results/faults/faults.journal"))
		if err != nil {
			t.Fatal(err)
		}
		for _, product := range []string{"slow", "fast"} {
			current, _ := series.Do(ctx, product, l.path("results/"+product+"/faults.csv"), func(replay bool) error {
				statuses += fmt.Sprint(l.raftrig(fmt.Sprint("faults REPEATS=1 RAFTRIG_REPLAY=", replay, " ", product)).status)
				return nil
			})
			if statuses += fmt.Sprint(" ", current, " "); product == interruptAfter {
				interrupt()
				break
			}
		}
		if err := series.Close(ctx); err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(statuses)
	}
	for _, step := range []struct {
		interruptAfter, program, want string
		runs                          int
	}{
		{"slow", "a", "0 true", 1},
		{"slow", "b", "2 true", 1},
		{"", "a", "0 true 0 true", 2},
		{"", "a", "0 true 0 true", 4},
		// A refused replay leaves the plan finished, so the next series measures the new build.
		{"slow", "a", "0 true", 5},
		{"", "b", "2 true 0 true", 6},
		{"", "b", "0 true 0 true", 8},
	} {
		l.program = step.program
		if got := faults(step.interruptAfter); got != step.want || len(l.made) != step.runs {
			t.Fatalf("%+v: %s after %q", step, got, l.made)
		}
	}
}

// A median over the other runs could lie below that of a lower percentile.
func TestPercentileThatSomeRunsLackIsOmitted(t *testing.T) {
	l := newLab(t)
	l.running = true
	l.edit = func(_ study.Job, run *record.Run) {
		if len(l.made)%8 == 0 {
			run.Latency.Count = 100
		}
	}
	l.raftrig("client slow REPEATS=3 MODE=closed").expect(0, "^p50 +500 us", "!^p99")
	l.raftrig("ab slow B=-LIMIT=1001 PAIRS=13 FORMAT=text MODE=closed").expect(0, `^p99 was not tested`, `!^p99 +\d`)
}
