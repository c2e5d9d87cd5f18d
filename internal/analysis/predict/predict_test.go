package predict

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftrig/internal/render"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

// system makes the records of raftrig compare from known laws.
type system struct {
	name string
	p50  func(Point) float64
	// own is the product's ceiling, and host the throughput at which the CPU is saturated.
	own   func(Point) float64
	host  float64
	noise float64
	edit  func(*record.Run)
}

var (
	law      = Formula{RTTs: 1, Syncs: 2, BusyRTTs: 0.5, Window: 4, BusySyncs: 1.5, FixedMS: 0.4}
	windowed = system{name: "windowed", p50: law.at, own: func(p Point) float64 { return 1024e3 / (p.RTTMS + p.SyncMS) }, host: 100e3}
	fitted   = []Point{{1, 2, 0}, {20, 2, 0}, {60, 2, 0}, {10, 6, 0}, {5, 0.5, 0}}
	unseen   = Point{35, 1.5, 5000}
)

func (s system) record(p Point) *record.Run {
	r := &record.Run{Schema: record.Schema, Product: s.name, MeasuredS: 10, Verdict: record.Verdict{Valid: true},
		Conditions: &record.Conditions{RTTUS: []float64{1e3 * p.RTTMS}, SyncUS: []float64{1e3 * p.SyncMS}}, Hosts: []record.HostShare{{Cores: 2, Idle: 0.5}}}
	r.Knobs.Size, r.Cluster.Durable, r.Cluster.Nodes = 64, record.Synced, []record.Node{{ID: 1}, {ID: 2}, {ID: 3}}
	return r
}

func invalidate(r *record.Run, code string) {
	r.Verdict = record.Verdict{Reasons: []record.Reason{{Code: code}}}
}

func setting(r *record.Run, name, value string) {
	for i := range r.Cluster.Nodes {
		r.Cluster.Nodes[i].Settings = map[string]string{name: value}
	}
}

// measure adds a light and a moderate run, and closed loops until the CPU is saturated.
func (s system) measure(rs *Runs, p Point, random *rand.Rand) {
	noisy := func(v float64) float64 { return v * (1 + s.noise*random.NormFloat64()) }
	add := func(r *record.Run) {
		if s.edit != nil {
			s.edit(r)
		}
		rs.add(s.name+".json", r)
	}
	for _, rate := range []float64{p.Rate / 10, p.Rate} {
		r, us := s.record(p), 1e3*noisy(s.p50(Point{p.RTTMS, p.SyncMS, rate}))
		r.Knobs.Mode, r.Knobs.Arrival, r.Knobs.Rate = "open", "poisson", int64(rate)
		r.Latency = record.Distribution{Count: int64(4 * rate), Percentiles: []record.Percentile{{Rank: 50, US: us}, {Rank: 99, US: us + 2e3*p.SyncMS}}}
		if rate > s.own(p) {
			invalidate(r, "overload")
		}
		add(r)
	}
	for _, threads := range []int{1024, 4096, 16384} {
		r, x := s.record(p), min(s.own(p), s.host, 1e3*float64(threads)/(p.RTTMS+p.SyncMS))
		r.Knobs.Mode, r.Knobs.Threads, r.Measured.OK = "closed", threads, int64(10*noisy(x))
		if x == s.host {
			r.Hosts[0].Idle = 0.05
		}
		if add(r); x == s.host {
			break
		}
	}
}

func (s system) study(rs *Runs) *Runs {
	random := rand.New(rand.NewPCG(1, 2))
	for _, p := range fitted {
		for _, p.Rate = range []float64{2000, 2000, 8000} {
			s.measure(rs, p, random)
		}
	}
	return rs
}

func (s system) once(p Point) *Runs {
	rs := new(Runs)
	s.measure(rs, p, rand.New(rand.NewPCG(3, 4)))
	return rs
}

func (s system) fit() *Fit { return s.study(new(Runs)).Fit()[0] }

func near(t *testing.T, what string, got, want, tolerance float64) {
	t.Helper()
	if !(math.Abs(got/want-1) <= tolerance) {
		t.Errorf("%s is %v, expected %v", what, got, want)
	}
}

