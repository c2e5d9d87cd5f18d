package commands

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/analysis/zone"
	"raftrig/internal/report/curves"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

const compareRates = "compare PRODUCTS=slow,fast RATES=2k,500,5k"

// sets returns the sweeps that the report page would find.
func (l *lab) sets() []curves.Set {
	l.Helper()
	sets, notes := curves.Find([]string{l.path("results")}, zone.DefaultLimits())
	if notes != nil {
		l.Errorf("notes: %q", notes)
	}
	return sets
}

// chartOf returns the content of the file that an output names.
func (l *lab) chartOf(o outcome) string {
	l.Helper()
	_, path, _ := strings.Cut(o.stdout, "\nchart: ROOT/")
	data, err := os.ReadFile(l.path(strings.TrimSpace(path)))
	if err != nil {
		l.Fatalf("%v:\n%s", err, o.stdout)
	}
	return string(data)
}

func TestCompareRates(t *testing.T) {
	l := newLab(t)
	var loads []string
	l.edit = func(job study.Job, _ *record.Run) { loads = append(loads, job.Load.String()) }
	const line = compareRates + " SLO=p99<5ms REPEATS=2 SIZE=256"
	o := l.raftrig(line).expect(0, `\AHighest good rate within p99<5ms: fast at least 5k/s, slow 500/s\.$`,
		`^product +highest good rate +at 500/s +at 2k/s +at 5k/s\nfast .*\d\nslow +500/s +[\d.]+ / [\d.]+ +.* fails +.* fails$`, "^slow fails at 2k/s: achieved 50 %")
	for _, want := range []string{">fast: at least 5k/s<", ">slow: 500/s<", ">SLO: p99 &lt; 5 ms<"} {
		if !strings.Contains(l.chartOf(o), want) {
			t.Errorf("the chart lacks %s", want)
		}
	}
	if len(l.made) != 12 || l.starts != 12 {
		t.Fatalf("%d clusters for the runs %q", l.starts, l.made)
	}
	for i := 0; i < len(l.made); i += 2 {
		products := [][2]string{{"slow ", "fast "}, {"fast ", "slow "}}[i/2%2]
		if kind, ok := strings.CutPrefix(l.made[i], products[0]); !ok || l.made[i+1] != products[1]+kind {
			t.Errorf("the products do not take turns: %q", l.made)
		}
	}
	if !regexp.MustCompile(`ARRIVAL=poisson WARMUP=1s .*MEASURE=10s`).MatchString(loads[0]) {
		t.Errorf("the load is %s", loads[0])
	}

	// The page reads the same result, and a second comparison leaves the first.
	l.raftrig(compareRates+" NAME=later MEASURE=4s WARMUP=3s ARRIVAL=uniform FORMAT=md").expect(0, `^\| product \| highest good rate \|`)
	if last := loads[len(loads)-1]; !strings.Contains(last, " MEASURE=4s") || regexp.MustCompile(`WARMUP|WARM_JIT|ARRIVAL`).MatchString(last) {
		t.Errorf("the plan overrides the user's load: %s", last)
	}
	sets := l.sets()
	if len(sets) != 2 || sets[0].Name != "later" || !strings.HasPrefix(o.stdout, sets[1].Document().Text(0)) || string(sets[1].Chart().File()) != l.chartOf(o) {
		t.Fatalf("found %d sets, of which the last has:\n%s", len(sets), sets[len(sets)-1].Document().Text(0))
	}
	if want := strings.Replace(line, "p99<5ms", "'p99<5ms'", 1); sets[1].Command != "raftrig "+want {
		t.Errorf("the command is %s", sets[1].Command)
	}
}

