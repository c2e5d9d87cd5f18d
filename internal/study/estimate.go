package study

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	moremath "github.com/aclements/go-moremath/stats"

	"raftrig/internal/catalog"
	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/results"
	"raftrig/internal/text/typed"
)

// Work is a number of similar runs that a subject is likely to make.
type Work struct {
	// Kind is their Job.Kind. If it is empty, it stands for every kind that no other Work names.
	Kind string
	Runs int
	// Warmup is the job's WARMUP, and Length its window, script and preload. Each is 0 if the
	// user's options decide it.
	Warmup, Length time.Duration
	// Fresh means that they have other Job.Servers, so the first one starts a cluster.
	Fresh bool
	// Repeats is how many of them have Job.Repeat.
	Repeats int
}

// Typical times on two cores, which a subject's own runs replace.
const (
	// A start and a stop take quickCluster for a library that campaigns at once and needs no JVM, and
	// otherwise usualCluster.
	quickCluster, usualCluster = 250 * time.Millisecond, 2500 * time.Millisecond
	// usualChecks is what a client does around its load.
	usualChecks = 600 * time.Millisecond
	// A cluster's first JIT warm-up takes usualJIT, and a later one little more than its minimum.
	usualJIT, usualLaterJIT = 130 * time.Second, 25 * time.Second
)

// ClientWindow is the client's default MEASURE.
const ClientWindow = 30 * time.Second

// ScriptTime is how long a script usually takes. jit is as in Timing: a killed JVM restarts cold,
// and returns to steady state after about a quarter of that time.
func ScriptTime(steps fault.Script, jit time.Duration) time.Duration {
	kills := results.Where(steps, func(s fault.Step) bool { return s.Fault.Kind.Kills() })
	return steps.Usual() + time.Duration(len(kills))*jit/4
}

// Timing estimates the time of one subject's runs.
type Timing struct {
	Cluster Cluster
	// Pause is the time between two runs on one cluster, and Cold the product's COLD.
	Pause, Cold time.Duration
	// JIT is the product's usual first JIT warm-up, or 0 if it declares none.
	JIT time.Duration
	// Product is the subject's.
	Product string
	// Options are the user's.
	Options option.Set

	// window is that of the user's MEASURE and FAULTS.
	window time.Duration
	// used means that the next run's cluster has had a run.
	used bool
	// slowStart is how much longer than usual the current run's shared cluster took to start.
	slowStart time.Duration
	// excess is how many seconds longer than planned each run took, by Work.Kind.
	excess map[string][]float64
	// jit has the seconds of each JIT warm-up, by whether its cluster was used.
	jit map[bool][]float64
}

// Timing returns the estimates for the subject before any of its runs has been timed.
func (s *Subject) Timing(ctx context.Context, cluster Cluster) Timing {
	cold, _ := s.Cold(ctx) // a Makefile need not declare it
	return Timing{Cluster: cluster, Pause: s.rest, Cold: cold, JIT: catalog.Find(s.Product).JITWarmup, Product: s.Product, Options: s.Options()}
}

// cluster is the usual time of a start and a stop.
func (t *Timing) cluster() time.Duration {
	if p := catalog.Find(t.Product); p.IsLibrary() && p.JITWarmup == 0 {
		return quickCluster
	}
	return usualCluster
}

// Of returns the time of the runs, with their clusters' starts and their warm-ups.
func (t *Timing) Of(work ...Work) (total time.Duration) {
	if t.window == 0 {
		t.window = t.Options.Duration(option.MEASURE, ClientWindow)
		if steps, err := fault.Read(t.Options.Text(option.FAULTS), fault.AnyNode); err == nil && len(steps) > 0 {
			t.window = max(t.window, ScriptTime(steps, t.JIT))
		}
	}
	used := t.used
	for _, w := range work {
		if w.Runs > 0 {
			total += t.expected(w, used && !w.Fresh, w.Repeats == w.Runs)
			used = t.Cluster != PerRun
			repeats := min(w.Repeats, w.Runs-1)
			total += time.Duration(repeats)*t.expected(w, used, true) + time.Duration(w.Runs-1-repeats)*t.expected(w, used, false)
		}
	}
	return total
}