func TestKnownCoefficientsAreRecovered(t *testing.T) {
	f := windowed.fit()
	if f.P50.Formula != law || f.P99.Formula != law.plus(2, Formula{Syncs: 1}) || *f.Ceiling.Product != (Formula{}).plus(1.0/1024, Formula{RTTs: 1, Syncs: 1}) {
		t.Errorf("p50 %v, p99 %v, ceiling %v", f.P50.Formula, f.P99.Formula, f.Ceiling.Product)
	}
	if got, want := law.String(), "R + 2 F + 0.5 R busy(LR/4) + 1.5 F busy(LF) + 0.4"; got != want {
		t.Error(got)
	}
	// 35 + 3 + 17.5 + 2.25 (1 - 1/e^7.5) + 0.4
	near(t, "p50", f.Predict(unseen).P50MS, 58.149, 0.001)
}

// The law is not of the model's form here, and the runs are noisy.
func TestNoisyRunsOfAnotherLaw(t *testing.T) {
	s := windowed
	s.noise, s.p50 = 0.03, func(p Point) float64 {
		n := p.Rate / 1e3 * (p.RTTMS + p.SyncMS)
		return (p.RTTMS+2*p.SyncMS)*(1+0.5*n/(n+1)) + 0.3
	}
	e := s.fit().Predict(unseen)
	near(t, "p50", e.P50MS, s.p50(unseen), 0.05)
	near(t, "ceiling", e.Ceiling, s.own(unseen), 0.1)
	if e.P99MS < e.P50MS || len(e.Outside) > 0 || e.Load != sustains {
		t.Errorf("%+v", e)
	}
}

func TestCeilings(t *testing.T) {
	with := func(own func(Point) float64, edit func(*record.Run)) system {
		return system{name: "a", p50: law.at, own: own, host: 100e3, edit: edit}
	}
	unlimited := func(Point) float64 { return 1e9 }
	for name, c := range map[string]struct {
		system
		at          Point
		rate        float64
		limit, load string
	}{
		"window":       {windowed, Point{40, 2, 5e3}, 24381, byWindow, sustains},
		"near":         {windowed, Point{40, 2, 20e3}, 24381, byWindow, nearCeiling},
		"above":        {windowed, Point{40, 2, 30e3}, 24381, byWindow, saturates},
		"nearby nodes": {windowed, Point{1, 2, 5e3}, 100e3, byHost, sustains},
		"above bound":  {windowed, Point{1, 2, 200e3}, 100e3, byHost, maySaturate},
		// The nearest measurement under worse conditions is at 10 ms and 6 ms.
		"between runs": {windowed, Point{2, 2, 5e3}, 64e3, byHost, sustains},
		"no window":    {with(unlimited, nil), Point{40, 2, 5e3}, 100e3, byHost, sustains},
		"no batching":  {with(func(p Point) float64 { return 1e3 / p.SyncMS }, nil), Point{40, 4, 5e3}, 250, bySyncs, saturates},
		"one thread":   {with(func(Point) float64 { return 15e3 }, nil), Point{40, 4, 5e3}, 15e3, byProduct, sustains},
		// One plateau alone looks like a window, which the lower bounds at a distance refute.
		"refuted": {with(func(p Point) float64 { return map[bool]float64{true: 99e3, false: 1e9}[p.RTTMS == 1] }, nil), Point{40, 2, 5e3}, 99e3, byProduct, sustains},
		"spoiled plateau": {with(func(Point) float64 { return 15e3 }, func(r *record.Run) {
			if r.Knobs.Threads > 1024 {
				invalidate(r, "others")
			}
		}), Point{40, 2, 5e3}, 15e3, byUnknown, sustains},
		"no CPU accounting": {with(func(Point) float64 { return 15e3 }, func(r *record.Run) { r.Hosts = nil }), Point{40, 2, 5e3}, 15e3, byUnknown, sustains},
		"similar loads":     {with(func(Point) float64 { return 15e3 }, func(r *record.Run) { r.Knobs.Threads = min(r.Knobs.Threads, 1100) }), Point{40, 2, 5e3}, 15e3, byUnknown, sustains},
	} {
		e := c.fit().Predict(c.at)
		near(t, name, e.Ceiling, c.rate, 0.01)
		if e.LimitedBy != c.limit || e.AtLeast != lowerBound(c.limit) || e.Load != c.load || (e.P50MS == 0) != (c.load == saturates || c.at.Rate > 2*8000) {
			t.Errorf("%s: %+v", name, e)
		}
	}
}

