package reproduce

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/modecheck"
	"raftrig/record"
	"raftrig/sweep/engine"
)

// OnFleet returns a Bench that runs on the current fleet. The engine's knobs override options.
func OnFleet(eng *engine.Engine, options []string) Bench {
	for _, o := range options {
		if name, _, _ := strings.Cut(o, "="); !given(eng, name) {
			eng.Knobs = append(slices.Clone(eng.Knobs), o)
		}
	}
	return fleetBench{eng}
}

func given(eng *engine.Engine, name string) bool {
	return slices.ContainsFunc(eng.Knobs, func(k string) bool { return strings.HasPrefix(k, name+"=") })
}

type fleetBench struct{ *engine.Engine }

func (b fleetBench) Run(ctx context.Context, earlier *record.Run, next func() *Load, done func(Result) error) error {
	for _, prepare := range []func(context.Context) error{b.Build, b.Free} {
		if err := prepare(ctx); err != nil {
			return err
		}
	}
	var vars []string
	if !given(b.Engine, "DURABLE") {
		vars = []string{"DURABLE=" + record.Memory}
	}
	return b.Fresh(ctx, func() error {
		if err := b.unchanged(ctx, earlier); err != nil {
			return err
		}
		var load *Load
		pause := new(modecheck.Pause)
		defer func() { pause.Wait() }()
		_, err := b.Engine.Run(ctx, func(results []engine.Result) (*engine.Point, error) {
			if load != nil {
				r := results[len(results)-1]
				if load.Pause > 0 {
					if err := pause.Check(r.Run); err != nil {
						return nil, err
					}
				}
				if err := done(Result{r.Run, r.Row.Record, pause.Second}); err != nil {
					return nil, err
				}
			}
			if load = next(); load == nil {
				return nil, nil
			}
			pause = new(modecheck.Pause)
			point := &engine.Point{Knobs: b.knobs(*load, earlier)}
			if load.Pause > 0 {
				point = pause.Point(ctx, b.Engine, load.Pause, point.Knobs)
			}
			point.Progress = load.Progress
			return point, nil
		})
		return err
	}, vars...)
}

// unchanged fails if the nodes have another build or other settings than in an earlier run.
func (b fleetBench) unchanged(ctx context.Context, earlier *record.Run) error {
	if earlier == nil {
		return nil
	}
	nodes, err := b.Nodes(ctx)
	if err != nil {
		return err
	}
	nodes = slices.DeleteFunc(nodes, func(n engine.Node) bool { return n.Err != "" }) // the first run waits for those
	differences := slices.DeleteFunc(engine.Differences(earlier.Identity(), nodes), func(d record.Difference) bool { return d.Name == "nodes" })
	if len(differences) > 0 {
		return fmt.Errorf("the earlier runs had other servers (%s): choose another NAME to start over", differences[0])
	}
	return nil
}

func (b fleetBench) knobs(l Load, earlier *record.Run) []string {
	knobs := []string{"WARMUP=" + l.Warmup.String(), "MEASURE=" + l.Measure.String()}
	if l.Threads > 0 {
		knobs = append(knobs, "MODE=closed", fmt.Sprint("THREADS=", l.Threads), "BURST=")
	} else {
		knobs = append(knobs, "MODE=open", fmt.Sprint("RATE=", l.Rate), fmt.Sprint("BURST=", l.Burst))
	}
	if l.MaxInflight > 0 && !given(b.Engine, "MAX_INFLIGHT") {
		knobs = append(knobs, fmt.Sprint("MAX_INFLIGHT=", l.MaxInflight))
	}
	if earlier != nil && !given(b.Engine, "PACE") {
		knobs = append(knobs, "PACE="+earlier.Knobs.Pace)
	}
	return knobs
}
