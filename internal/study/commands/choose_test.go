package commands

import (
	"errors"
	"os"
	"strings"
	"testing"

	"raftrig/internal/study"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

const chooseLine = "choose SLO=p99<5ms TURNS=8 "

func TestChoosePublishes(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	const figures = "figures SLO=p99<5ms "
	l.raftrig(figures+"PRODUCTS=slow,fast,none TURNS=12").expect(0, `^SKIP none: rust is missing$`,
		`^fast sustains 1[5-9](\.5)?k req/s at p99<5ms: met in 5 of 5 runs of 30 s\n  lowest rate that failed: 2\d(\.\d+)?k req/s$`,
		`^  unavailable for 2.0 s \(1.0..3.0; election \d.\d s\) after a leader crash; crashes: 9$`, `after a leader crash, stock; crashes: 9$`,
		`^  latency curve from .* req/s; runs: \d+$`, `^fast +1[5-9](\.5)?k +[^ ]+ +slow +.* us +0.50, 0.00 +50 MiB `, `^slow +[7-9]\d0 +[^ ]+ +- `)
	if l.starts != len(l.made) {
		t.Errorf("%d clusters for %d runs", l.starts, len(l.made))
	}
	// The runs are interleaved, up to the searches, whose lengths may differ.
	for i := 0; l.made[i] != "slow confirm"; i += 2 {
		if kind, ok := strings.CutPrefix(l.made[i], "slow "); !ok || l.made[i+1] != "fast "+kind {
			t.Fatalf("run %d of %q", i, l.made)
		}
	}
	kept := func(product, files string) {
		t.Helper()
		for file := range strings.FieldsSeq(files) {
			if name, absent := strings.CutPrefix(file, "!"); l.exists("figures/"+product+"/"+name+".json") == absent {
				t.Errorf("expected %s of %s", file, product)
			}
		}
	}
	kept("fast", "search-12 confirm-5 memory-3 !memory-4 synced-3 half-1 crash-3 memory100-3 stockmemory100-3 curve-8")
	l.raftrig("sweep table ROOT/figures").expect(0, `\(slow/README.md\)`,
		`^\| \[.*\]\(fast/README.md\) \| 20k/s \| 20k/s \| 20k/s \| 1[5-9](\.5)?k/s \(met in 5 of 5 runs\) \| 2.0 s \(1.0..3.0; election \d.\d s\) \|$`)

	// A part that is measured again leaves the others in place.
	before := len(l.made)
	if l.raftrig("figures SLO=p99<9ms PRODUCTS=slow ONLY=crashes").expect(0); len(l.made) != before+3 {
		t.Errorf("runs: %q", l.made[before:])
	}
	l.raftrig(figures+"PRODUCTS=slow LONG=1").expect(exit.Invalid, "runs done: 0; about 10m") // its rate overloads that product
	kept("slow", "long-1 half-1")
	l.raftrig("sweep table ROOT/figures").expect(0, `\(slow/README.md\) \| 1k/s .* \| [7-9]\d0/s \(met in 5 of 5 runs\) \| 2.0 s `, "!9ms")
	l.raftrig(figures + "PRODUCTS=slow TURNS=8 ONLY=rate").expect(0)
	kept("slow", "!search-9 crash-3 memory-3")
	// Other values are kept apart from the published figures.
	l.raftrig(figures + "PRODUCTS=slow ONLY=cpu SIZE=16k FIGURES=large").expect(0)
	if !l.exists("large/slow/memory-3.json") || !l.exists("figures/slow/synced-1.json") {
		t.Error("FIGURES was not used")
	}
	l.raftrig("sweep table ROOT/nothing").expect(exit.Usage, "there are no figures")
}

// A part replaces its own figures and records. One that failed and all others stay, also in
// an old file, whose rate becomes a candidate.
func TestChooseKeepsOtherParts(t *testing.T) {
	const old = `{"schema": 2, "product": "old` // ours by its beginning, but unreadable
	l := newLab(t)
	for _, name := range []string{"memory-1", "memory-9", "long-1", "search-1", "crash-1"} {
		l.write("figures/slow/"+name+".json", old)
	}
	l.write("figures/slow.json", `{"product":"slow","version":"fake ","rate":5000,"outages_s":[1,2,3],"memory":{"rates":[1]},"slo":"p99<20ms","measured":"2020-01-02T00:00:00Z"}`)
	l.before = func(_ string, job study.Job) error {
		if job.Kind == "crash" && l.count("crash") == 1 {
			return errors.New("no node leads")
		}
		return nil
	}
	l.raftrig("figures SLO=p99<5ms TURNS=8 PRODUCTS=slow ONLY=throughput,crashes").expect(exit.Failure)
	crash, _ := os.ReadFile(l.path("figures/slow/crash-1.json"))
	if _, err := record.Read(l.path("figures/slow/memory-1.json")); err != nil || l.exists("figures/slow/memory-9.json") || !l.exists("figures/slow/search-1.json") || string(crash) != old {
		t.Errorf("%v, crash record %.20q", err, crash)
	}
	l.measured().expect(0, `\| not confirmed \|`, `\| too few crashes \(3 of 9\) \|`, `\| memory \| 1k/s `)
}

// No figure of the other client shapes may stay beside the new ones, under their date and commit.
func TestChooseMeasuresOnlyCPU(t *testing.T) {
	l := newLab(t)
	for _, only := range []string{"cpu,throughput", "cpu"} {
		l.raftrig("figures SLO=p99<5ms TURNS=8 PRODUCTS=slow ONLY=" + only).expect(0)
		text, _ := os.ReadFile(l.path("figures/slow.json"))
		all := only != "cpu"
		if !l.exists("figures/slow/memory-3.json") || l.exists("figures/slow/synced-1.json") != all || strings.Contains(string(text), `"synced"`) != all {
			t.Errorf("%s: %s", only, text)
		}
	}
}

// Figures of a given profile go to that profile's parts only.
func TestChooseKeepsAGivenProfile(t *testing.T) {
	var l *lab
	for knobs, stock := range map[string]bool{"PROFILE=stock": true, "PROFILE=tuned STOCK=0": false} {
		l = newLab(t)
		l.raftrig("figures SLO=p99<5ms PRODUCTS=slow ONLY=crashes,stock-crashes " + knobs).expect(0)
		text, _ := os.ReadFile(l.path("figures/slow.json"))
		if strings.Contains(string(text), `"stock-crashes": `) != stock || strings.Contains(string(text), "\n    \"crashes\": {") == stock {
			t.Errorf("%s: %s", knobs, text)
		}
	}
	l.raftrig("figures SLO=p99<5ms TURNS=8 PRODUCTS=slow ONLY=rate STOCK=1").expect(exit.Usage, "nothing is left to measure")
}

func TestChooseReportsNoRateThatMissed(t *testing.T) {
	newLab(t).raftrig(chooseLine+"PRODUCTS=slow ONLY=rate LIMIT=1").expect(exit.Missed,
		`^slow has no confirmed rate at p99<5ms\n  none of \d short runs met the SLO, down to `, `^slow +- +1 +- `)
}

// A product that fails does not stop the others, and the same command retries only it.
func TestChooseRetriesWhatFailed(t *testing.T) {
	l := newLab(t)
	const line = chooseLine + "PRODUCTS=slow,fast ONLY=rate"
	l.before = func(product string, _ study.Job) error {
		if product == "slow" && l.count("^slow") == 5 {
			return errors.New("no node leads")
		}
		return nil
	}
	l.raftrig(line).expect(exit.Failure, `^fast sustains .* met in 3 of 3 runs`,
		`^slow has no confirmed rate at p99<5ms\n  a run failed\n(  closed loop: 1k/s; CPU per request .*\n){2}  error: no node leads$`,
		`^raftrig: slow: no node leads; the same command retries what failed$`)
	fast := l.count("^fast")
	l.before = nil
	l.raftrig(line+" FORMAT=json").expect(0, `(?s)"window_s": 30,.*"window_s": 30,`)
	if l.count("^fast") != fast || l.count("^slow closed") != 2 || l.exists("results/choose/choose.journal") {
		t.Errorf("runs: %q", l.made)
	}
}

func TestChooseVoidsAViolatingProduct(t *testing.T) {
	newLab(t).raftrig(chooseLine+"PRODUCTS=slow FORMAT=json VIOLATE=1").expect(exit.Failure,
		`"rate": 0,`, `"broken": "node 2 lost a write"`, `^raftrig: slow: safety violation: node 2 lost a write \(.*json\)$`)
}

// INVALID runs are repeated for publication, a bounded number of times.
func TestChooseRepeatsInvalidRuns(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		part, kind    string
		invalid, runs int
		want          string
	}{
		{"throughput", "synced", 2, 5, `synced \| 1k/s \(1k..1k\) \|`},
		{"throughput", "synced", 5, 6, `synced \| 1k/s, 1 of 6 runs VALID \|`},
		{"throughput", "synced", 99, 6, `synced \| 1k/s \(1k..1k, INVALID\) \|`},
		{"crashes", "crash", 2, 5, `\| 2.0 s \(1.0..3.0; election `},
		{"crashes", "crash", 4, 6, `\| too few crashes \(6 of 9\) \|`},
		{"crashes", "crash", 99, 6, `\| no VALID run \|`},
	} {
		l := newLab(t)
		l.edit = func(job study.Job, run *record.Run) {
			if job.Kind == c.kind && l.count(" "+c.kind+"$") < c.invalid {
				invalidate(run, "others")
			}
		}
		l.raftrig("figures SLO=p99<5ms TURNS=8 PRODUCTS=slow ONLY=" + c.part)
		if l.measured().expect(0, c.want); l.count(" "+c.kind+"$") != c.runs {
			t.Errorf("%+v: %q", c, l.made)
		}
	}
}