func TestCompareRatesAsJSON(t *testing.T) {
	l := newLab(t)
	var r struct {
		Answer, Chart string
		Products      []struct {
			Product, CSV string
			Runs         []study.Brief
			Zone         struct{ Edge int }
		}
	}
	o := l.raftrig(compareRates + " REPEATS=1 FORMAT=json").expect(0)
	if err := json.Unmarshal([]byte(o.stdout), &r); err != nil || len(r.Products) != 2 || !l.exists(strings.TrimPrefix(r.Chart, "ROOT/")) {
		t.Fatalf("%v: %s", err, o.stdout)
	}
	if slow := r.Products[1]; slow.Product != "slow" || slow.Zone.Edge != 500 || len(slow.Runs) != 3 {
		t.Errorf("%+v", slow)
	}
	l.raftrig("sweep zone "+r.Products[1].CSV).expect(0, "^slow: comfort zone to 500$", "^  cause: ")
}

// A warm-up lasts until the cluster has settled, so the runs of one sweep differ in it.
func TestWarmupsMayDiffer(t *testing.T) {
	l := newLab(t)
	l.edit = func(_ study.Job, run *record.Run) {
		run.Knobs.WarmupS, run.Settling = float64(1+len(l.made)), &record.Settling{Awaited: true, LeastS: 1}
	}
	l.raftrig(compareRates).expect(0)
	l.running = true
	l.raftrig("sweep slow RATES=400,800").expect(0)
	if sets := l.sets(); len(sets) != 2 || len(sets[0].Sweeps[0].Rows) != 6 || len(sets[1].Sweeps[1].Rows) != 9 {
		t.Errorf("%d sets", len(sets))
	}
}

func TestCompareRatesResumes(t *testing.T) {
	whole, l := newLab(t), newLab(t)
	want := whole.raftrig(compareRates).expect(0)
	l.edit = func(study.Job, *record.Run) { l.interrupt() }
	o := l.raftrig(compareRates).expect(exit.Interrupted)
	l.raftrig(compareRates+" REPEATS=2").expect(exit.Usage, "REPEATS is 2, not 3")
	l.raftrig("compare PRODUCTS=slow,fast").expect(exit.Usage, "holds another plan")
	for o.status == exit.Interrupted {
		o = l.raftrig(compareRates)
	}
	if o.stdout != want.stdout || !slices.Equal(l.made, whole.made) {
		t.Errorf("resumed: %q\n%s\nuninterrupted: %q\n%s", l.made, o.stdout, whole.made, want.stdout)
	}
}

// A product that fails, loses a write or ran on a disturbed host must not look like a winner or a loser.
func TestCompareRatesQualifiesItsAnswer(t *testing.T) {
	l := newLab(t)
	l.raftrig("compare PRODUCTS=slow,fast,none RATES=2k REPEATS=1").expect(0, "fast at least 2k/s, slow none", "SKIP none")
	l.raftrig("compare PRODUCTS=slow RATES=2k,4k REPEATS=1 SLO=p99<5ms").expect(exit.Missed, "slow has no rate within p99<5ms", "^chart: ")
	l.edit = func(_ study.Job, run *record.Run) {
		if run.Product == "fast" && run.Knobs.Rate == 5000 && l.count("^fast rate 5k") == 1 {
			violate(run)
		}
	}
	l.raftrig(compareRates+" NAME=lost").expect(exit.Failure, `: slow 500/s, fast none \(safety violation\)\.$`)
	l.edit = func(_ study.Job, run *record.Run) {
		if run.Product == "fast" || run.Knobs.Rate > 500 {
			invalidate(run, "others")
		}
	}
	l.raftrig(compareRates).expect(exit.Invalid, `fast at least 5k/s \(INVALID\), slow at least 500/s\.$`, `^slow: INVALID runs at 2k/s \(others\)`, "!cause:", "fast: no run is VALID")

	l = newLab(t)
	l.before = func(product string, _ study.Job) error {
		if product == "fast" && l.count("^fast") == 2 {
			return os.ErrDeadlineExceeded
		}
		return nil
	}
	l.raftrig(compareRates).expect(exit.Failure, "^fast: only 2 of 9 runs were made", "the same command retries")
	l.before = nil
	l.raftrig(compareRates).expect(0, "!only 2 of 9")
	if sets := l.sets(); len(sets) != 1 || len(sets[0].Sweeps[0].Rows) != 9 || len(l.made) != 18 {
		t.Errorf("%d sets after the runs %q", len(sets), l.made)
	}
}