func (t *Timing) expected(w Work, used, repeat bool) time.Duration {
	excess := t.excess[w.Kind]
	if excess == nil { // a slow host delays all kinds, but one slow kind says little about the others
		all := []float64{0}
		for _, of := range t.excess {
			all = append(all, of...)
		}
		excess = []float64{max(0, results.Median(all))}
	}
	took := max(0, t.planned(w, used)+mean(excess))
	if !used || !repeat {
		took += t.compiling(used)
	}
	return took
}

// planned is the time of a run without its JIT warm-up, before any has been timed.
func (t *Timing) planned(w Work, used bool) time.Duration {
	cold, before := t.Cold, time.Duration(0)
	if used {
		cold, before = cold/2, t.Pause
	} else if t.Cluster != Running {
		before = t.cluster()
	}
	warmup := t.Options.Duration(option.WARMUP, max(clientWarmup, t.Cold))
	if w.Warmup > 0 {
		if warmup = w.Warmup; t.Cold > time.Second && !t.Options.Has(option.WARMUP) {
			warmup = max(warmup, cold)
		}
	}
	return before + warmup + cmp.Or(w.Length, t.window) + usualChecks
}

// compiling is the time of a run's JIT warm-up. Until a run has shown it, a product that declares
// COLD counts as a JVM.
func (t *Timing) compiling(used bool) time.Duration {
	waits := !t.Options.Has(option.WARMUP)
	if on, err := typed.Bool(t.Options.Text(option.WARM_JIT)); err == nil && t.Options.Has(option.WARM_JIT) {
		waits = on
	}
	if waits = waits && t.Cold > time.Second; t.jit[!used] != nil {
		waits = mean(t.jit[!used]) > 0
	}
	switch {
	case t.jit[used] != nil:
		return mean(t.jit[used])
	case !waits:
		return 0
	case used:
		return usualLaterJIT
	}
	return cmp.Or(t.JIT, usualJIT)
}

// learn takes the time of a new run. ahead is the work before it was made.
func (t *Timing) learn(r Result, ahead []Work) {
	if t.jit == nil {
		t.jit, t.excess = map[bool][]float64{}, map[string][]float64{}
	}
	jit := 0.0
	if r.Run != nil && r.JIT != nil { // Waited also has its drains, but may have a wait for the lock
		jit = min(max(r.JIT.WarmupS, r.Waited.Seconds()), 1.5*r.JIT.WarmupS)
	}
	if r.Run == nil || r.JIT == nil || !r.JIT.Continued {
		t.jit[t.used] = append(t.jit[t.used], jit)
	}
	for _, kind := range []string{r.Kind, ""} {
		if i := slices.IndexFunc(ahead, func(w Work) bool { return w.Kind == kind }); i >= 0 {
			t.excess[kind] = append(t.excess[kind], (r.Took - t.slowStart - t.planned(ahead[i], t.used)).Seconds())
			break
		}
	}
	t.used, t.slowStart = t.Cluster != PerRun, 0
}

// started takes the time of a cluster's start, which the later runs on it do not need again.
func (t *Timing) started(took time.Duration) {
	if t.Cluster == Shared {
		t.slowStart = took - t.cluster()
	}
}

func mean(seconds []float64) time.Duration {
	return time.Duration(moremath.Mean(seconds) * float64(time.Second))
}

func (p *Plan) ahead(s *Subject) []Work {
	if _, pending := p.nextOf(s); pending {
		return p.Strategy.Ahead(s)
	}
	return nil
}

func (p *Plan) timeLeft() (left time.Duration) {
	for _, s := range p.Subjects {
		left += s.timing.Of(p.ahead(s)...)
	}
	return left.Round(time.Second)
}

// TimeLeft estimates the rest of the subject's whole plan. It is 0 until the plan runs.
func (s *Subject) TimeLeft() time.Duration {
	if s.plan == nil {
		return 0
	}
	return s.plan.timeLeft()
}

// PlanEnds says when that will be.
func (s *Subject) PlanEnds() string { return Ends(s.TimeLeft()) }

// Ends formats the time that is left, with the time of day.
func Ends(left time.Duration) string {
	return fmt.Sprintf("ends %s (in %v)", time.Now().Add(left).Format("15:04:05"), left.Round(time.Second))
}
