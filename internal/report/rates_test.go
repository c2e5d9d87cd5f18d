package report

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"raftrig/internal/option/repeat"
	"raftrig/record"
)

// trials returns n runs at p99<20ms, which differ in their seeds from first on.
func trials(product string, rate int64, met bool, first, n uint64, changes ...func(*record.Run)) (runs []*record.Run) {
	for seed := first; seed < first+n; seed++ {
		r := syntheticRun(product, rate, 1.2*float64(rate), seed)
		r.SLO, r.Knobs.Conns = &record.Objective{SLO: "p99<20ms", Met: met}, 1
		for _, change := range changes {
			change(r)
		}
		runs = append(runs, r)
	}
	return runs
}

func reportOf(t *testing.T, runs ...[]*record.Run) *Report {
	dir := t.TempDir()
	writeRuns(t, dir, slices.Concat(runs...)...)
	return build(t, dir)
}

func program(name string) func(*record.Run) {
	return func(r *record.Run) {
		for i := range r.Cluster.Nodes {
			r.Cluster.Nodes[i].Build = map[string]string{"program": name}
		}
	}
}

func setting(name, value string) func(*record.Run) {
	return func(r *record.Run) {
		for _, n := range r.Cluster.Nodes {
			n.Settings[name] = value
		}
	}
}

var native = setting("frontend", "native")

func shortRun(r *record.Run) { r.Knobs.MeasureS = 5 }

func TestConfirmedRates(t *testing.T) {
	two, three := trials("a", 1000, true, 1, 2), trials("a", 1000, true, 1, 3)
	for name, c := range map[string]struct {
		runs [][]*record.Run
		want string
	}{
		"three runs":            {[][]*record.Run{three, trials("a", 1200, false, 4, 1, shortRun)}, "1000 1200 met in 3 of 3 runs of 30 s"},
		"short runs":            {[][]*record.Run{trials("a", 1000, true, 1, 5, shortRun)}, "0 0 candidate: a run met the SLO at 1k"},
		"published copies":      {[][]*record.Run{two, two}, "0 0 candidate"},
		"a ramp":                {[][]*record.Run{three, trials("a", 500, false, 4, 1, func(r *record.Run) { r.Knobs.RampTo = 9000 })}, "1000 0 met in 3"},
		"two builds":            {[][]*record.Run{two, trials("a", 1000, true, 3, 2, program("b"))}, "0 0 candidate"},
		"a newer build":         {[][]*record.Run{three, trials("a", 500, false, 4, 1, program("b"))}, "1000 0 met in 3 of 3 runs of 30 s; no higher rate failed; not the newest build"},
		"a later miss below":    {[][]*record.Run{three, trials("a", 500, false, 4, 1)}, "0 500 candidate"},
		"a short miss at half":  {[][]*record.Run{three, trials("a", 500, false, 4, 1, shortRun)}, "0 500 a run at half the candidate rate, 500, missed"},
		"a short repeat":        {[][]*record.Run{three, trials("a", 500, false, 4, 1, shortRun), trials("a", 500, true, 5, 1, shortRun)}, "0 500 a run at half"},
		"a full repeat":         {[][]*record.Run{three, trials("a", 500, false, 4, 1, shortRun), trials("a", 500, true, 5, 1)}, "1000 500 met in 3"},
		"a repeat that missed":  {[][]*record.Run{three, trials("a", 500, false, 4, 1, shortRun), trials("a", 500, false, 5, 1)}, "0 500 candidate"},
		"a search miss at half": {[][]*record.Run{three, trials("a", 500, false, 0, 1, shortRun)}, "1000 500 met in 3"},
		"a violation in another group": {[][]*record.Run{three, trials("a", 500, true, 4, 1, func(r *record.Run) {
			r.SLO, r.Cluster.Durable, r.Proof.State = nil, record.Synced, record.Violated
		})}, "0 0 safety violation"},
	} {
		rows := reportOf(t, c.runs...).Rates
		if got := fmt.Sprint(rows[0].Rate, rows[0].LowestFailed, " ", rows[0].Note); len(rows) != 1 || !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %d rows, %s", name, len(rows), got)
		}
	}
}

