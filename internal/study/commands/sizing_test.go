package commands

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/option"
	"raftrig/internal/report"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/internal/study/pagedata"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

const sizingLine = "choose SLO=p99<5ms "

// sizingLab has three nodes with four cores each. A node takes 0.1 cores, a thousandth per group and a ten-thousandth per request.
func sizingLab(t *testing.T) *lab {
	l := newLab(t)
	l.further = []engine.Node{{Node: 3, Durable: record.Memory, Err: errors.New("not asked")}}
	l.edit = func(job study.Job, run *record.Run) {
		groups, _ := strconv.Atoi(strings.Fields(job.Kind)[0])
		cores := 0.1 + float64(groups)/1e3 + float64(run.Knobs.Rate)/1e4
		run.Environment.CoresAllowed, run.Cluster.Durable = 4, record.Memory
		run.Cluster.Nodes = slices.Repeat(run.Cluster.Nodes[:1], 3)
		for i := range run.Cluster.Nodes {
			n := &run.Cluster.Nodes[i]
			if n.ID, n.Cost = i+1, (&record.Cost{CPUS: run.MeasuredS * cores, MemoryBytes: int64(20+groups) << 20}); slices.Contains(job.Down, n.ID) {
				n.Err, n.Cost, run.Cluster.LeaderAfter = "refused", nil, 2
			}
		}
	}
	return l
}

func TestChooseSizesTheNodes(t *testing.T) {
	l := sizingLab(t)
	l.raftrig(sizingLine+"PRODUCTS=slow,fast RATE=4k RAFT_GROUPS=96").expect(0,
		`^At 4k req/s, p99<5ms is met by fast; missed by slow\.$`,
		`^fast +met +0.5 met +cores 15%\n- node 1 down +met `, `^fast +100% +0.6 +120 +- +- +-$`, `^fast +0.1/0.1/0.1 +20/100/0 `,
		`^slow +missed +0.5 missed at 50% +cores`, `^slow +\d+% +0.6 \(0.45-\S+\) +120 \(`, `^Needs from under 100% `)
	if r, _ := l.onlySaved(); len(r.Runs) != len(l.made) {
		t.Errorf("saved %v of %q", r.Runs, l.made)
	}
	r, err := report.Open(t.Context(), []string{l.path("results")}, report.Options{Features: pagedata.Features{}})
	charts, _ := filepath.Glob(l.path("results/choose/*.svg"))
	if err != nil || r.Write(l.path("page.html")) != nil || len(charts) != 1 || r.Entries[0].Title != "Sizing: slow, fast" {
		t.Fatal(err, charts)
	}
	for _, file := range []string{l.path("page.html"), charts[0]} {
		text, _ := os.ReadFile(file)
		for _, want := range []string{"SLO 5", "limit 4", "estimate, with its range"} {
			if !strings.Contains(string(text), want) {
				t.Errorf("%s lacks %q", file, want)
			}
		}
	}
}

func TestSizingStatus(t *testing.T) {
	for options, want := range map[string]struct {
		status int
		text   string
	}{
		"PRODUCTS=fast RATE=400 QUICK=1":                      {0, `(?s)^fast +0.1/-/0.1 .*^quick: left out: 25s of each run's 30s`},
		"PRODUCTS=fast RATE=400 ONLY=healthy":                 {0, `!down`},
		"PRODUCTS=fast RATE=400 FORMAT=json":                  {0, `"runs_out_first": "cores"`},
		"PRODUCTS=fast RATE=4k RAFT_GROUPS=96 SCALE=0.25":     {exit.Invalid, `^fast +undecided +0.5 met at 25% `},
		"PRODUCTS=slow RATE=4k":                               {exit.Missed, `^slow is not sized: at 4000 req/s, .* a single group's costs cannot be multiplied`},
		"PRODUCTS=fast RATE=400 VIOLATE=1":                    {exit.Failure, `safety violation`},
		"PRODUCTS=fast RATE=400 TURNS=9":                      {exit.Usage, `TURNS: with RATE, choose searches for no rate`},
		"PRODUCTS=fast RATE=400 ONLY=crashes":                 {exit.Usage, `parts healthy, down`},
		"PRODUCTS=fast RATE=400 SLO=p99<5ms,rate>1k":          {exit.Usage, `RATE is the throughput`},
		"PRODUCTS=fast RATE=400 SLO=read.p99<5ms":             {exit.Usage, `the load has none`},
		"PRODUCTS=fast RATE=400 SCALE=0.5":                    {exit.Usage, `requires two shares`},
		"PRODUCTS=fast RATE=400 SCALE=0.5 KEY_DIST=zipf":      {exit.Usage, `hot keys`},
		"PRODUCTS=fast RATE=1k..2k":                           {exit.Usage, `RATE=1k..2k`},
		"PRODUCTS=fast SCALE=0.5 RAFT_GROUPS=96 ONLY=crashes": {exit.Usage, `share of RATE`},
	} {
		t.Run(options, func(t *testing.T) { sizingLab(t).raftrig(sizingLine+options).expect(want.status, want.text) })
	}
}