func TestChooseQualifiesResults(t *testing.T) {
	t.Parallel()
	for want, edit := range map[string]func(study.Job, *record.Run){
		"| 500 us, INVALID | 500 us, INVALID |": func(job study.Job, run *record.Run) {
			if job.Kind == "half" {
				invalidate(run, "others")
			}
		},
		"slow sustains at least ": func(_ study.Job, run *record.Run) {
			if run.Knobs.Mode == "open" && run.Knobs.Rate > 500 {
				invalidate(run, "lag")
			}
		},
		"the leader was outside": func(_ study.Job, run *record.Run) {
			run.Cluster.Nodes[0].Zone, run.Cluster.Nodes[1].Zone, run.Cluster.LeaderBefore = "a", "b", 2
		},
		"error: use PRELOAD=1": func(job study.Job, run *record.Run) {
			if job.Kind == "confirm" {
				run.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "misses", Text: "use PRELOAD=1"}}}
			}
		},
		"slow has no confirmed rate at p99": func(job study.Job, run *record.Run) {
			if job.Kind == "confirm" {
				invalidate(run, "others")
			}
		},
	} {
		l := newLab(t)
		l.edit = edit
		if o := l.raftrig(chooseLine + "PRODUCTS=slow ONLY=rate FORMAT=md"); !strings.Contains(o.stdout, want) || l.count("confirm") == 0 {
			t.Errorf("no %q in:\n%s", want, o.stdout)
		}
	}
}

