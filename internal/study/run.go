package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"raftrig/internal/host/hostlock"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/render/terminal"
	"raftrig/internal/study/engine"
	"raftrig/internal/text/secret"
	"raftrig/loadgen"
	"raftrig/record"
	"raftrig/rig"
)

// Execute resumes or starts the plan, makes its runs and returns the result. Call Close once that
// has been shown: until then, the same command can report it again.
func (p *Plan) Execute(ctx context.Context) (render.Result, error) {
	if err := p.resume(); err != nil {
		return nil, err
	}
	if err := p.Run(ctx); err != nil {
		p.keepSoFar()
		if saver, ok := p.Strategy.(Saver); ok {
			err = errors.Join(err, saver.Save())
		}
		return nil, err
	}
	result, err := p.Strategy.Report()
	var negative error
	switch {
	case errors.Is(err, ErrUnreported):
		return nil, cmp.Or(p.problems(), err)
	case errors.As(err, new(Negative)), errors.As(err, new(Unproven)):
		err, negative = nil, err
	}
	p.reported = err == nil
	return result, cmp.Or(errors.Join(p.problems(), err), negative, p.evidence())
}

// Run makes the remaining runs. A failure ends at most its subject, and is in its Problems.
// The error is an interruption, a cluster or a run that is in the way, a build that keeps it from resuming, or a failure of the journal.
func (p *Plan) Run(ctx context.Context) error {
	if err := p.prepare(ctx); err != nil {
		return err
	}
	p.announce(ctx)
	defer terminal.EndPlan()
	s, _ := p.next()
	if s == nil && p.Sheet != nil {
		return p.checkStored(ctx)
	}
	if s != nil {
		if err := p.checkResumed(ctx); err != nil {
			return err
		}
	}
	for s, job := p.next(); s != nil; s, job = p.next() {
		if err := p.session(ctx, s, job); err != nil {
			return err
		}
	}
	return nil
}

// prepare builds every subject that has runs left or stored runs to check, so that no build falls between two runs.
func (p *Plan) prepare(ctx context.Context) error {
	if s, _ := p.next(); s == nil || p.Cluster == Running {
		return nil
	}
	for _, s := range p.Subjects {
		if s.Skipped != "" {
			continue
		}
		err := s.Free(ctx) // a finished subject's nodes would disturb the others too
		if errors.As(err, new(rig.RunningError)) {
			return err
		}
		if _, pending := p.nextOf(s); !pending && (s.Results == nil || s.Ended()) {
			continue
		}
		if err == nil {
			err = s.Build(ctx)
		}
		if err == nil && s.Variant != "" {
			if s.variant, err = s.Executor.Variant(ctx, s.Variant, s.Name); err != nil {
				err = fmt.Errorf("%s: %w", s.Side(), err)
			}
		}
		if ctx.Err() != nil {
			return p.interrupted(nil)
		}
		if err != nil {
			p.fail(s, Job{}, err, false)
		}
	}
	return nil
}

func (p *Plan) nextOf(s *Subject) (Job, bool) {
	if s.Ended() || s.Skipped != "" {
		return Job{}, false
	}
	return p.Strategy.Next(s)
}

// next returns the subject whose turn it is, or nil when all have finished.
func (p *Plan) next() (first *Subject, its Job) {
	for _, s := range p.Subjects {
		if job, ok := p.nextOf(s); ok && (first == nil || slices.Compare(job.Order, its.Order) < 0) {
			first, its = s, job
		}
	}
	return first, its
}

// onCluster calls use with the cluster for a job.
func (p *Plan) onCluster(ctx context.Context, s *Subject, job Job, use func() error) error {
	if p.Cluster == Running {
		return use()
	}
	servers := job.Servers
	servers.Settings = slices.Concat(s.variant, servers.Settings)
	return s.Fresh(ctx, servers, use)
}

// session makes a run, and the following ones that use the same cluster.
func (p *Plan) session(ctx context.Context, s *Subject, job Job) error {
	if ctx.Err() != nil {
		return p.interrupted(nil)
	}
	began, outstanding := time.Now(), true
	var last *Result
	var logged error
	p.show(job)
	err := p.onCluster(ctx, s, job, func() error {
		s.timing.started(time.Since(began))
		for previous := (*record.Run)(nil); ; {
			r, err := p.measureWarm(ctx, s, job, previous)
			if err != nil {
				return err
			}
			previous = cmp.Or(r.Run, new(record.Run))
			if outstanding = false; p.Cluster == PerRun {
				last = &r // its time includes stopping the cluster
				return nil
			}
			logged = p.take(r, began)
			next, nextJob := p.next()
			if logged != nil || next != s || !job.leavesClusterFor(nextJob) || ctx.Err() != nil {
				return nil
			}
			job, began, outstanding = nextJob, time.Now(), true
			p.show(job)
		}
	})
	s.timing.used = s.timing.used && p.Cluster == Running
	if last != nil {
		logged = p.take(*last, began)
	}
	switch {
	case logged != nil || err == nil:
		return errors.Join(logged, err)
	case ctx.Err() != nil || errors.Is(err, engine.ErrInterrupted):
		return p.interrupted(err)
	case errors.Is(err, hostlock.ErrBusy): // no subject is to blame, and each would wait as long again
		return p.endedBy(err, err)
	case errors.As(err, new(changeError)):
		p.refuse(s, err)
	case job.Optional && outstanding && !errors.As(err, new(rig.LeftError)) && !errors.As(err, new(rig.RunningError)):
		p.takeFailure(Result{Subject: s, Kind: job.Kind, Took: time.Since(began), Failure: secret.InSentences().Hide(OneLine(err))})
	default:
		recoverer, ok := p.Strategy.(Recoverer)
		goesOn := ok && outstanding && !errors.As(err, new(rig.LeftError)) && recoverer.Recover(s, job, err)
		if unsupported, ok := errors.AsType[rig.UnsupportedError](err); ok && goesOn {
			fmt.Fprintf(p.Progress, "%s %s: n/a: %s\n", s.Name, job.Kind, unsupported.Reason)
		} else {
			p.fail(s, job, err, goesOn)
		}
	}
	return nil
}

