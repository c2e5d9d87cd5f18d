package commands

import (
	"os"
	"path/filepath"
	"testing"

	"raftrig/internal/study"
	"raftrig/record"
)

// kneeLab has a host that loses CPU time to its hypervisor above the 1,000 req/s that "slow" sustains.
func kneeLab(t *testing.T) *lab {
	l := newLab(t)
	l.running, l.edit = true, func(_ study.Job, run *record.Run) {
		ok := record.Property{Result: record.Passed}
		run.Proof = record.Proof{State: record.Held, Writes: ok, Replicas: ok, History: ok}
		if blame(run, "none"); run.Knobs.Rate > 1000 {
			blame(run, "server-cpu")
			run.Hosts[0].Stolen = 0.3
		}
	}
	return l
}

func TestKneeIsExplained(t *testing.T) {
	const changed = "CPU steal from 0% to 30%"
	want := []string{"last good rate 800, first bad rate 2k: achieved", `latency: p50 from \d.* to .*p99 from \d`, changed, "cause: server-cpu: found server-cpu"}
	l := kneeLab(t)
	const line = "sweep slow RATES=400,800,2k,4k REPEATS=2"
	l.raftrig(line).expect(0, want...).expect(0, "fix server-cpu", "no signals from the servers")
	l.raftrig(line+" FORMAT=json").expect(0, `(?s)"last_good": \{\s*"rate": 800.*"name": "CPU steal",\s*"from": 0,\s*"to": 0.3.*"cause_runs": 2`)
	l.raftrig("sweep zone ROOT/results/slow/sweep.csv").expect(0, want...)
	l.raftrig("sweep zone -format md ROOT/results/slow/sweep.csv").expect(0, "^- last good rate 800", "^  - changed: .*"+changed)
	l.raftrig("sweep zone -format json ROOT/results/slow/sweep.csv").expect(0, `"first_failing"`, `"name": "CPU steal"`)
	l.page().expect(0, "last good rate 800, first bad rate 2k", "CPU steal", "cause: server-cpu")

	// Without records, nothing is known to have stayed the same.
	records, _ := filepath.Glob(l.path("results/slow/*.json*"))
	for _, path := range records {
		os.Remove(path)
	}
	t.Setenv("RAFTRIG_REPLAY", "1")
	l.raftrig(line).expect(0, want[0], "no record of a run at 2k", "!changed:", "!cause:")

	kneeLab(t).raftrig("edge slow START=500").expect(0, `last good rate (1k|\d{3}), first bad rate 1\S+`, changed, "cause: server-cpu")
}

// Healthy repeats do not outvote the one that has a cause.
func TestKneeCountsItsCause(t *testing.T) {
	l := kneeLab(t)
	causes := []string{"none", "pauses", "none"}
	l.edit = func(_ study.Job, run *record.Run) {
		if blame(run, "none"); run.Knobs.Rate > 1000 {
			blame(run, causes[0])
			causes = causes[1:]
		}
	}
	l.raftrig("sweep slow RATES=400,2k REPEATS=3").expect(0, "cause: pauses: found pauses .in 1 of 3 runs")
}

func TestKneeWithoutAChange(t *testing.T) {
	l := kneeLab(t)
	l.raftrig("sweep slow NAME=low RATES=200,400 REPEATS=1").expect(0, "sustains at least 400/s .* no higher rate was tried", "!cause:")
	l.raftrig("sweep slow NAME=high RATES=2k,4k REPEATS=1").expect(3, "first bad rate 2k, with no good rate", "cause: server-cpu", "!changed:")
	l.edit = func(_ study.Job, run *record.Run) {
		if blame(run, "none"); run.Knobs.Rate > 1000 {
			invalidate(run, "others")
			run.Measured.DroppedCap = 0
		}
	}
	l.raftrig("sweep slow NAME=same RATES=400,2k REPEATS=1").expect(0, "changed: nothing that was observed", "cause: unknown", "a run at 2k is INVALID .others")

	// A tail that is long at every rate fails none, which must not read as a good result.
	l.edit = func(_ study.Job, run *record.Run) {
		for i, p := range run.Latency.Percentiles {
			if p.Rank >= 99 {
				run.Latency.Percentiles[i].US, run.Latency.MaxUS = 9000, 9000
			}
		}
	}
	l.raftrig("sweep slow NAME=tail RATES=200,400 REPEATS=1").expect(0, "no higher rate was tried", "p99 is already 9.00 ms at the lowest rate")
}