// A node that does not recover from a crash fails the product, which still gets its rate.
func TestChooseFailsUnrecoveredNode(t *testing.T) {
	l := newLab(t)
	l.edit = func(job study.Job, run *record.Run) {
		if job.Kind == "crash" {
			run.Faults[0].Unrecovered = []record.NodeFailure{{Node: 1, Reason: "connection refused"}}
		}
	}
	l.raftrig("figures SLO=p99<5ms TURNS=8 PRODUCTS=slow ONLY=rate,crashes").expect(exit.Failure, "^slow sustains ", "^  error: node 1 did not return")
	if l.count("crash") != 1 {
		t.Errorf("runs: %q", l.made)
	}
}

// As on the report page, nothing is ranked across profiles, or on front ends that differ.
func TestChooseRanksByTheRules(t *testing.T) {
	l := newLab(t)
	const line, ranked = chooseLine + "PRODUCTS=slow,fast ONLY=rate", `^fast +\S+ +\S+ +slow `
	l.edit = func(_ study.Job, run *record.Run) {
		if run.Product == "fast" {
			run.Cluster.Nodes[0].Settings[record.Profile] = record.Stock
		}
	}
	l.raftrig(line).expect(0, "^fast sustains ", "!"+ranked)
	l.edit = nil
	l.write("slow/Makefile", "LIBRARY_READS := local\n")
	l.write("fast/Makefile", "LIBRARY_READS := local\n")
	l.raftrig(line+" FRONTEND=native").expect(0, "^Libraries on their native front end", "!"+ranked)
}

// A faster product is ranked only against those with its front end, connections and payload.
func TestChooseRanksWithinAClass(t *testing.T) {
	t.Parallel()
	for name, differ := range map[string]func(*record.Run){
		"nothing":     func(*record.Run) {},
		"front end":   func(run *record.Run) { run.Cluster.Nodes[0].Settings[record.Frontend] = record.Common },
		"connections": func(run *record.Run) { run.Knobs.Conns = 100 },
		"payload":     func(run *record.Run) { run.Knobs.Size = 8 },
	} {
		l := newLab(t)
		l.edit = func(_ study.Job, run *record.Run) {
			if run.Product == "fast" {
				differ(run)
			}
		}
		o, ranked := l.raftrig(chooseLine+"PRODUCTS=slow,fast ONLY=rate"), `^fast +\S+ +\S+ +slow `
		if name != "nothing" {
			ranked = "!" + ranked
		}
		if o.expect(0, ranked); (strings.Count(o.stdout, "\nproduct ") == 1) != (name == "nothing") {
			t.Errorf("%s differs:\n%s", name, o.stdout)
		}
	}
}