// A host that saturates early makes the lower bounds fall steeply with the distance. They follow
// what was measured further away, 16.5k/s, less the factor by which the run at 20 ms missed that.
func TestBoundsRespectMeasurements(t *testing.T) {
	rs := new(Runs)
	for rtt, host := range map[float64]float64{10: 30e3, 20: 10e3, 60: 100e3} {
		s := windowed
		s.host = host
		s.measure(rs, Point{rtt, 2, 2000}, rand.New(rand.NewPCG(1, 2)))
	}
	f := rs.Fit()[0]
	for rtt, want := range map[float64]string{40: "at least 10k/s", 60: "16.5k/s", 100: "10k/s"} {
		if e := f.Evaluate(Point{rtt, 2, 2000}); e.ceiling().String() != want {
			t.Errorf("RTT %v ms: %+v", rtt, e)
		}
	}
}

// Unlike runs that are three times as slow change nothing, and are counted.
func TestUnlikeRunsAreIgnored(t *testing.T) {
	want := windowed.fit()
	for _, c := range []struct {
		reason string
		edit   func(*record.Run)
	}{
		{"INVALID", func(r *record.Run) { invalidate(r, "others") }},
		{"another durability", func(r *record.Run) { r.Cluster.Durable = record.Memory }},
		{"another durability, profile", func(r *record.Run) { setting(r, record.Profile, record.Stock) }},
		{"size", func(r *record.Run) { r.Knobs.Size = 1024 }},
		{"host", func(r *record.Run) { r.Environment.CoresAllowed = 1 }},
		{"front end", func(r *record.Run) { setting(r, record.Frontend, record.Common) }},
		{"version", func(r *record.Run) { r.Cluster.Versions = map[string]string{r.Product: "2"} }},
		{"client", func(r *record.Run) { r.Knobs.Conns = 100 }},
		{"server settings", func(r *record.Run) { setting(r, "max-append", "1") }},
		{"reads", func(r *record.Run) { r.Knobs.Reads = 0.5 }},
		{"faults", func(r *record.Run) { r.Script = "kill leader" }},
		{"conditions other than", func(r *record.Run) { r.Conditions.Loss = 0.01 }},
		{"conditions other than", func(r *record.Run) { r.Conditions.RTTUS = []float64{2e3, 60e3, 60e3} }},
		{"no emulated", func(r *record.Run) { r.Conditions = nil }},
	} {
		other := windowed
		other.edit, other.p50 = c.edit, func(p Point) float64 { return 3 * law.at(p) }
		f := windowed.study(other.once(Point{20, 2, 3000})).Fit()[0]
		if *f.P50 != *want.P50 || f.Used != want.Used || !regexp.MustCompile("^[^;]*"+c.reason+"[^;]*: 5$").MatchString(reasons(f.Ignored)) {
			t.Errorf("%s: %v from %d runs, ignored %v", c.reason, f.P50.Formula, f.Used, f.Ignored)
		}
	}
	// A tuned profile may derive its settings from the conditions.
	derived := windowed
	derived.edit = func(r *record.Run) { setting(r, "timeout", r.Conditions.String()) }
	if f := derived.fit(); f.Used != want.Used {
		t.Errorf("ignored %v", f.Ignored)
	}
}

func TestHeldOutErrors(t *testing.T) {
	rs := windowed.study(new(Runs))
	fits := rs.Fit()
	before := *fits[0].P50
	slower := windowed
	slower.p50 = func(p Point) float64 { return 1.25 * law.at(p) }
	if err := rs.HoldOut(fits, slower.once(unseen)); err != nil || *fits[0].P50 != before {
		t.Fatal(err)
	}
	if got := fits[0].Predict(unseen).Errors.cell().String(); got != "25% / 24% / 10%" {
		t.Error(got)
	}
	if text := HeldOut(fits).Markdown(); !strings.Contains(text, "0 of 2 medians are within the target of 10%, and 1 of 1 ceilings") {
		t.Error(text)
	}

	// A run that saturates is INVALID, but not left out.
	slower.own = func(Point) float64 { return 4000 }
	if err := rs.HoldOut(fits, slower.once(unseen)); err != nil || fits[0].HeldOut[2].relative() != -1 || fits[0].Predict(unseen).P50MS != 0 {
		t.Errorf("%v: %+v", err, fits[0].HeldOut)
	}
	if err := rs.HoldOut(fits, windowed.once(Point{20, 2, 5000})); err == nil || !strings.Contains(err.Error(), "also among the fitted") {
		t.Error(err)
	}
	slower.edit = func(r *record.Run) { r.Knobs.Size = 1024 }
	if err := rs.HoldOut(fits, slower.once(unseen)); err == nil || !strings.Contains(err.Error(), "measure both alike") {
		t.Error(err)
	}
}

