package study

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"raftrig/internal/option"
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

func TestWarmup(t *testing.T) {
	jvm := coldExecutor{cold: 30 * time.Second}
	own := Job{Load: []string{"WARMUP=1s", "MEASURE=5s"}}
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
		"no JIT":             {subject: Subject{Executor: coldExecutor{cold: time.Second}}, job: Job{Load: []string{"WARMUP=0s"}}, want: "WARMUP=0s"},
		"long enough":        {subject: Subject{Executor: jvm}, job: Job{Load: []string{"WARMUP=1m"}}, want: "WARMUP=1m"},
		"exact":              {subject: Subject{Executor: jvm}, job: Job{Load: own.Load, ExactWarmup: true}, want: "WARMUP=1s MEASURE=5s"},
		"given":              {subject: Subject{Executor: jvm, Knobs: []string{"WARMUP=1s"}}, job: own, want: "WARMUP=1s MEASURE=5s"},
		"sweep":              {subject: Subject{Executor: jvm}, used: true, want: "WARMUP=30s"},
		"default suffices":   {subject: Subject{Executor: coldExecutor{cold: 3 * time.Second}}},
		"set in .env":        {subject: Subject{Executor: coldExecutor{cold: jvm.cold, settings: []string{"WARMUP=2s"}}}},
		"resumed older plan": {subject: Subject{Executor: jvm, Results: []Result{stored}}, want: "WARMUP=10s"},
	} {
		before := slices.Clone(x.job.Load)
		if got := strings.Join(x.subject.warmed(t.Context(), x.job, !x.used), " "); got != x.want || !slices.Equal(before, x.job.Load) {
			t.Errorf("%s: %q, want %q; the job has %q", name, got, x.want, x.job.Load)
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
		if got := s.settled(t.Context(), Job{}, []string{"WARMUP=1s"}); slices.Contains(got, "WARM_JIT=1") != x.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestARepeatKeepsTheUsersFlags(t *testing.T) {
	s := Subject{Executor: coldExecutor{cold: time.Minute, settings: []string{"FLAGS=-max-others 0.2"}}}
	got := s.loadOf(t.Context(), Job{Load: []string{"WARMUP=1s"}, Repeat: true}, &record.Run{JIT: &record.JIT{WarmupS: 100}})
	// WARM_JIT applies if the nodes have been restarted meanwhile.
	if want := []string{"WARMUP=1s", "WARM_JIT=1", "FLAGS=-max-others 0.2 -still-warm"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}
