package reproduce

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/dev/sim"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/study"
	"raftrig/internal/study/engine"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/sweep/ladder"
)

const published = "../../../sweep/published"

// simulated is a product in virtual time, with 1 ms of latency and a fixed capacity.
type simulated struct {
	t        *testing.T
	name     string
	capacity int64
	missing  string
	study.Executor
	// build fails the build, and before fails a run. after edits a record.
	build  error
	before func(Load) error
	after  func(*record.Run)
	// ignoresPause stands for a rig that does not charge a stall.
	ignoresPause bool

	starts int
	loads  []Load
}

func (b *simulated) Options() option.Set         { return option.Set{} }
func (b *simulated) Settings(bool) []string      { return nil }
func (b *simulated) Free(context.Context) error  { return nil }
func (b *simulated) Build(context.Context) error { return b.build }

func (b *simulated) Cold(context.Context) (time.Duration, error) { return time.Second, nil }

func (b *simulated) Fresh(_ context.Context, _ spec.Servers, use func() error) error {
	b.starts++
	return use()
}

func (b *simulated) Measure(ctx context.Context, job study.Job, ready func([]engine.Node) error) (study.Result, error) {
	if err := ready([]engine.Node{{Node: 1, Durable: record.Memory}, {Node: 2}, {Node: 3}}); err != nil {
		return study.Result{}, err
	}
	given := job.Load
	l := Load{Threads: given.Threads.Or(0), Rate: given.Rate.Or(0), Burst: given.Burst.Or(0), MaxInflight: given.MaxInflight.Or(0),
		Warmup: given.Warmup.Or(0), Measure: given.Measure.Or(0), Pause: job.Pause}
	if b.before != nil {
		if err := cmp.Or(b.before(l), ctx.Err()); err != nil {
			return study.Result{}, fmt.Errorf("%s: %w", job.Name, err)
		}
	}
	b.loads = append(b.loads, l)
	return b.play(l), nil
}

func (b *simulated) play(l Load) (r study.Result) {
	cfg := loadgen.Config{Mode: loadgen.Open, Rate: l.Rate, Threads: l.Threads, Burst: max(1, l.Burst), Lanes: 1,
		MaxInflight: int(cmp.Or(l.MaxInflight, 2000)), Warmup: l.Warmup, Measure: l.Measure, DrainTimeout: 5 * time.Second}
	if l.Threads > 0 {
		cfg.Mode = loadgen.Closed
	}
	script := sim.Script{Latency: func(int, int64) int64 { return 1e6 }, Capacity: b.capacity}
	if l.Pause > 0 {
		r.Paused, r.PausedS = int(l.Warmup.Seconds())+3, 0.507
		if from := int64(r.Paused)*1e9 + 1e8; !b.ignoresPause {
			script.Stalls = []sim.Span{{From: from, To: from + int64(l.Pause)}}
		}
	}
	system := sim.New(script)
	rig, err := loadgen.New(cfg, system.Dial, loadgen.Options{Virtual: system.Clock, Started: time.Unix(1e9, 0)})
	if err != nil {
		b.t.Fatal(err)
	}
	res, err := rig.Run()
	if err != nil {
		b.t.Fatal(err)
	}
	r.Run = &res.Run
	r.Product, r.Verdict = b.name, loadgen.Judge(r.Run, loadgen.DefaultLimits())
	r.Cluster = record.Cluster{Topology: "multi_az", Durable: record.Memory, LeaderBefore: 1, Nodes: []record.Node{{ID: 1, Zone: "a"}, {ID: 2, Zone: "b"}, {ID: 3, Zone: "c"}}}
	if b.after != nil {
		b.after(r.Run)
	}
	r.Row = ladder.FromRun(r.Run)
	r.Row.Record = filepath.Join(b.t.TempDir(), "run.json")
	text, err := json.Marshal(r.Run)
	if err = cmp.Or(err, os.WriteFile(r.Row.Record, text, 0o644)); err != nil {
		b.t.Fatal(err)
	}
	return r
}

// outcome of one command.
type outcome struct {
	*Study
	err              error
	progress, report string
}

type silent struct{ *Study }

func (silent) Report() (render.Result, error) { return nil, nil }
func (silent) Save() error                    { return nil }