// pace returns the pacing of the subject's next run. All runs keep the first one's, which otherwise
// depends on the host's load.
func (s *Subject) pace() (pace spec.Value[loadgen.Pace]) {
	switch {
	case len(s.Results) > 0 && !s.Options().Given(option.PACE):
		return spec.RecordedPace(s.identity()["pace"])
	case s.Options().Has(option.PACE) && Chosen(s, option.PACE) == "":
		pace.Clear()
	}
	return pace
}

// measure makes one run on the current cluster.
func (p *Plan) measure(ctx context.Context, s *Subject, job Job) (Result, error) {
	if job.Load.Pace.Inherited() {
		job.Load.Pace = s.pace()
	}
	r, err := s.Measure(ctx, job, func(nodes []engine.Node) error {
		if p.Cluster == PerRun { // its record is checked, and a failure there costs one run
			return nil
		}
		return p.checkNodes(s, job.Kind, nodes)
	})
	if p.Quick && r.Run != nil && r.Row.Record != "" { // a client knows nothing of plans
		r.Run.Quick = true
		err = cmp.Or(err, record.Write(r.Row.Record, r.Run))
	}
	if err == nil && job.Check != nil {
		err = job.Check(r.Run)
	}
	if p.violation(r) != nil {
		err = nil // nothing may hide it
	}
	r.Subject, r.Kind = s, job.Kind
	return r, err
}

// take logs a new result and passes it on.
func (p *Plan) take(r Result, began time.Time) (err error) {
	if r.Took = max(0, time.Since(began)-r.Waited); !p.admit(r) {
		return nil
	}
	r.Subject.timing.learn(r, p.ahead(r.Subject))
	for _, unlogged := range append(p.failures, r) {
		if err == nil {
			err = p.store(unlogged)
		}
	}
	if p.failures = nil; err != nil {
		return errors.Join(Violation(r.Result), err)
	}
	p.add(r)
	_, _ = io.WriteString(p.Progress, p.Strategy.Progress(&r))
	if r.Run != nil && r.Run.Cold() != "" {
		fmt.Fprintf(p.Progress, "%s: cold: %s\n", r.Subject.Name, r.Run.Cold())
	}
	return nil
}

// takeFailure passes on the failure of an optional job. It is logged only with the next run, which
// shows that the hosts still work: otherwise the same command tries that job again.
func (p *Plan) takeFailure(r Result) {
	p.failures = append(p.failures, r)
	p.add(r)
	_, _ = io.WriteString(p.Progress, p.Strategy.Progress(&r))
}

// add passes a result to the strategy.
func (p *Plan) add(r Result) {
	s, violation := r.Subject, p.violation(r)
	if violation != nil {
		s.violated, s.cause, s.Problems = true, violation, slices.Insert(s.Problems, 0, violation)
	}
	if r.Failure != "" {
		p.skipped = append(p.skipped, r.Failure)
	}
	if !p.Strategy.Add(r) || r.Failure != "" {
		return
	}
	s.Results = append(s.Results, r)
	if r.Run != nil && violation == nil {
		if err := r.Unrecovered(); err != nil {
			s.Fail(fmt.Errorf("%w (%s)", err, r.Row.Record))
		}
	}
}

// fail records a failure that the same command retries. It is printed at once unless the
// plan ends with it.
func (p *Plan) fail(s *Subject, job Job, err error, goesOn bool) {
	if s.Unfinished = true; goesOn || s.Ended() {
		s.Fail(err)
	} else {
		s.End(err)
	}
	if job.Name == "" && job.Kind != "" {
		err = fmt.Errorf("%s: %w", job.Kind, err)
	}
	if next, _ := p.next(); next != nil {
		fmt.Fprintf(p.Progress, "%s failed: %s\n", s.Name, OneLine(err))
	}
}

// interrupted returns the error after Ctrl-C.
func (p *Plan) interrupted(cause error) error { return p.endedBy(engine.ErrInterrupted, cause) }

// endedBy returns the error of a plan that ends early for a reason. It keeps what the user must still
// know: a safety violation, and a cluster that cause says was left behind.
func (p *Plan) endedBy(reason, cause error) error {
	errs, runs := []error{reason}, 0
	for _, s := range p.Subjects {
		if runs += len(s.Results); s.violated {
			errs = append(errs, fmt.Errorf("%s: %w", s.Name, s.cause))
		}
	}
	if p.Journal != nil {
		errs[0] = fmt.Errorf("%w: run the same command to resume (runs done: %d)", reason, runs)
	}
	if left, ok := errors.AsType[rig.LeftError](cause); ok && !errors.As(reason, new(rig.LeftError)) {
		errs = append(errs, left)
	}
	return errors.Join(errs...)
}
