package study

import (
	"context"
	"slices"
	"testing"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/record"
)

// coldExecutor is a product with a COLD, and with options that the user has set.
type coldExecutor struct {
	Executor
	cold     time.Duration
	settings []string
}

func (x coldExecutor) Cold(context.Context) (time.Duration, error) { return x.cold, nil }
func (x coldExecutor) Options() option.Set {
	return option.Set{}.Add(option.EnvFile, option.ParseVars(x.settings)...)
}

func warmingFor(d time.Duration) Job { return Job{Load: spec.Load{Warmup: spec.Is(d)}} }

func TestWarmup(t *testing.T) {
	jvm := coldExecutor{cold: 30 * time.Second}
	own := warmingFor(time.Second)
	own.Load.Measure.Set(5 * time.Second)
	var stored Result
	stored.Row.Settings = record.Identity{"warmup_s": "10"}
	for name, x := range map[string]struct {
		subject Subject
		job     Job
		used    bool
		want    string
	}{
		"fresh cluster":      {subject: Subject{Executor: jvm}, job: own, want: "WARMUP=30s MEASURE=5s"},
		"later session":      {subject: Subject{Executor: jvm}, job: own, used: true, want: "WARMUP=15s MEASURE=5s"},
		"no JIT":             {subject: Subject{Executor: coldExecutor{cold: time.Second}}, job: warmingFor(0), want: "WARMUP=0s"},
		"long enough":        {subject: Subject{Executor: jvm}, job: warmingFor(time.Minute), want: "WARMUP=1m0s"},
		"exact":              {subject: Subject{Executor: jvm}, job: Job{Load: own.Load, ExactWarmup: true}, want: "WARMUP=1s MEASURE=5s"},
		"given":              {subject: Subject{Executor: jvm, Knobs: []string{"WARMUP=1s"}}, job: own, want: "WARMUP=1s MEASURE=5s"},
		"sweep":              {subject: Subject{Executor: jvm}, used: true, want: "WARMUP=30s"},
		"default suffices":   {subject: Subject{Executor: coldExecutor{cold: 3 * time.Second}}},
		"set in .env":        {subject: Subject{Executor: coldExecutor{cold: jvm.cold, settings: []string{"WARMUP=2s"}}}},
		"resumed older plan": {subject: Subject{Executor: jvm, Results: []Result{stored}}, want: "WARMUP=10s"},
	} {
		load := x.job.Load
		load.Warmup = x.subject.warmup(t.Context(), x.job, !x.used)
		if got := load.String(); got != x.want {
			t.Errorf("%s: got %q, want %q", name, got, x.want)
		}
	}
}

func TestPlansAwaitTheJIT(t *testing.T) {
	for name, x := range map[string]struct {
		product coldExecutor
		want    bool
	}{
		"the plan's WARMUP": {coldExecutor{cold: time.Minute}, true},
		"auto":              {coldExecutor{cold: time.Minute, settings: []string{"WARM_JIT=auto"}}, true},
		"the user's WARMUP": {coldExecutor{cold: time.Minute, settings: []string{"WARMUP=1s"}}, false},
		"turned off":        {coldExecutor{cold: time.Minute, settings: []string{"WARM_JIT=0"}}, false},
		"no JIT":            {coldExecutor{cold: time.Second}, true},
	} {
		s := Subject{Executor: x.product}
		if got := s.mustSettle(t.Context(), Job{}, warmingFor(time.Second).Load); got != x.want {
			t.Errorf("%s: got %t, want %t", name, got, x.want)
		}
	}
}

func TestARepeatKeepsTheUsersFlags(t *testing.T) {
	s := Subject{Executor: coldExecutor{cold: time.Minute, settings: []string{"FLAGS=-max-others 0.2"}}}
	load := s.loadOf(t.Context(), Job{Load: warmingFor(time.Second).Load, Repeat: true}, &record.Run{JIT: &record.JIT{WarmupS: 100}})
	got := option.Strings(spec.Run{Load: load}.Vars(s.Options()))
	// WARM_JIT applies if the nodes have been restarted meanwhile.
	if want := []string{"FLAGS=-max-others 0.2 -still-warm", "WARMUP=1s", "WARM_JIT=1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
