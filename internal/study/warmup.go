package study

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftrig/internal/option"
	"raftrig/record"
)

// clientWarmup is the client's default.
const clientWarmup = 10 * time.Second

func isWarmup(knob string) bool { return strings.HasPrefix(knob, option.WARMUP.Is("")) }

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
func (s *Subject) loadOf(ctx context.Context, job Job, previous *record.Run) []string {
	if job.Repeat && previous != nil && previous.JIT != nil && previous.Cold() == "" {
		return append(slices.Clone(s.settled(ctx, job, job.Load)), s.WithFlag("-still-warm"))
	}
	return s.settled(ctx, job, s.warmed(ctx, job, previous == nil))
}

// warmed returns a job's load with a warm-up that suits servers with a JIT compiler. The
// measured client does the warming, because a new connection can invalidate compiled code:
// a run on a fresh cluster gets the product's COLD, and a later one half of it.
func (s *Subject) warmed(ctx context.Context, job Job, fresh bool) []string {
	if job.ExactWarmup || Chosen(s, option.WARMUP) != "" {
		return job.Load
	}
	cold, err := s.Cold(ctx)
	if err != nil || cold <= time.Second { // a Makefile need not declare COLD, and 1s is its default
		return job.Load
	}
	load := slices.Clone(job.Load)
	if i := slices.IndexFunc(load, isWarmup); i >= 0 {
		if !fresh {
			cold = max(time.Second, (cold / 2).Truncate(time.Second))
		}
		if own := (option.Set{}).With(load[i]).Duration(option.WARMUP, cold); own < cold {
			load[i] = "WARMUP=" + cold.String()
		}
		return load
	}
	// The job leaves the warm-up to the user, so all runs have the same, including stored ones.
	switch {
	case cold <= clientWarmup || s.Options().From().Has(option.WARMUP):
		return load
	case s.identity()["warmup_s"] != "":
		return append(load, "WARMUP="+s.identity()["warmup_s"]+"s")
	}
	return append(load, "WARMUP="+cold.String())
}

// settled keeps the client from taking a WARMUP that the plan chose for the user's, which would
// turn off its wait for the cluster to settle. A job's exact warm-up waits only for a JVM.
func (s *Subject) settled(ctx context.Context, job Job, load []string) []string {
	if !s.shortened && (!slices.ContainsFunc(load, isWarmup) || Chosen(s, option.WARMUP) != "") {
		return load
	}
	if cold, err := s.Cold(ctx); job.ExactWarmup && (err != nil || cold <= time.Second) {
		return load
	}
	if given := s.Options().Text(option.WARM_JIT); given != "" && !strings.EqualFold(given, "auto") {
		return load
	}
	return append(slices.Clone(load), "WARM_JIT=1")
}

// WithFlag returns the option that adds a flag of the client to the user's.
func (s *Subject) WithFlag(flag string) string {
	return "FLAGS=" + s.Options().Text(option.FLAGS) + " " + flag
}