func TestStoredRatesAreOnlyForSweep(t *testing.T) {
	l := newLab(t)
	l.write(".env", "RATES=1k,2k\n")
	l.raftrig("compare PRODUCTS=fast ONLY=moderate").expect(0, "!^chart: ")
}

func TestCompareRatesRefusesBadInput(t *testing.T) {
	l := newLab(t)
	for options, want := range map[string]string{
		"RATES=1k,x":                    `RATES=1k,x: rate "x"`,
		"RATES=1k,1000":                 "appears twice",
		"RATES=,":                       `rate ""`,
		"RATES=1k REPEATS=0":            "REPEATS=0",
		"RATES=1k RATE=2k":              "RATE=2k: RATES selects the loads",
		"RATES=1k ONLY=ceiling":         "ONLY=ceiling: RATES selects the loads",
		"RATES=1k WINDOW=5s MEASURE=5s": "WINDOW and MEASURE",
		"RATES=1k SLO=p99<5ms,rate>500": "compare sets its own rates",
		"SLO=p99<5ms":                   "add a list such as RATES=",
		"MEASURE=5s":                    "add a list such as RATES=",
	} {
		l.raftrig("compare PRODUCTS=slow,fast "+options).expect(exit.Usage, want)
	}
	if l.made != nil || l.exists("results") {
		t.Errorf("runs: %q", l.made)
	}
}

// Short windows with an SLO are a curve too, and a sweep's chart replaces only its own.
func TestSweepHasItsChart(t *testing.T) {
	l := newLab(t)
	l.running = true
	const line = "sweep slow RATES=400,800,2k REPEATS=1 NAME=k8 SLO=p99<5ms MEASURE=4s"
	l.write("results/slow/k8.svg", "<svg/>")
	l.raftrig(line).expect(exit.Usage, "k8.svg is not a chart that raftrig wrote")
	if err := os.Remove(l.path("results/slow/k8.svg")); err != nil || l.made != nil {
		t.Fatalf("%v, runs %q", err, l.made)
	}
	chart := l.chartOf(l.raftrig(line).expect(0, `\Aslow sustains 800/s within p99<5ms, with p50 .*; 2k/s fails\.$`))
	for _, want := range []string{">comfort zone to 800/s<", "slow at 400/s: p50 ", "slow at 2k/s: p99 ", ">SLO: p99 &lt; 5 ms<"} {
		if !strings.Contains(chart, want) {
			t.Errorf("the chart lacks %s", want)
		}
	}
	l.raftrig(line).expect(0)
	l.running = false
	l.raftrig("faults slow REPEATS=1").expect(0)
	sets := l.sets()
	if len(sets) != 2 || sets[0].Name != "k8" || sets[1].Name != "k8.1" || !l.exists("results/slow/k8.1.svg") {
		t.Fatalf("%d sets", len(sets))
	}
	for _, want := range []string{"raftrig slow up sweep stop ", " RATES=400,800,2k REPEATS=1 ", " SLO='p99<5ms' ", " MEASURE=4s ", " NAME=k8 "} {
		if !strings.Contains(sets[1].Command+" ", want) {
			t.Errorf("%q lacks %q", sets[1].Command, want)
		}
	}
	l.running = true
	l.raftrig("sweep slow RATES=400 QUICK=1").expect(0)
	if quick := l.sets()[0].Command; !strings.Contains(quick, " QUICK=1") || strings.Contains(quick, "WARMUP") || strings.Contains(quick, "NAME") {
		t.Errorf("a quick sweep is repeated by %s", quick)
	}
}
