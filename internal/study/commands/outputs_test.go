package commands

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/analysis/figures"
	"raftrig/internal/analysis/predict"
	"raftrig/internal/analysis/zone"
	"raftrig/internal/fault/faultcost"
	"raftrig/internal/render"
	"raftrig/internal/report"
	runreport "raftrig/internal/report/summary"
	"raftrig/internal/results"
	"raftrig/internal/study"
	"raftrig/internal/study/compare"
	"raftrig/internal/study/operations"
	"raftrig/internal/study/pagedata"
	"raftrig/internal/study/recheck"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// text returns an output as an outcome, with single spaces in place of markup.
func (l *lab) text(output string, err error) outcome {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
	output = regexp.MustCompile(`(?s)<style.*?</style>|<script.*?</script>|</?[a-z][^>]*>`).ReplaceAllString(output, " ")
	return outcome{T: l.T, stdout: strings.Join(strings.Fields(output), " ")}
}

func (l *lab) sweeps() []string {
	paths, _ := filepath.Glob(l.path("results/*/sweep.csv"))
	return paths
}

// page returns the report page of the lab's records and sweeps.
func (l *lab) page() outcome {
	r, err := report.Open(l.Context(), append(l.sweeps(), l.records...), report.Options{Features: pagedata.Features{}, Private: true})
	if err != nil || r.Write(l.path("page.html")) != nil {
		l.Fatal("no page: ", err)
	}
	html, err := os.ReadFile(l.path("page.html"))
	return l.text(string(html), err)
}

func rechecked(t *testing.T, kind, document string) string {
	f := &recheck.Figure{Product: "slow", Kind: kind}
	recheck.Run(t.Context(), []*recheck.Figure{f}, func([]string) ([]byte, error) { return []byte(document), nil }, nil)
	return f.Bound.Mark(fmt.Sprint(f.Measured))
}

