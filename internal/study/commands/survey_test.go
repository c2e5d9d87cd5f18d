package commands

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/report/summary"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// A ceiling is the product's only if more load gained nothing while the host had CPU to spare.
func TestCompareSaysWhatLimitsACeiling(t *testing.T) {
	const line = "compare PRODUCTS=slow,fast RATE=500"
	idle := func(share float64) []record.HostShare { return []record.HostShare{{Cores: 2, Idle: share}} }
	l := newLab(t)
	l.edit = func(job study.Job, run *record.Run) {
		if run.Hosts = idle(0.5); run.Product == "fast" && run.Knobs.Mode == "closed" {
			run.Hosts = idle(0.05)
		}
	}
	l.raftrig(line).expect(0, `^slow .* 1k/s +product `, `^fast .* at least 20k/s +host CPU `, `^slow levels off at 1k req/s with CPU to spare, below fast\.$`,
		`^This host did not reach the ceiling of fast;`, `the medians of slow and fast are within 5%`, `^No emulated conditions`)
	if slow, fast := l.count("^slow ceiling"), l.count("^fast ceiling"); slow != 2 || fast != 1 {
		t.Errorf("%d and %d ceiling runs", slow, fast)
	}

	// Without CPU accounting, or after a run that the host has spoiled, a plateau shows nothing.
	l.edit = func(job study.Job, run *record.Run) {
		if run.Product == "fast" {
			if run.Hosts = idle(0.5); job.Kind == "ceiling-1024" || job.Kind == "moderate" {
				invalidate(run, "others")
			}
		}
	}
	l.raftrig(line).expect(0, `^slow .* at least 1k/s +unknown `, `^fast .* INVALID +at least 20k/s +unknown `, `^fast, moderate load: INVALID \(others\)`, `!levels off|median`)
}

func TestCompareRanksOnlyWhatItMeasured(t *testing.T) {
	const line = "compare PRODUCTS=slow,fast RATE=500"
	l := newLab(t)
	// The runs that leveled off were INVALID, and the only VALID one is far below them.
	l.edit = func(job study.Job, run *record.Run) {
		if run.Hosts = []record.HostShare{{Cores: 2, Idle: 0.5}}; job.Kind == "ceiling-256" {
			run.Measured.OK /= 4
		} else if run.Knobs.Mode == "closed" {
			invalidate(run, "errors")
		}
	}
	l.raftrig(line).expect(0, `^slow .* at least 250/s +unknown `, `!levels off`)

	l.edit = func(_ study.Job, run *record.Run) {
		leader := map[string]int{"slow": 1, "fast": 3}[run.Product]
		run.Conditions = &record.Conditions{RTTUS: []float64{2e3, 60e3, 60e3}, ClientAt: 1}
		run.Cluster.LeaderBefore, run.Cluster.LeaderAfter = leader, leader
	}
	l.raftrig(line).expect(0, `^The products are not ranked`, `!Floor:|median`)
}

// An upper bound may be far above the product's latency, so it neither wins nor ties.
func TestCompareRanksNoUpperBound(t *testing.T) {
	for _, busy := range []string{"slow", "fast"} {
		l := newLab(t)
		l.edit = func(_ study.Job, run *record.Run) {
			if run.Product == busy {
				run.Hosts = []record.HostShare{{Cores: 2, Idle: 0.05}}
			}
		}
		l.raftrig("compare PRODUCTS=slow,fast RATE=500 ONLY=moderate").expect(0, "!median", "^"+busy+", moderate load: .* an upper bound")
	}
}

func TestCompareNamesTheSettingsOfAFullWindow(t *testing.T) {
	l := newLab(t)
	l.edit = func(job study.Job, run *record.Run) {
		run.Conditions, run.Hosts = &record.Conditions{RTTUS: []float64{100e3}}, []record.HostShare{{Cores: 2, Idle: 0.5}}
		run.Cluster.LeaderBefore, run.Cluster.LeaderAfter = 1, 1
		if job.Kind == "ceiling-256" { // not the last run
			run.Latency.MeanUS = 256e3
			run.Verdict.Notes = summary.Window{Writes: 100, Settings: "MaxAppendEntries"}.Notes(run)
		}
	}
	l.raftrig("compare PRODUCTS=slow,fast ONLY=ceiling").expect(0, `^slow: the replication window was full: 100 of .*; raise MaxAppendEntries\.$`, `!^fast: the replication`)
}

func TestCompareOnlySomeParts(t *testing.T) {
	l := newLab(t)
	l.raftrig("compare PRODUCTS=slow RATE=500 ONLY=moderate").expect(0, `^slow +- +\d.* - +- `)
	l.raftrig("compare PRODUCTS=fast RATE=500 ONLY=ceiling").expect(0, `^fast +- +- +at least`)
	if l.count("^slow") != 1 || l.count("^slow moderate") != 1 || l.count("^fast") != l.count("^fast ceiling") {
		t.Errorf("runs %q", l.made)
	}
	l.raftrig("compare PRODUCTS=slow ONLY=heavy").expect(exit.Usage, "ONLY=heavy: compare has the parts light, moderate, ceiling")
	for _, only := range []string{"rate", ","} {
		l.raftrig("reproduce PRODUCTS=slow ONLY="+only).expect(exit.Usage, "reproduce has the parts closed, agree, stall, burst, sweep")
	}
}

