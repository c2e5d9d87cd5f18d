package study

import (
	"cmp"
	"context"
	"slices"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/internal/study/engine"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/typed"
	"raftrig/record"
	"raftrig/rig"
)

// Subject opens the command's one product. Read the command's options first, so that it reports their errors.
func (c *Command) Subject() (*Subject, error) {
	s, err := c.open(c.Product, c.Knobs)
	if out := c.Options.Text(option.OUT); err == nil && out != "" {
		s.Engine.Out = c.Path(out)
	}
	return s, err
}

// Searched is Subject for a search for a rate. Its runs get only the SLO's bounds of latency, and the
// required throughput becomes the floor of the result.
func (c *Command) Searched() (*Subject, Floor, error) {
	given := option.Set{}.With(c.Knobs...).Get(option.SLO)
	slo, _ := record.ParseSLO(given.Value) // the client reports one that is malformed
	if len(slo.Rates()) > 0 {
		c.Fix(spec.Run{Load: spec.Load{SLO: spec.Is(slo.Latencies())}})
	}
	s, err := c.Subject()
	if err != nil {
		return nil, Floor{}, err
	}
	floor, err := FloorOf(slo, s)
	return s, floor, err
}

// Subjects opens PRODUCTS, or else the usual ones, or else all. It also returns those of them that
// can run on this host.
func (c *Command) Subjects(ctx context.Context, usual ...string) (all, available []*Subject, err error) {
	names := typed.List(c.Options.Text(option.PRODUCTS))
	if len(names) == 0 {
		names = usual
	}
	if len(names) == 0 {
		if names, err = c.Workspace.Products(ctx); err != nil {
			return nil, nil, err
		}
	}
	for _, name := range names {
		p, err := c.Workspace.Product(name)
		if err != nil {
			return nil, nil, err
		}
		if slices.ContainsFunc(all, func(s *Subject) bool { return s.Name == p.Name }) {
			return nil, nil, option.About(option.PRODUCTS, exit.Usagef("PRODUCTS has two products named %s: remove one, or change PRODUCT in its Makefile", p.Name))
		}
		s, err := c.open(p, c.knobsOf(p))
		if err != nil {
			return nil, nil, err
		}
		all = append(all, s)
	}
	if c.Check {
		return nil, nil, ErrChecked
	}
	if available, err = skip(ctx, c.Progress, all); err == nil {
		err = c.shareDurability(ctx, available)
	}
	return all, available, err
}

// knobsOf returns those of one of PRODUCTS. Where the command has a default FRONTEND, it applies to
// libraries, and a whole system keeps its own protocol.
func (c *Command) knobsOf(p *rig.Product) []string {
	knobs := slices.Clone(c.Knobs)
	switch {
	case option.ComparisonNamed(c.Options.Command()).Scope != option.AllProducts:
	case !p.Library():
		knobs = Without(knobs, option.FRONTEND)
	case !c.Options.Given(option.FRONTEND):
		frontend := spec.Frontend(c.Options.OrDefault(option.FRONTEND))
		knobs = fixed(knobs, spec.Run{Servers: spec.Servers{Frontend: spec.Is(frontend)}})
	}
	return knobs
}

func (c *Command) open(p *rig.Product, knobs []string) (*Subject, error) {
	eng, err := engine.New(p, knobs)
	eng.Out, eng.Notes, eng.Again = c.Path("results", p.Name), c.Progress, c.Again
	eng.Settle = c.Duration(option.SETTLE, eng.Settle)
	eng.Rest = c.Duration(option.PAUSE, c.defaultRest(eng.Rest))
	if err := cmp.Or(c.invalid, err); err != nil {
		return nil, err
	}
	return &Subject{Executor: c.Executor(eng), Engine: eng, Name: p.Name, Product: p.Name, Knobs: knobs, command: c.Options.Command(), rest: eng.Rest}, nil
}

// defaultRest omits the pause where nothing is timed, and where a quick comparison of products has no time for it.
func (c *Command) defaultRest(usual time.Duration) time.Duration {
	if command := c.Options.Command(); command == "power" || c.Quick() && (command == "compare" || command == "choose") {
		return 0
	}
	return usual
}
