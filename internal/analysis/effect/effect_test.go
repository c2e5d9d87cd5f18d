package effect

import (
	"encoding/json"
	"flag"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftrig/internal/analysis/stats"
	"raftrig/sweep/ladder"
)

var comparisons = flag.Uint64("comparisons", 1500, "simulated comparisons per false-positive rate")

// host is a model of noise, in standard deviations of logarithms.
type host struct {
	// speed varies from run to run for all processes, and own for each figure alone.
	speed, own float64
	// disturbed is the share of the runs with five times the noise, and second is what the second
	// run of a pair loses.
	disturbed, second float64
}

// drifting follows the closed-loop records in figures/, where CPU time per request varies by
// about 10% and its ratios between processes by 2 to 3%.
var drifting = host{speed: 0.10, own: 0.02, disturbed: 0.05}

// compare simulates ab, with its random order and its early stop.
func (h host) compare(seed uint64, pairs int, patch func(*ladder.Row)) Figures {
	random, plan := rand.New(rand.NewPCG(seed, 1)), stats.Sequential{Pairs: pairs}
	runs := make([]stats.Run, 0, 2*pairs)
	for !plan.Done(runs) {
		bAt := random.IntN(2)
		for i := range 2 {
			scale := 1.0
			if random.Float64() < h.disturbed {
				scale = 5
			}
			slow := math.Exp(scale*h.speed*random.NormFloat64() + h.second*float64(i))
			noisy := func(v float64) float64 { return v * math.Exp(scale*h.own*random.NormFloat64()) }
			r := ladder.Row{
				Started: strconv.Itoa(1000 + len(runs)), Achieved: noisy(1e5 / slow), P50US: noisy(900 * slow), P99US: noisy(3000 * slow),
				LeaderCPUUS: noisy(8.6 * slow), OtherCPUUS: noisy(5 * slow), ClientCPUUS: noisy(1.5 * slow),
				SyncsPerWrite: noisy(0.03), DiskB: noisy(400), NodesB: noisy(300),
			}
			if i == bAt {
				patch(&r)
			}
			runs = append(runs, stats.Run{Row: r, B: i == bAt})
		}
	}
	return Of(runs, plan.Alpha())
}

// rate is the percentage of n comparisons with a figure that matches.
func (h host) rate(n uint64, pairs int, patch func(*ladder.Row), match func(Figure) bool) (percent float64) {
	for seed := range n {
		if slices.ContainsFunc(h.compare(seed, pairs, patch), match) {
			percent += 100 / float64(n)
		}
	}
	return percent
}

func is(name string, results ...string) func(Figure) bool {
	return func(f Figure) bool { return strings.HasPrefix(f.Figure, name) && slices.Contains(results, f.Result) }
}

// Independent figures are the worst case: they use nearly all of the 5%, so the limit allows
// for the sampling error.
func TestFalsePositiveRate(t *testing.T) {
	n := *comparisons
	limit := 100 * (stats.Alpha + 2*math.Sqrt(stats.Alpha*(1-stats.Alpha)/float64(n)))
	for name, h := range map[string]host{"drifting": drifting, "independent": {own: 0.05}, "order effect": {own: 0.01, second: 0.05}} {
		for _, pairs := range []int{7, 12, 16} {
			got := h.rate(n, pairs, func(*ladder.Row) {}, func(f Figure) bool { return f.Differs })
			if t.Logf("%s, %d pairs: %.2f%%", name, pairs, got); got > limit {
				t.Errorf("that exceeds %.1f%%", limit)
			}
		}
	}
}