func carryOut(ctx context.Context, t *testing.T, journal string, settings Settings, benches ...*simulated) outcome {
	t.Helper()
	var progress, report strings.Builder
	s := &Study{Settings: settings, Published: published}
	plan := &study.Plan{Strategy: silent{s}, Cluster: study.Shared, Journal: &study.Journal{Path: journal}, Progress: &progress}
	for _, b := range benches {
		b.t = t
		subject := &study.Subject{Executor: b, Name: b.name, Product: b.name, Skipped: b.missing}
		if plan.Subjects = append(plan.Subjects, subject); s.Enter(subject) != nil {
			t.Fatal("the published sweeps are missing")
		}
	}
	_, err := plan.Execute(ctx)
	err = errors.Join(err, plan.Close(true))
	for _, table := range s.value().Tables {
		fmt.Fprintln(&report, table.Title)
		for _, row := range table.Rows {
			fmt.Fprintln(&report, strings.Join(row, "|"))
		}
		fmt.Fprintln(&report, strings.Join(table.Notes, "\n"))
	}
	return outcome{s, err, progress.String(), report.String()}
}

// expect takes a regular expression per line, in which | ( and ) are literal.
func expect(t *testing.T, text, lines string) {
	t.Helper()
	literal := strings.NewReplacer("|", `\|`, "(", `\(`, ")", `\)`)
	for line := range strings.SplitSeq(lines, "\n") {
		if !regexp.MustCompile("(?m)" + literal.Replace(strings.TrimSpace(line))).MatchString(text) {
			t.Errorf("no %q in\n%s", strings.TrimSpace(line), text)
		}
	}
}

func small(parts ...string) Settings {
	return Settings{Parts: parts, Scale: 0.001, Points: 3, Measure: 2 * time.Second}
}

func TestFullPlanHasTheReferenceSettings(t *testing.T) {
	s := &Study{Settings: Full(), Published: published}
	for _, name := range Products {
		if err := s.Enter(&study.Subject{Executor: new(simulated), Name: name, Product: name}); err != nil {
			t.Fatal(err)
		}
	}
	var text strings.Builder
	for _, p := range s.products {
		for _, x := range p.steps {
			if l, ok := s.load(p, x); ok {
				fmt.Fprintf(&text, "%s %s %s cap=%d %v+%v pause=%v #%d\n", p.Name, x.Part, l, l.MaxInflight, l.Warmup, l.Measure, l.Pause, x.Repeat)
			}
		}
	}
	expect(t, text.String(), `^braft closed THREADS=100 cap=0 10s\+30s pause=0s
		^openraft agree THREADS=28 cap=0
		^aeron stall RATE=200 BURST=1 cap=0 10s\+30s pause=500ms
		^aeron burst RATE=100k BURST=1 cap=10000
		^braft sweep RATE=160k BURST=10 cap=2000 10s\+30s pause=0s #2
		^openraft sweep RATE=140k BURST=1 cap=400
		^aeron sweep RATE=640k BURST=10 cap=1000 10s`)
	// 42 rates, five of them twice; 8 burst runs; 5 further runs per product.
	var d time.Duration
	for _, p := range s.products {
		for _, w := range s.Ahead(p.Subject) {
			d += time.Duration(w.Runs) * (w.Warmup + w.Length)
		}
	}
	if runs, _ := s.left(); runs != 70 || d != 70*40*time.Second {
		t.Errorf("%d runs in %v", runs, d)
	}
}

func TestReport(t *testing.T) {
	dir := t.TempDir()
	settings := Settings{Parts: Full().Parts, Scale: 0.01, Points: 3, Warmup: time.Second, Measure: 2 * time.Second}
	got := carryOut(t.Context(), t, dir+"/journal", settings,
		&simulated{name: "openraft", capacity: 1200},
		&simulated{name: "mine", capacity: 20_000, ignoresPause: true, after: func(r *record.Run) { r.Cluster.LeaderBefore = 2 }})
	if got.err != nil {
		t.Fatal(got.err)
	}
	expect(t, got.progress, `\A20 runs to make, 0 done: about \d min`)
	expect(t, got.report, `^openraft|700 (85k)|\d+ (1387)|\d+ (4014)|1.4k (110k)|1200 (127701)|
		^1.4k (140k)|1200 (127701)|\d+ (2713)|>\d+ (6299)|[\d.]+ % (4.32 %)|INVALID
		^openraft|1200 (69360)|\d+ (1350)|\d+ (2932)|- (4427)|\d+ (5115)|VALID$
		^openraft|1k (100k)|10|\d+ (1358)|\d+|VALID$
		^openraft|54\d (27949)|\d+ (986)|\d+ (1005)|.\d.\d% (\+1.9%)|\d+|yes (yes)|VALID$
		^openraft|1000 (999)|5\d{5} (532000)|\d+|yes (yes)$
		^mine|>=2k|\d+|\d+|-|2000|leader outside the client's zone$
		^mine|1000|\d+|\d+|no$
		^mine: .*latency.* is 1 ms
		^leader|outside the client's zone in some runs|in the client's zone|mine$
		^rate scale|0.01|1|all$
		^window|2s|30s|all$
		^hosts|.*|EC2 c6i.2xlarge`)
	for _, same := range []string{"\ntopology|", "\nnodes|", "\ndurability|", "Not measured"} {
		if strings.Contains(got.report, same) {
			t.Errorf("the report has %q:\n%s", same, got.report)
		}
	}
	for range 2 { // a resumed study writes them again
		if err := got.WriteSweeps(dir + "/x"); err != nil {
			t.Fatal(err)
		}
	}
	l, err := ladder.ReadCSV(dir + "/x-openraft.csv")
	if err != nil || len(l.Rows) != 3 {
		t.Fatal(l, err)
	}
	if _, err := record.Read(l.Rows[2].RecordPath()); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(dir + "/journal"); err == nil {
		t.Error("the journal of a finished study remains, so the same command would measure nothing")
	}
}