// A fit can follow a condition that the others do not foretell. Leaving it out shows that.
func TestLeftOutErrors(t *testing.T) {
	s := windowed
	s.p50 = func(p Point) float64 { return law.at(p) * map[bool]float64{true: 2, false: 1}[p.RTTMS == 60] }
	if lawful, odd := windowed.fit().LeftOut, s.fit().LeftOut; *lawful.P50 > 0.05 || *odd.P50 < 0.45 {
		t.Errorf("%v and %v", lawful, odd)
	}
	if f := windowed.once(unseen).Fit()[0]; f.Predict(unseen).P50MS != 0 || f.Predict(Point{70, 1.5, 5000}).Outside[figureP50] == nil {
		t.Errorf("one condition: %+v", f)
	}
}

// A product's queue grows only on the slow disk. That must not be hidden by, nor spoil, the other points.
func TestErrorsAreLocal(t *testing.T) {
	s := windowed
	s.p50 = func(p Point) float64 { return law.at(p) * map[bool]float64{true: 6, false: 1}[p == Point{10, 6, 8000}] }
	f := s.fit()
	for p, given := range map[Point]bool{{10, 6, 8000}: false, {12, 5, 6000}: false, {60, 2, 200}: true} {
		e := f.Predict(p)
		if given != (e.P50MS > 0) || given != (e.Load == sustains) || given && math.Abs(s.p50(p)/e.P50MS-1) > *e.Errors.P50 {
			t.Errorf("%+v: %+v", p, e)
		}
	}
}

func TestAnswer(t *testing.T) {
	braft, spoiled := windowed, windowed
	braft.name, spoiled.name, spoiled.edit = "braft", "spoiled", func(r *record.Run) { invalidate(r, "others") }
	fits := spoiled.study(braft.study(windowed.study(new(Runs)))).Fit()
	published, err := ladder.Read([]string{"../../../sweep/published/braft.csv"})
	if err != nil {
		t.Fatal(err)
	}
	CompareEC2(fits, published)
	text, err := Encode(fits)
	path := filepath.Join(t.TempDir(), "fits")
	if err != nil || os.WriteFile(path, text, 0o644) != nil {
		t.Fatal(err)
	}
	if fits, err = Load(path); err != nil {
		t.Fatal(err)
	}
	answer := func(format string, q Question, want ...string) string {
		t.Helper()
		var out strings.Builder
		if result, err := Answer(fits, q); err != nil {
			out.WriteString(err.Error())
		} else if err := render.Write(&out, format, result); err != nil {
			t.Fatal(err)
		}
		for _, w := range want {
			if w, unwanted := strings.CutPrefix(w, "!"); regexp.MustCompile("(?m)"+w).MatchString(out.String()) == unwanted {
				t.Errorf("%q (unwanted: %v) in:\n%s", w, unwanted, &out)
			}
		}
		return out.String()
	}
	answer("text", Question{Point: unseen}, `^windowed +native +58.1 ms +61.1 ms +28.1k/s +window +sustains `, `!Outside`,
		`no fit for spoiled \(INVALID: \d+\)`,
		`^    raftrig compare PRODUCTS=braft RTT=35ms SYNC_LATENCY=1.5ms RATE=5000 FRONTEND=native$`, `^    raftrig compare PRODUCTS='spoiled windowed' RTT`)
	answer("md", Question{Point: Point{200, 2, 8000}, Products: []Product{{"windowed", "../my store"}}},
		`^\| windowed \| native \| floor 202 ms \| - \| - \| - \| unknown `, `Outside the fitted range of p50, p99, ceiling: RTT 1 ms to 60 ms\.`, `PRODUCTS='\.\./my store'`, `!braft`)
	// The ceiling is 16.5k/s, with an error of 10%.
	answer("text", Question{Point: Point{60, 2, 17_000}}, `native +floor 62 ms +- +16.5k/s +window +may saturate +- / - / 10%`)
	answer("text", Question{Point: Point{60, 2, 19_000}}, `native +- +- +16.5k/s +window +saturates +- / - / 10%`)
	// The light runs are too short for a p99, so it gets a wider error than at the lowest rate that has one.
	answer("text", Question{Point: Point{1, 2, 200}}, `10.4 ms +at least 100k/s +host CPU +sustains +5% / 20% / -`)
	answer("text", Question{Point: Point{1, 0, 200}}, `SYNC_LATENCY=0ms RATE=200 DURABLE=synced`)
	answer("text", Question{Point: unseen, Source: "here", Products: []Product{{"other", "other"}}}, `\Ano fit in here for other \(no runs\): run raftrig compare`)
	var document struct{ Predictions []Prediction }
	if err := json.Unmarshal([]byte(answer("json", Question{Point: unseen})), &document); err != nil || len(document.Predictions) != 3 {
		t.Errorf("%v: %+v", err, document)
	}
	for _, format := range []string{"text", "md"} {
		answer(format, Question{Point: Point{70, 2, 2000}}, `native[ |]+floor 72 ms[ |-]+unknown[ |]+- / - / -`)
		answer(format, Question{Point: Point{0.1, 0.1, 1.25e6}}, `native[ |]+floor 0.2 ms[ |-]+unknown[ |]+- / - / -`, `A figure is withheld`)
	}
	// 5 + 2 x 0.6 + 0.4, and 5 for the client.
	answer("text", Question{Point: Point{5, 0.6, 0}, ClientAt: 2}, `^windowed +native +11.6 ms .* 86.2/s +\d+% / `,
		`^    raftrig windowed up client stop MODE=closed RTT=5ms SYNC_LATENCY=0.6ms THREADS=1 CLIENT_AT=2$`)
	fits = nil
	answer("text", Question{Point: unseen, Source: "here"}, `\Ano fit in here: run`)
}

