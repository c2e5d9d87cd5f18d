package study

import (
	"context"
	"fmt"
	"strings"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/record"
)

// clientWarmup is the client's default.
const clientWarmup = 10 * time.Second

// maxRelapses is how often a job is repeated because the cluster had not settled after all.
const maxRelapses = 2

// measureWarm makes a job's run. If that was still in a transient, or reached code which the warm-up
// had not, it makes the run again on the same cluster, which is warm by then.
func (p *Plan) measureWarm(ctx context.Context, s *Subject, job Job, previous *record.Run) (Result, error) {
	began := time.Now()
	for relapses := 0; ; relapses++ {
		attempt, lost := job, time.Since(began)
		attempt.Load = s.loadOf(ctx, job, previous)
		r, err := p.measure(ctx, s, attempt)
		why := p.relapse(r)
		if err != nil || why == "" || relapses == maxRelapses || ctx.Err() != nil {
			r.Waited += lost
			return r, err
		}
		fmt.Fprintf(p.Progress, "%s: %s in the measured window, so the run is repeated\n", s.Name, why)
		job.Repeat = false
	}
}

// relapse says why a run that waited for its cluster to settle should be repeated, or returns "". It
// excludes failures, which a repeat would hide. An election or an overload also makes the nodes compile.
func (p *Plan) relapse(r Result) string {
	switch {
	case r.Run == nil || Violation(r.Result) != nil || r.Unrecovered() != nil || r.Run.Verdict.Has("leader", "node"):
	case r.JIT != nil && r.JIT.Relapsed && !r.Run.Verdict.Failed():
		return "compilation resumed"
	case r.Run.Verdict.Has("transient") && r.Settling.Awaited:
		return "the cluster was still warming up"
	}
	return ""
}

// loadOf returns a job's load with the warm-up that it needs. previous is the cluster's last run, or nil.
func (s *Subject) loadOf(ctx context.Context, job Job, previous *record.Run) spec.Load {
	load := job.Load
	load.StillWarm = job.Repeat && previous != nil && previous.JIT != nil && previous.Cold() == ""
	if !load.StillWarm {
		load.Warmup = s.warmup(ctx, job, previous == nil)
	}
	if s.mustSettle(ctx, job, load) {
		load.WarmJIT.Set(true)
	}
	return load
}

// warmup returns one that suits servers with a JIT compiler. The measured client does the warming,
// because a new connection can invalidate compiled code: a run on a fresh cluster gets the product's
// COLD, and a later one half of it.
func (s *Subject) warmup(ctx context.Context, job Job, fresh bool) spec.Value[time.Duration] {
	planned := job.Load.Warmup
	if job.ExactWarmup || Chosen(s, option.WARMUP) != "" {
		return planned
	}
	cold, err := s.Cold(ctx)
	if err != nil || cold <= time.Second { // a Makefile need not declare COLD, and 1s is its default
		return planned
	}
	if least, ok := planned.Get(); ok {
		if !fresh {
			cold = max(time.Second, (cold / 2).Truncate(time.Second))
		}
		return spec.Is(max(least, cold))
	}
	// The job leaves the warm-up to the user, so all runs have the same, including stored ones.
	if cold <= clientWarmup || s.Options().From().Has(option.WARMUP) {
		return planned
	}
	if stored, err := time.ParseDuration(s.identity()["warmup_s"] + "s"); err == nil {
		return spec.Is(stored)
	}
	return spec.Is(cold)
}

// mustSettle reports whether the client must be told to wait until the cluster has settled. It does so
// by itself only without a WARMUP, and would take one that the plan chose for the user's. A job's exact
// warm-up waits only for a JVM.
func (s *Subject) mustSettle(ctx context.Context, job Job, load spec.Load) bool {
	if !s.shortened && (load.Warmup.Inherited() || Chosen(s, option.WARMUP) != "") {
		return false
	}
	if cold, err := s.Cold(ctx); job.ExactWarmup && (err != nil || cold <= time.Second) {
		return false
	}
	given := s.Options().Text(option.WARM_JIT)
	return given == "" || strings.EqualFold(given, "auto")
}