// Every output gives the same figures and bounds for the same records.
func TestOutputsAgree(t *testing.T) {
	for _, c := range []struct {
		cores int
		pace  string // of a saturated client
	}{{8, ""}, {2, "park"}, {8, "park"}, {8, "spin"}, {64, "spin"}} {
		t.Run(fmt.Sprint("latency and ceiling ", c), func(t *testing.T) {
			ceiling, limit, number := "at least 1k/s", "client", "at least 1000"
			if c.pace == "" {
				ceiling, limit, number = "1k/s", "product", "1000"
			}
			l := newLab(t)
			var runs []*record.Run
			l.edit = func(_ study.Job, run *record.Run) {
				run.Conditions, run.Hosts = &record.Conditions{RTTUS: []float64{400}}, []record.HostShare{{Cores: c.cores, Idle: 1 - 1.5/float64(c.cores)}}
				run.Knobs.Arrival, run.Knobs.Pace = "poisson", map[bool]string{true: "park", false: "spin"}[c.pace == "park"]
				if run.Knobs.Mode == "closed" { // a spinning lane has all of its core at any load
					run.Rig.CPUShare, run.Rig.LaneCPUShare, run.Rig.LaneBusyShare = 1, 1, map[string]float64{"spin": 0.99, "": 0.3}[c.pace]
				}
				runs = append(runs, run)
			}
			const line = "compare PRODUCTS=slow RATE=500 FORMAT=%s"
			l.raftrig(fmt.Sprintf(line, "text")).expect(0, `^slow .*  0.5 / 0.5 \(1.25\) +`+ceiling+` +`+limit)
			l.raftrig(fmt.Sprintf(line, "md")).expect(0, `\| 0.5 / 0.5 \(1.25\) \| `+ceiling+` \| `+limit)
			document := l.raftrig(fmt.Sprintf(line, "json")).expect(0, `"p50_us": 500,`, `"throughput": 1000,`, `"limited_by": "`+limit).stdout
			if ms, perS := rechecked(t, "latency", document), rechecked(t, "ceiling", document); ms != "0.5" || perS != number {
				t.Errorf("recheck: %v ms, %v/s", ms, perS)
			}
			l.page().expect(0, `0.5 ms 0.5 to 0.5, 3 runs `+ceiling+` 1k to 1k, 3 runs`)
			l.text(compare.Repeats{All: runs}.Ceiling(), nil).expect(0, "^"+ceiling)
			var closed figures.ClosedRuns
			closed.Add(runs[2])
			l.text(closed.String(), nil).expect(0, "^"+ceiling)
			var summary strings.Builder
			err := runreport.Summary(&summary, runs[2])
			l.text(summary.String(), err).expect(0, map[string]string{"product": "cause: concurrency", "client": "limited by the client"}[limit])
			fitted, err := predict.Read(l.records...)
			if err != nil {
				t.Fatal(err)
			}
			if e := fitted.Fit()[0].Evaluate(predict.Point{RTTMS: 0.4, Rate: 500}); e.P50MS != 0.5 || e.Ceiling != 1000 || e.AtLeast != (c.pace != "") {
				t.Errorf("predict: %+v", e)
			}
		})
	}

	for name, c := range map[string]struct {
		bound, sign string
		edit        func(*record.Run)
	}{
		"exact":              {"", "", func(*record.Run) {}},
		"saturated host":     {"at most ", "≤", func(r *record.Run) { r.Hosts = []record.HostShare{{Cores: 2, Idle: 0.05}} }},
		"one saturated lane": {"at most ", "≤", func(r *record.Run) { r.Rig.LaneCPUShare, r.Rig.BusiestLaneShare = 0.1, 0.99 }},
		"unacknowledged": {"at least ", "≥", func(r *record.Run) {
			for i := range r.Latency.Percentiles {
				r.Latency.Beyond, r.Latency.Percentiles[i].AtLeast = r.Latency.Count+1, true
			}
		}},
	} {
		t.Run("sweeps, ab and curves: "+name, func(t *testing.T) {
			want := "p50 " + c.bound + "500 us, p99 " + c.bound + "500 us"
			if c.bound == "" {
				want = "!bounds|p50 at"
			}
			l := newLab(t)
			l.edit = func(_ study.Job, run *record.Run) {
				ok := record.Property{Result: record.Passed}
				run.Proof = record.Proof{State: record.Held, Writes: ok, Replicas: ok, History: ok}
				c.edit(run)
			}
			l.raftrig("ab slow B=stock PAIRS=7 MODE=open RATE=500").expect(0, want)
			l.running, l.records = true, nil
			var sweep struct{ CSV string }
			if err := json.Unmarshal([]byte(l.raftrig("sweep slow RATES=400,500 REPEATS=1 FORMAT=json").expect(0, want).stdout), &sweep); err != nil {
				t.Fatal(err)
			}
			l.page().expect(0, "500 1 500 "+c.sign+"500 µs "+c.sign+"500 µs", "slow served 500 req/s with p50 "+c.bound+"500 µs")
			for _, path := range l.records { // the CSV file must suffice
				if err := os.Remove(path); err != nil {
					t.Fatal(err)
				}
			}
			marked := results.Bound(strings.TrimSpace(c.bound)).Relation() + "500 us"
			l.raftrig("sweep zone "+sweep.CSV).expect(0, "  "+marked+" +"+marked+"  passes")
			l.raftrig("sweep zone -format md "+sweep.CSV).expect(0, `\| `+marked+` \| `+marked)
			compared := l.raftrig("sweep compare " + sweep.CSV + " " + sweep.CSV).expect(0)
			l.text(compared.stdout+compared.stderr, nil).expect(0, want)
			l.records = nil
			figure := c.bound + "500 µs"
			if name == "unacknowledged" {
				figure += " served only: 500 µs"
				l.raftrig("sweep zone "+sweep.CSV).expect(0, "^ +500 .*served only: p50 500 us, p99 500 us")
			}
			l.page().expect(0, `\d `+figure+" "+figure)
		})
	}

	t.Run("causes", causesAgree)

	t.Run("failover and CPU", func(t *testing.T) {
		l := newLab(t)
		l.edit = func(_ study.Job, run *record.Run) {
			if run.Cluster.Nodes[1].Cost = (&record.Cost{CPUS: 2}); run.Faults != nil {
				lostQuorum := record.Fault{Line: "calm kill leader,follower for 5s", Nodes: []int{1, 2}, OutageS: 9, ElectedS: new(8.9)}
				run.Faults = append(run.Faults, lostQuorum, lostQuorum, lostQuorum)
				l.text(runreport.Failover(run), nil).expect(0, `^failover 2.00 s \(median of 3\)`)
			}
		}
		const line = "figures SLO=p99<9ms PRODUCTS=slow ONLY=crashes,cpu"
		l.raftrig(line).expect(0, `unavailable for 2.0 s \(1.0..3.0;.*crashes: 9$`, `follower\) 500.0, 200.0 us`)
		l.measured().expect(0, `\| 2.0 s \(1.0..3.0;`, `\| 500.0, 200.0 us`)
		l.page().expect(0, `500.0 µs .* 200.0 µs .* 2.0 s 1.0 to 3.0, timeout`, `2.0 s 1.0 to 3.0 s .* s 9 2s`)
		costs, err := faultcost.Read(l.records[3:])
		if err != nil {
			t.Fatal(err)
		}
		for format, want := range map[string]string{"text": "kill leader for 5s 9 2.00 ", "csv": ",kill leader for 5s,9,2.00,"} {
			var table strings.Builder
			err := cmp.Or(render.Write(&table, format, faultcost.Report(costs)), faultcost.Failure(costs))
			l.text(table.String(), err).expect(0, want)
		}
		if s := rechecked(t, "failover", l.raftrig("choose SLO=p99<9ms PRODUCTS=slow ONLY=crashes FORMAT=json").expect(0, `"half_p99_us": null`).stdout); s != "2" {
			t.Errorf("recheck: %v s", s)
		}
	})
}