// No table, bar scale or ordered list spans front ends, client shapes, payloads or profiles.
func TestOnlyLikeRowsAreRanked(t *testing.T) {
	cpu := func(r *record.Run) {
		for i := range r.Cluster.Nodes {
			r.Cluster.Nodes[i].Cost = &record.Cost{CPUS: []float64{8, 2, 2}[i] * float64(r.Measured.OK) / 1e6}
		}
	}
	var runs [][]*record.Run
	ownHosts := func(r *record.Run) { r.Cluster.Topology = "single_az" }
	add := func(product string, rate int64, changes ...func(*record.Run)) {
		runs = append(runs, trials(product, rate, true, uint64(3*len(runs)), 3, append(changes, cpu, ownHosts)...))
	}
	add("braft", 1000)
	add("hashiraft", 2000)
	add("hashiraft", 3000, func(r *record.Run) { r.Knobs.Conns = 100 })
	add("hashiraft", 4000, func(r *record.Run) { r.Knobs.Size = 8 })
	add("hashiraft", 5000, setting("profile", "stock"), setting("max-append", "64"))
	add("hashiraft", 6000, native)
	add("etcd", 7000, native)
	add("nats", 8000, native)
	add("braft", 9000, native)
	add("openraft", 9500, native)
	r := reportOf(t, runs...)
	var got []string
	for _, table := range rankings(r.Rates) {
		line := strings.ReplaceAll(table.Heading(), "\u00a0", " ")
		for _, row := range table.Rows {
			if line += fmt.Sprint("; ", row.Name, " ", row.Rate, " ", row.Bar); math.Round(row.LeaderCPU.Median()) != 8 || math.Round(row.FollowerCPU.Median()) != 2 {
				t.Errorf("%s: CPU %v and %v", line, row.LeaderCPU, row.FollowerCPU)
			}
		}
		got = append(got, line)
	}
	want := []string{
		"Libraries on the common front end: 1 connection, 64 B; hashiraft 5000 100",
		"Libraries on the common front end: 1 connection, 64 B; hashiraft 2000 100; braft 1000 50",
		"Libraries on the common front end: 1 connection, 8 B; hashiraft 4000 100",
		"Libraries on the common front end: 100 connections, 64 B; hashiraft 3000 100",
		"Whole systems: 1 connection, 64 B; nats 8000 100; etcd 7000 87.5",
		"Libraries on the gRPC gateway: 1 connection, 64 B; hashiraft 6000 100",
		"Own front ends, not ranked: 1 connection, 64 B; braft 9000 0; openraft 9500 0",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s", strings.Join(got, "\n"))
	}
	tables := 0
	for _, b := range r.Comparison.Choices[0].Boards {
		if tables += len(b.Rates()); len(b.Costs()) != len(b.Rates()) {
			t.Errorf("%s: %d tables of costs, and %d of rates", b.Settings, len(b.Costs()), len(b.Rates()))
		}
	}
	if tables != len(want) {
		t.Errorf("the page has %d tables of rates, want %d", tables, len(want))
	}
	if line, _ := repeat.Command(runs[4][0]); !strings.Contains(line, " FRONTEND=common PROFILE=stock") {
		t.Errorf("the command does not repeat the run: %s", line)
	}
}