func TestPower(t *testing.T) {
	for name, c := range map[string]struct {
		patch    func(*ladder.Row)
		match    func(Figure) bool
		from, to float64
	}{
		"leader":                     {func(r *ladder.Row) { r.LeaderCPUUS *= 1.1 }, is("leader", Worse), 90, 101},
		"leader, without the ratios": {func(r *ladder.Row) { r.LeaderCPUUS *= 1.1 }, is("leader CPU", Worse), 0, 20},
		"leader, spinning client":    {func(r *ladder.Row) { r.LeaderCPUUS, r.ClientCPUUS = 1.1*r.LeaderCPUUS, 0 }, is("leader", Worse, Higher), 90, 101},
		"all nodes":                  {func(r *ladder.Row) { r.LeaderCPUUS *= 1.1; r.OtherCPUUS *= 1.1 }, is("", Worse, Higher), 90, 101},
		"fewer syncs":                {func(r *ladder.Row) { r.SyncsPerWrite *= 0.8 }, is("syncs", Better), 90, 101},
		"more bytes":                 {func(r *ladder.Row) { r.NodesB *= 1.2 }, is("network", Worse), 90, 101},
		"cheaper followers":          {func(r *ladder.Row) { r.OtherCPUUS *= 0.8 }, is("follower", Better), 90, 101},
		// A ratio also rises when its denominator falls.
		"cheaper followers, blamed": {func(r *ladder.Row) { r.OtherCPUUS *= 0.8 }, is("leader", Worse), 0, 5},
		"cheaper client, blamed":    {func(r *ladder.Row) { r.ClientCPUUS *= 0.8 }, is("leader", Worse), 0, 5},
		"another product's client":  {func(r *ladder.Row) { r.Product, r.ClientCPUUS = "b", 9 }, is("leader/client", Better, Lower), 0, 0},
	} {
		got := drifting.rate(400, 16, c.patch, c.match)
		if t.Logf("%s: %.1f%%", name, got); got < c.from || got > c.to {
			t.Errorf("want %v to %v", c.from, c.to)
		}
	}
}

func TestCostsAmongReadsArePerRequest(t *testing.T) {
	row := ladder.Row{DiskB: 30, NodesB: 70, SyncsPerWrite: 2, Settings: map[string]string{"reads": "0.75"}}
	want := map[string]float64{"syncs/request": 0.5, "disk B/request": 30, "network B/request": 70}
	for _, c := range Costs {
		if got := positive(c.Of(row)); got != want[c.Name] && !(math.IsNaN(got) && want[c.Name] == 0) {
			t.Errorf("%s is %v, want %v", c.Name, got, want[c.Name])
		}
	}
}

func TestTable(t *testing.T) {
	all := host{}.compare(1, 7, func(r *ladder.Row) {
		r.Achieved, r.P50US, r.DiskB, r.SyncsPerWrite = 23*r.Achieved, 2*r.P50US, 0, math.NaN()
		r.NodesB *= 4
	})
	text, _ := json.Marshal([]any{all.Table().Print(), all.Conclusion()})
	for _, want := range []string{
		`"achieved /s","100000","2300000","+2200.0 %","+2200.0..+2200.0","better"`,
		`"leader CPU us/request","8.60","8.60","+0.0 %","+0.0..+0.0","not significant"`,
		`"disk B/write","400","0","-100.0 %"`,
		`"B is worse in p50 (+100.0%), network B/write (+300.0%)"`,
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("no %s in %s", want, text)
		}
	}
	if _, err := json.Marshal(all); err != nil || strings.Contains(string(text), "syncs") {
		t.Errorf("%v: %s", err, text)
	}
}

func TestCriticalT(t *testing.T) {
	for _, c := range [][3]float64{{0.05, 1, 12.706}, {0.05, 6, 2.447}, {0.001, 7, 5.408}, {0.001, 12, 4.318}, {0.05, 1000, 1.962}} {
		if got := criticalT(c[0], int(c[1])); math.Abs(got-c[2]) > 1e-3 {
			t.Errorf("%v: %v", c, got)
		}
	}
	// One and two degrees of freedom have closed forms, and the heaviest tails.
	for _, alpha := range []float64{0.5, 0.05, 1e-3, 1e-4} {
		for df, want := range map[int]float64{1: 1 / math.Tan(math.Pi*alpha/2), 2: (1 - alpha) * math.Sqrt(2/(alpha*(2-alpha)))} {
			if got := criticalT(alpha, df); !(math.Abs(got/want-1) < 1e-5) {
				t.Errorf("alpha %v, %d degrees of freedom: %v, want %v", alpha, df, got, want)
			}
		}
	}
}
