package choose

import (
	"cmp"
	"context"
	"fmt"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/render"
	"raftrig/internal/results"
	"raftrig/internal/study"
	"raftrig/internal/study/size"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// Run implements [study.Func].
func Run(ctx context.Context, c *study.Command) (render.Result, error) {
	if option.SizesNodes(c.Options) {
		return size.Run(ctx, c)
	}
	if c.Options.Has(option.SCALE) {
		return nil, option.About(option.SCALE, exit.Usagef("SCALE: it selects a share of RATE: add the rate to size the nodes for, or remove SCALE"))
	}
	return run(ctx, c, new(Strategy), study.Default(c, DefaultTurns, minTurns))
}

// Figures is Run for the command figures, which keeps the results for publication. QUICK only
// shortens its search, because published figures keep their method.
func Figures(ctx context.Context, c *study.Command) (render.Result, error) {
	s, turns := &Strategy{Figures: c.Path(cmp.Or(c.Options.Text(option.FIGURES), "figures")), Long: c.Options.On(option.LONG)}, study.Default(c, 12, minTurns)
	name := "figures"
	if s.Long { // its fault matrix is a command of its own
		name, c.Knobs = "figures-long", study.Without(c.Knobs, option.FAULTS)
	}
	options := c.Options.For("choose")
	c.Options = options.Add(option.CommandLine, option.QUICK.To(false),
		option.NAME.To(cmp.Or(options.Text(option.NAME), name)), option.SLO.To(cmp.Or(options.Text(option.SLO), "p99<20ms")))
	return run(ctx, c, s, turns)
}

func run(ctx context.Context, c *study.Command, s *Strategy, turns int) (render.Result, error) {
	if !c.Options.Has(option.SLO) {
		return nil, option.About(option.SLO, exit.Usagef("SLO is missing: give a latency objective, as in SLO='p99<5ms'"))
	}
	slo := study.Read(c, option.SLO, parseSLO, nil)
	s.SLO, s.Only = slo.Latencies(), c.Options.Text(option.ONLY)
	s.Turns = c.Count(option.TURNS, turns, minTurns, 1000)
	s.Runs = c.Count(option.CONFIRM, 0, results.MinRuns, 100)
	s.Window, s.Limit = c.Window(results.MinWindow), c.Duration(option.TIME_LIMIT, 0)
	s.Quick = c.Quick()
	if err := s.Configure(c.Knobs); err != nil {
		return nil, err
	}
	c.Fix(spec.Run{Load: spec.Load{SLO: spec.Is(s.SLO)}})
	_, subjects, err := c.Subjects(ctx)
	if err != nil {
		return nil, err
	}
	if s.Floor, err = study.FloorOf(slo, subjects[0]); err != nil {
		return nil, err
	}
	s.Reads = subjects[0].Reads()
	return c.Execute(ctx, s.Plan(ctx, subjects, c.Path("results/choose", c.Name()+".journal")))
}

func parseSLO(text string) (record.SLO, error) {
	slo, err := record.ParseSLO(text)
	if err == nil && len(slo.Latencies()) == 0 {
		err = fmt.Errorf("the search requires a bound of latency too, as in SLO='p99<5ms,%s'", slo)
	}
	return slo, err
}