// Rates that were measured on a shared host follow its state, so nothing orders them.
func TestSharedHostRanksNoRates(t *testing.T) {
	r := reportOf(t, trials("a", 1000, true, 1, 3), trials("b", 9000, true, 4, 3))
	if table := rankings(r.Rates)[0]; table.Ranked() || table.Rows[0].Name != "a" || table.Rows[1].Bar != 0 {
		t.Errorf("rates begin with %s", table.Rows[0].Name)
	}
	if got, want := describe(opening(r), "confirmed rate"), "a at least 1k/s; b at least 9k/s"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// A run below "failed at" that missed the SLO would seem to contradict it.
func TestMissThatIsNoFailureIsNamed(t *testing.T) {
	late := func(r *record.Run) { r.Verdict = record.Verdict{Reasons: []record.Reason{{Code: "lag"}}} }
	r := reportOf(t, trials("a", 1000, true, 1, 3), trials("a", 2000, false, 4, 1, late), trials("a", 4000, false, 5, 1))
	if c := opening(r).Rates()[0].Rows[0].Cells[1]; c.Main.String() != "4k" || c.More.String() != "a run at 2k missed, but the load generator was the limit" {
		t.Errorf("%+v", c)
	}
}

func TestFailoverNeedsNineCrashes(t *testing.T) {
	crashes := func(r *record.Run) {
		elected := 1.9
		r.Script = "calm kill leader for 5s"
		r.Faults = slices.Repeat([]record.Fault{{Line: r.Script, OutageS: 2, ElectedS: &elected}}, 3)
	}
	table := reportOf(t, trials("a", 500, false, 1, 3, crashes), trials("b", 500, false, 1, 2, crashes), trials("b", 500, false, 1, 2, crashes)).Comparison.Failovers()
	if a, b := table.Rows[0].Cells, table.Rows[1].Cells; a[0].Main.String() != "2.0 s" || a[1].Main.String() != "1.9 s" || b[0].Main.String() != "too few crashes" || b[2].Main.String() != "6" {
		t.Errorf("%+v", table.Rows)
	}
}

func TestFailoverWithApplyIsKeptApart(t *testing.T) {
	crashes := func(r *record.Run) {
		r.Script = "calm kill leader for 5s"
		r.Faults = slices.Repeat([]record.Fault{{Line: r.Script, OutageS: 7}}, 3)
	}
	applying := setting(record.ApplyUS, "1000")
	for _, same := range []bool{false, true} {
		steady := trials("a", 500, true, 4, 3)
		if same {
			steady = trials("a", 500, true, 4, 3, applying)
		}
		r := reportOf(t, steady, trials("a", 500, false, 1, 3, crashes, applying))
		if row := r.Comparison.Failovers().Rows[0]; !strings.HasSuffix(row.More, ", APPLY=1ms") {
			t.Errorf("%+v", row)
		}
		if b := opening(r); (b.failover != nil) != same || strings.Contains(b.Caption, "apply-us 1000") != same {
			t.Errorf("with the same APPLY (%t): %q has the column %+v", same, b.Caption, b.failover)
		}
	}
}

// Runs with different CONNS confirm nothing together. One connection per request is one
// setting, although its number follows the rate.
func TestConnectionsSeparateRates(t *testing.T) {
	conns := func(n, inflight int) func(*record.Run) {
		return func(r *record.Run) { r.Knobs.Conns, r.Knobs.MaxInflight = n, inflight }
	}
	for _, c := range []struct {
		a, b func(*record.Run)
		want int64
	}{
		{conns(1, 1000), conns(4, 1000), 0},
		{conns(4, 1000), conns(8, 1000), 0},
		{conns(100, 1000), conns(100, 100), 0},
		{conns(100, 100), conns(200, 200), 1000},
	} {
		if rows := reportOf(t, trials("a", 1000, true, 1, 2, c.a), trials("a", 1000, true, 3, 2, c.b)).Rates; rows[0].Rate != c.want {
			t.Errorf("%s: %d, want %d", rows[0].Label, rows[0].Rate, c.want)
		}
	}
}

func TestQuickRunsAreApart(t *testing.T) {
	r := reportOf(t, trials("a", 1000, true, 1, 3), trials("a", 500, false, 4, 1, func(r *record.Run) { r.Quick = true }))
	if len(r.Rates) != 2 || r.Rates[0].Rate != 1000 || r.Rates[1].Name != "a, quick" {
		t.Errorf("%d rows, the first with %d req/s", len(r.Rates), r.Rates[0].Rate)
	}
	if e, runs := newestAlike(r.Runs, noneApart); e.from.quick() || len(runs) != 3 {
		t.Errorf("the leaderboard takes %d runs", len(runs))
	}
}