func TestColdRunsAreLabelledAndNeverMixedWithWarmOnes(t *testing.T) {
	old, rs := windowed, new(Runs)
	old.p50 = func(p Point) float64 { return 2 * law.at(p) }
	old.edit = func(r *record.Run) { r.Cluster.Nodes[0].Build = map[string]string{"java": "17"} }
	fits := old.study(old.study(rs)).Fit()
	for format, label := range map[string]string{"text": "windowed (cold)", "md": "(cold", "json": `"cold": true`} {
		var b strings.Builder
		result, err := Answer(fits, Question{Point: unseen})
		if err != nil {
			t.Fatal(err)
		}
		if err := render.Write(&b, format, result); err != nil || !strings.Contains(b.String(), label) || !strings.Contains(b.String(), "windowed are cold") {
			t.Errorf("%s: %v\n%s", format, err, &b)
		}
	}
	warm := windowed
	warm.edit = func(r *record.Run) { old.edit(r); r.JIT = new(record.JIT) }
	for s, f := range map[*system]*Fit{&old: fits[0], &warm: warm.study(rs).Fit()[0]} {
		if e := f.Predict(unseen); e.Cold != (s == &old) || math.Abs(e.P50MS/s.p50(unseen)-1) > 0.02 || e.Cold == (f.Ignored["a cold JVM"] > 0) {
			t.Errorf("cold %t, p50 %v ms, want %v; ignored %v", e.Cold, e.P50MS, s.p50(unseen), f.Ignored)
		}
	}
}

// An error counts by its size, whatever its sign and its product.
func TestWorstLatencies(t *testing.T) {
	p50 := func(predicted float64) Check {
		return Check{Point: Point{Rate: 500}, Figure: figureP50, Predicted: predicted, Measured: 10}
	}
	fits := []*Fit{{Product: "a", EC2: []Check{p50(12)}}, {Product: "b", EC2: []Check{p50(11), p50(5), {Figure: figureCeiling, Predicted: 9, Measured: 1}}}}
	if got := WorstOnEC2(fits); len(got) != 1 || got[0] != "The worst prediction of p50 is for b at 500/s: 5 ms instead of 10 ms." {
		t.Errorf("%q", got)
	}
}