// At 10 Mbit/s, 256 writes of 16 KiB occupy the link for longer than the election timeout.
func TestCompareStepsDown(t *testing.T) {
	l := newLab(t)
	l.edit = func(_ study.Job, run *record.Run) {
		run.Conditions, run.Emulation = &record.Conditions{RTTUS: []float64{60e3}, BitsPerS: 10e6}, &record.Emulation{LinkUse: 0.97}
		if run.Measured.OK = map[int]int64{64: 690, 16: 700}[run.Knobs.Threads]; run.Measured.OK == 0 {
			invalidate(run, "leader")
		}
	}
	l.raftrig("compare PRODUCTS=slow ONLY=ceiling").expect(0, `^slow .* at least 70/s +bandwidth `)
	if !slices.Equal(l.made, []string{"slow ceiling-256", "slow ceiling-64", "slow ceiling-16"}) {
		t.Errorf("runs %q", l.made)
	}
	l.page().expect(0, `at least 70/s 1 run`, `!throughput \d+ outstanding`)
	l.records = l.records[1:]
	l.page().expect(0, `throughput 16 outstanding`, `!ceiling closed loop`)
}

func TestCompareDescribesAFleet(t *testing.T) {
	leader, rtt := 1, &record.RTT{Pairs: []record.RTTPair{{From: 1, To: 2, MinUS: 200, AvgUS: 200, P50US: 200, N: 9}}}
	l := newLab(t)
	l.edit = func(_ study.Job, run *record.Run) {
		c := &run.Cluster
		if c.Topology, c.RTT, c.Nodes[0].Zone, c.Nodes[1].Zone = "multi_az", rtt, "a", "b"; run.Product == "fast" {
			c.LeaderBefore, c.LeaderAfter = leader, leader
		}
	}
	const line = "compare PRODUCTS=slow,fast RATE=500 ONLY=moderate"
	l.raftrig(line).expect(0, `^Topology: multi_az, .* Floor: 0.2 ms\.$`, `^slow .* \(2.50\)`, `within 5%`, `!loopback|another zone`)
	leader = 2
	l.raftrig(line).expect(0, `Floors: 0.2 to 0.4 ms`, `^fast, leader in another zone `, `^slow  `, `not ranked`)
	rtt = nil
	l.raftrig(line).expect(0, `run raftrig node-rtt`, `^fast, leader in another zone `, `not ranked`)
}

func TestPageRanksNoUpperBound(t *testing.T) {
	for idle, want := range map[float64][]string{0.5: {"×1.00 tied best"}, 0.05: {"at most 0.5 ms", "!×1.00"}} {
		l := newLab(t)
		l.edit = func(_ study.Job, run *record.Run) {
			if run.Cluster.Nodes[0].Settings[record.Frontend] = record.Common; run.Product == "fast" {
				run.Hosts = []record.HostShare{{Cores: 2, Idle: idle}}
			}
		}
		l.raftrig("compare PRODUCTS=slow,fast RATE=500 ONLY=moderate").expect(0)
		l.page().expect(0, want...)
	}
}

func TestUnknownPercentilesAreNull(t *testing.T) {
	run := fakeRun(map[string]string{"MODE": "open", "RATE": "100"})
	run.Latency.Count = 200
	row := ladder.FromRun(run)
	for want, v := range map[string]any{
		`"p50_us":500,"p99_us":null,"ratio":null,.*"in_zone":null}`: zone.Judge(100, []ladder.Row{row}, zone.DefaultLimits()),
		`"p99_us":2,"ratio":2,.*"in_zone":false`:                    zone.Point{P50US: 1, P99US: 2, Ratio: 2},
		`"p50_us":500,"p99_us":null`:                                study.BriefOf(row),
		`"p50_us":null,"p99_us":null}`:                              report.Moment{},
		`"p99_before_us":null,"p99_during_us":7,`:                   operations.Result{P99DuringUS: 7},
	} {
		data, err := json.Marshal(v)
		(&lab{T: t}).text(string(data), err).expect(0, want)
	}
}

func TestSweepNamesASaturatedClient(t *testing.T) {
	for busy, want := range map[float64]string{0.99: "saturated client", 0.5: "!saturated client"} {
		l := newLab(t)
		l.running, l.edit = true, func(_ study.Job, run *record.Run) { run.Rig.LaneCPUShare = busy }
		l.raftrig("sweep slow RATES=500,2k REPEATS=1 FORMAT=json").expect(0, want)
	}
}

func TestColdFiguresAreMarkedAndNotRanked(t *testing.T) {
	l := newLab(t)
	l.edit = func(_ study.Job, run *record.Run) {
		if run.Hosts = []record.HostShare{{Cores: 2, Idle: 0.5}}; run.Product == "slow" {
			run.JIT = &record.JIT{Cold: "still compiling"}
		}
	}
	l.raftrig("compare PRODUCTS=slow,fast RATE=500").expect(0, `^slow .* 0.5 / 0.5, cold +1k/s, cold `, `!^fast .*cold|median|slow levels off`)
	l.page().expect(0, "0.5 ms, cold", "1k/s, cold")
	l.raftrig("figures SLO=p99<9ms PRODUCTS=slow ONLY=crashes").expect(1, "a cold run cannot be published")
	if l.exists("figures/slow.json") {
		t.Error("a cold figure was kept")
	}
}
