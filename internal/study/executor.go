package study

import (
	"context"
	"fmt"
	"slices"
	"time"

	"raftrig/internal/fault"
	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/results/proof"
	"raftrig/internal/study/engine"
	"raftrig/record"
	"raftrig/rig"
)

// Executor builds, starts and loads one product. Except for Measure, its methods are those
// of [engine.Engine].
type Executor interface {
	Options() option.Set
	Settings(servers bool) []string

	Missing(context.Context) string
	Unknown(context.Context) string
	Library() bool
	Profiles() bool
	Cold(context.Context) (time.Duration, error)
	FixedMembers(context.Context) bool
	FaultsRate(context.Context) (int64, error)
	Durabilities(context.Context) []string
	SearchSpace(context.Context) (rig.SearchSpace, error)
	Make(ctx context.Context, target string, options ...option.Var) error
	Lacks(ctx context.Context, kinds []fault.Kind) (map[fault.Kind]string, error)

	Free(context.Context) error
	Build(context.Context) error
	Variant(ctx context.Context, side, as string) ([]option.Var, error)
	Fresh(ctx context.Context, servers spec.Servers, use func() error) error
	Nodes(context.Context) ([]engine.Node, error)
	// Measure makes a run on the current cluster, unless ready refuses its nodes. With an
	// error, the result may still have the record of a run that ended early.
	Measure(ctx context.Context, job Job, ready func([]engine.Node) error) (Result, error)
}

// OnFleet returns the Executor of real clusters.
func OnFleet(eng *engine.Engine) Executor { return fleetExecutor{eng} }

// ThroughputThreads is the number of outstanding requests of the closed loop that finds a product's throughput.
const ThroughputThreads = 100

// LeaderCrash is a step that keeps the killed leader down until its successor serves, because a node
// that returns before the election takes part in it.
func LeaderCrash(s *Subject, nodes int) fault.Script {
	if o := s.Options(); nodes < 3 || o.Applies(option.APPOINTED_LEADER) && o.Has(option.APPOINTED_LEADER) { // there can be no successor
		return fault.MustParse("calm kill leader for 5s")
	}
	return fault.MustParse("calm kill leader until served")
}

type fleetExecutor struct{ *engine.Engine }

func (x fleetExecutor) Measure(ctx context.Context, job Job, ready func([]engine.Node) error) (r Result, err error) {
	point := &engine.Point{Name: job.Name, Load: job.Load, Down: job.Down, Second: job.Second, Waited: &r.Waited}
	point.Ready = func(nodes []engine.Node) error {
		err := ready(nodes)
		if job.Ready != nil {
			job.Ready(nodes)
		}
		if job.Script != nil {
			point.Load.Faults.Set(job.Script(len(nodes)))
		}
		return err
	}
	if job.Pause > 0 {
		err = x.measurePaused(ctx, point, job.Pause, &r)
	} else {
		r.Result, err = x.One(ctx, point)
	}
	return r, err
}

// Violation returns an error if a run found a safety violation.
func Violation(r engine.Result) error {
	switch {
	case r.Run != nil && proof.Violated(r.Run):
		return fmt.Errorf("%w: %s (%s)", ErrViolation, r.Proof.Text, r.Row.Record)
	case slices.Contains(r.Row.Invalid(), record.Violated):
		return fmt.Errorf("%w (%s)", ErrViolation, r.Row.Record)
	}
	return nil
}
