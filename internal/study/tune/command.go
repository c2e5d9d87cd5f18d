package tune

import (
	"context"
	"path/filepath"

	"raftrig/internal/analysis/stats"
	"raftrig/internal/option"
	"raftrig/internal/option/tunable"
	"raftrig/internal/render"
	"raftrig/internal/results/saved"
	"raftrig/internal/study"
	"raftrig/internal/system/exit"
)

// Run implements [study.Func].
func Run(ctx context.Context, c *study.Command) (render.Result, error) {
	y := &Strategy{
		Goal:  c.Options.Text(option.GOAL),
		Runs:  c.Count(option.RUNS, 0, 0, 1000),
		Pairs: c.Count(option.PAIRS, study.Default(c, FullPairs, QuickPairs), stats.MinPairs, 100),
		Limit: c.Duration(option.TIME_LIMIT, 0),
		Quick: c.Quick(),
	}
	s, err := c.Subject()
	if err != nil {
		return nil, err
	}
	if y.Goal != "" && costs[y.Goal] == nil {
		return nil, exit.Usagef("GOAL=%s: use cpu or disk", y.Goal)
	}
	if y.Settings, err = tunable.Of(s.Product, c.Options.Text(option.TRY)); err != nil {
		return nil, exit.Usagef("%w", err)
	}
	if c.Check { // the load is not known yet
		return nil, nil
	}
	y.Path = filepath.Join(s.Engine.Out, c.Name())
	s.Engine.Out = y.Path + saved.RunsSuffix
	anyDurability := *s.Engine
	anyDurability.Started.Durable.Clear()
	p, err := y.Plan(ctx, s, anyDurability.Durabilities(ctx))
	if err != nil {
		return nil, err
	}
	return c.Execute(ctx, p)
}