func TestResume(t *testing.T) {
	journal := t.TempDir() + "/journal"
	ctx, cancel := context.WithCancel(t.Context())
	first := &simulated{name: "braft", capacity: 500}
	first.before = func(Load) error {
		if len(first.loads) == 1 {
			cancel()
		}
		return nil
	}
	if got := carryOut(ctx, t, journal, small(partAgree, partSweep), first); !errors.Is(got.err, engine.ErrInterrupted) {
		t.Fatal(got.err)
	}
	second := &simulated{name: "braft", capacity: 900}
	got := carryOut(t.Context(), t, journal, small(partAgree, partSweep), second)
	expect(t, got.progress, `\A4 runs to make, 1 done`)
	// The open-loop run takes its rate from the run before the interruption.
	if got.err != nil || len(second.loads) != 4 || second.loads[0].Rate < 330 || second.loads[0].Rate > 335 {
		t.Errorf("%v, %+v", got.err, second.loads)
	}
}

func TestFailuresDoNotEndTheStudy(t *testing.T) {
	journal, settings := t.TempDir()+"/journal", small(partSweep)
	crash := errors.New("node 2 died")
	benches := []*simulated{
		{name: "braft", missing: "no brpc"},
		{name: "openraft", build: errors.New("cargo failed")},
		{name: "aeron", before: func(l Load) error {
			if l.Rate == 290 {
				return crash
			}
			return nil
		}},
		{name: "dying", before: func(Load) error { return crash }},
		{name: "good"},
	}
	got := carryOut(t.Context(), t, journal, settings, benches...)
	if got.err == nil || !regexp.MustCompile("^openraft: cargo failed; aeron: .*; dying: .*; the same command retries what failed$").MatchString(got.err.Error()) {
		t.Error(got.err)
	}
	expect(t, got.progress, "^9 runs to make")
	expect(t, got.report, `^braft: 3 of 3 runs; no brpc$
		^openraft: cargo failed$
		^aeron: sweep RATE=290 BURST=10: node 2 died$
		^640 (640k)|
		^good|not decided|`)
	if strings.Contains(got.report, "\naeron|") {
		t.Errorf("a sweep with a gap has a comfort zone:\n%s", got.report)
	}
	var starts []int
	for _, b := range benches {
		starts = append(starts, b.starts)
		*b = simulated{name: b.name}
	}
	if !slices.Equal(starts, []int{0, 0, 2, 2, 1}) {
		t.Errorf("clusters started: %v", starts)
	}
	got = carryOut(t.Context(), t, journal, settings, benches...)
	if expect(t, got.progress, `\A10 runs to make, 5 done`); got.err != nil {
		t.Error(got.err)
	}
}

func TestViolationEndsAProduct(t *testing.T) {
	b := &simulated{name: "braft", after: func(r *record.Run) { r.Proof.State, r.Proof.Text = record.Violated, "a write was lost" }}
	got := carryOut(t.Context(), t, t.TempDir()+"/journal", small(partSweep), b)
	if len(b.loads) != 1 || got.err == nil || !strings.Contains(got.err.Error(), "braft: safety violation: a write was lost") {
		t.Error(got.err, b.loads)
	}
	expect(t, got.report, "|VIOLATED$")
}

func TestNothingMeasuredIsAFailure(t *testing.T) {
	if got := carryOut(t.Context(), t, t.TempDir()+"/journal", Quick(), &simulated{name: "braft", missing: "no brpc"}); got.err == nil {
		t.Error(got.report)
	}
}

func TestValidate(t *testing.T) {
	for want, change := range map[string]func(*Settings){
		"SCALE":   func(s *Settings) { s.Scale = 0 },
		"POINTS":  func(s *Settings) { s.Points = 1 },
		"MEASURE": func(s *Settings) { s.Measure = time.Millisecond },
	} {
		s := Quick()
		if change(&s); s.Validate() == nil || !strings.Contains(s.Validate().Error(), want) {
			t.Errorf("%s: %v", want, s.Validate())
		}
	}
}