// No emulated disk implies a durability here, as on a fleet.
func TestSizingMeasuresASyncedLog(t *testing.T) {
	for _, c := range []struct{ env, line, want string }{
		{"", "", record.Synced}, {"", " DURABLE=memory", record.Memory}, {"DURABLE=written\n", "", record.Written},
	} {
		l, got := sizingLab(t), ""
		l.write(".env", c.env)
		var said strings.Builder
		status := runLine(t.Context(), l.root, strings.Fields(sizingLine+"PRODUCTS=fast RATE=400"+c.line), &said, &said, func(e *engine.Engine) study.Executor {
			got = e.Options().Text(option.DURABLE)
			return l.executor(e)
		})
		if status != 0 || got != c.want {
			t.Errorf("%q: status %d with DURABLE=%s, want %s:\n%s", c.env+c.line, status, got, c.want, &said)
		}
	}
}

func TestSizingStatesItsArrivals(t *testing.T) {
	l := sizingLab(t)
	costs := l.edit
	l.edit = func(job study.Job, run *record.Run) {
		costs(job, run)
		load := option.Set{}.With("BURST=10").With(job.Options()...)
		run.Knobs.Arrival, run.Knobs.Burst = load.Text(option.ARRIVAL), load.Int(option.BURST)
	}
	l.raftrig(sizingLine+"PRODUCTS=fast RATE=400 BURST=10").expect(0, `^400 req/s to 1 group, ARRIVAL=poisson, BURST=10, 0% reads`)
}

func TestStoredRateDoesNotSize(t *testing.T) {
	l := newLab(t)
	l.write(".env", "RATE=400\nSCALE=0.5\n")
	l.raftrig(chooseLine+"PRODUCTS=slow ONLY=rate").expect(0, "^slow sustains ")
}

func TestShareHasItsPartOfTheLoad(t *testing.T) {
	l, loads := sizingLab(t), map[string]option.Set{}
	l.before = func(_ string, job study.Job) error {
		loads[job.Kind] = option.Set{}.With(job.Options()...)
		return nil
	}
	l.raftrig(sizingLine + "PRODUCTS=fast RATE=4k RAFT_GROUPS=96 ACTIVE_GROUPS=48 KEYS=8000 READS=0.5 SCALE=0.25")
	for k, want := range map[option.Key]string{
		option.RAFT_GROUPS: "24", option.ACTIVE_GROUPS: "12", option.RATE: "1000", option.KEYS: "2000",
		option.PRELOAD: "1", option.ARRIVAL: "poisson", option.SLO: "write.p99<5ms,read.p99<5ms",
	} {
		if got := loads["24 healthy"].Text(k); got != want {
			t.Errorf("%s=%s, want %s", k, got, want)
		}
	}
}

func TestIdleRunHasRequestsWhateverTheArrivals(t *testing.T) {
	l := sizingLab(t)
	l.before = func(_ string, job study.Job) error {
		load := option.Set{}.With("ARRIVAL=poisson", "BURST=10").With(job.Options()...)
		if strings.HasSuffix(job.Kind, "idle") != (load.Text(option.ARRIVAL) == "uniform" && load.Int(option.BURST) == 1) {
			t.Errorf("%s has the load %q", job.Kind, job.Load)
		}
		return nil
	}
	l.raftrig(sizingLine + "PRODUCTS=fast RATE=400 ARRIVAL=poisson BURST=10").expect(0)
}

func TestSizingNeedsNoClusterWithAllGroups(t *testing.T) {
	l := sizingLab(t)
	l.before = func(_ string, job study.Job) error {
		if strings.HasPrefix(job.Kind, "96 ") {
			return errors.New("too many open files")
		}
		return nil
	}
	l.raftrig(sizingLine+"PRODUCTS=fast RATE=4k RAFT_GROUPS=96").expect(exit.Invalid,
		`^fast +50% +0.6 \(`, `^fast +0.1/0.1/0.1 `, `^fast with 96 groups, idle: too many open files`)
}

func TestSizingResumesAfterEveryRun(t *testing.T) {
	const line = sizingLine + "PRODUCTS=slow,fast RATE=4k RAFT_GROUPS=96"
	whole, l := sizingLab(t), sizingLab(t)
	want, o := whole.raftrig(line), outcome{status: exit.Interrupted}
	for runs := 1; o.status == exit.Interrupted && runs < 50; runs++ {
		l.before = func(string, study.Job) error {
			if len(l.made) < runs {
				return nil
			}
			l.interrupt()
			return engine.ErrInterrupted
		}
		o = l.raftrig(line)
	}
	if o.expect(0, regexp.QuoteMeta(want.stdout)); !slices.Equal(l.made, whole.made) {
		t.Errorf("resumed: %q\nuninterrupted: %q", l.made, whole.made)
	}
}