func TestResumeRefusesOtherConditions(t *testing.T) {
	l := newLab(t)
	e := example{l, option.ComparisonNamed("compare")}
	l.write("run/.env", `EMULATION='{"rtt_us":[20000],"measured_rtt_us":[20100]}'`+"\n")
	e.stopAfter(1).expect(exit.Interrupted)
	l.write("run/.env", `EMULATION='{"rtt_us":[20000],"sync_us":[2000]}'`+"\n")
	e.run().expect(exit.Usage, `another plan \(SYNC_LATENCY is 2ms, not unset\)`)
	l.write("run/.env", `EMULATION='{"rtt_us":[20000],"measured_rtt_us":[20200]}'`+"\n")
	if e.run().expect(0); l.count("^slow light") != 1 {
		t.Errorf("runs %q", l.made)
	}
}

// Only a run that follows a warm one with the same load on the same cluster skips the JIT warm-up.
func TestCompareWarmsAJVMOnce(t *testing.T) {
	l := newLab(t)
	l.cold = 6 * time.Second
	var waits []bool
	l.edit = func(job study.Job, run *record.Run) {
		continued := job.Load.StillWarm
		waits, run.JIT = append(waits, job.Load.WarmJIT == spec.Is(true) && !continued), &record.JIT{Continued: continued}
		if len(waits) == 2 {
			run.JIT.Cold = "node 1 compiled again"
		}
	}
	l.raftrig("compare PRODUCTS=fast RATE=500 REPEATS=4 ONLY=light,moderate").expect(0, "median of 4 runs", "!^fast .*, cold")
	if want := []bool{true, false, true, false, true, false, false, false}; l.starts != 1 || !slices.Equal(waits, want) {
		t.Errorf("%d clusters, and waits %v", l.starts, waits)
	}
}

func TestARelapseIsRepeatedOnItsCluster(t *testing.T) {
	for _, c := range []struct {
		relapses, runs, status int
		violated               bool
		want                   string
	}{{1, 2, 0, false, "!^fast .*, cold"}, {9, 3, 0, false, "^fast .*, cold"}, {1, 1, 1, true, "a write was lost"}} {
		l := newLab(t)
		l.edit = func(_ study.Job, run *record.Run) {
			if run.JIT = new(record.JIT); len(l.made) < c.relapses {
				run.JIT = &record.JIT{Cold: "node 1 compiled again", Relapsed: true}
				if c.violated {
					run.Proof = record.Proof{State: record.Violated, Text: c.want}
				}
			}
		}
		if l.raftrig("compare PRODUCTS=fast RATE=500 ONLY=moderate").expect(c.status, c.want); l.starts != 1 || len(l.made) != c.runs {
			t.Errorf("%+v: %d clusters, runs %q", c, l.starts, l.made)
		}
	}
}

func TestAnOverloadIsNotRepeatedForItsRelapse(t *testing.T) {
	l := newLab(t)
	l.running, l.edit = true, func(_ study.Job, run *record.Run) {
		run.JIT = &record.JIT{Cold: "node 1 compiled again", Relapsed: true}
		judgeAs(run, "missed", "overload")
	}
	l.raftrig("sweep slow REPEATS=1 RATES=200,500 SLO=p50<1s").expect(exit.Missed, "!compilation resumed")
}

func TestCompareReportsTheMedianRun(t *testing.T) {
	l := newLab(t)
	p50s := []int64{9, 1, 2, 5, 3}
	l.edit = func(_ study.Job, run *record.Run) {
		run.Latency = fakeRun(map[string]string{"MODE": "open", "RATE": "500", "OPEN_P50": fmt.Sprint(1000 * p50s[len(l.made)])}).Latency
		if len(l.made) == 1 {
			invalidate(run, "others")
		}
	}
	l.raftrig("compare PRODUCTS=fast RATE=500 REPEATS=5 ONLY=moderate").expect(0, `^fast +- +5(\.0+)? / `)
	l.raftrig("compare PRODUCTS=fast REPEATS=0").expect(exit.Usage, "REPEATS=0: use 1 to 100")
}

// A value that was stored for sweeps would multiply the time of compare, and keep its plans from resuming.
func TestRepeatsInEnvIsNotForCompare(t *testing.T) {
	l := newLab(t)
	l.write(".env", "REPEATS=5\n")
	l.raftrig("compare PRODUCTS=fast RATE=500 ONLY=moderate").expect(0, "^fast ", "!median of")
	l.raftrig("compare PRODUCTS=fast RATE=500 ONLY=moderate REPEATS=3").expect(0, "median of 3 runs")
}
