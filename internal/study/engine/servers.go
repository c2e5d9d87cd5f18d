package engine

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftrig/internal/option"
	"raftrig/internal/option/spec"
	"raftrig/record"
	"raftrig/rig"
)

// Missing says what this host lacks to build the product's servers; empty for nothing.
func (e *Engine) Missing(ctx context.Context) string {
	p, err := e.with()
	if err != nil {
		return err.Error()
	}
	missing, err := p.Missing(ctx)
	if err != nil {
		return err.Error()
	}
	return missing
}

// Unknown says which of the knobs the product does not have, or cannot honor.
func (e *Engine) Unknown(ctx context.Context) string {
	if p, err := e.with(); err == nil {
		supports := p.SupportsGeography
		if e.Uses("DURABILITIES") && e.Options().Has(option.DURABLE) {
			supports = p.Supports
		}
		if unsupported, ok := errors.AsType[rig.UnsupportedError](supports(ctx)); ok {
			return "n/a: " + unsupported.Reason
		}
	}
	if err := e.Make(ctx, "known"); err != nil {
		return err.Error()
	}
	return ""
}

// Cold is for how long servers are slow after their start.
func (e *Engine) Cold(ctx context.Context) (time.Duration, error) {
	p, err := e.with()
	if err != nil {
		return 0, err
	}
	cold, err := p.Cold(ctx)
	if err != nil {
		return 0, fmt.Errorf("COLD of %s: %w", e.Name, err)
	}
	return cold, nil
}

// Variant gives the variables of make that start a side's servers: their flags or settings, a profile, a file, or
// a build of their own with another version or folder of the library; as names the build.
func (e *Engine) Variant(ctx context.Context, side, as string) ([]option.Var, error) {
	vars, err := e.variant(ctx, side, as)
	e.sides = slices.Concat(e.sides, vars)
	return vars, err
}

func (e *Engine) variant(ctx context.Context, side, as string) ([]option.Var, error) {
	flags, settings, err := option.ParseSide(side)
	if err != nil {
		return nil, err
	}
	if flags != "" {
		if !e.Takes(ctx, option.SERVER_FLAGS.String()) { // both sides would be the same
			return nil, fmt.Errorf("%s ignores flags: add $(call split,$(SERVER_FLAGS)) to SERVER_CMD in its Makefile", e.Name)
		}
		return []option.Var{option.SERVER_FLAGS.To(strings.TrimSpace(e.Options().Text(option.SERVER_FLAGS) + " " + flags))}, nil
	}
	if settings != nil {
		problems, err := option.Selection{Products: []option.Product{{Name: e.Name, Uses: e.Product.Uses()}}}.Check(settings)
		if len(problems) > 0 { // both sides would be the same
			err = problems[0]
		}
		return settings, err
	}
	if s, err := os.Stat(side); err == nil && s.IsDir() {
		side, _ = filepath.Abs(side)
	}
	if side == record.Stock || side == record.Tuned {
		if !e.Profiles() {
			return nil, fmt.Errorf("%s has no profiles", e.Name)
		}
		return spec.Servers{Profile: spec.Is(spec.Profile(side))}.Vars(), nil
	}
	p, err := e.with()
	if err != nil {
		return nil, err
	}
	if options, err := p.Side(ctx, side); options != nil || err != nil {
		return option.ParseVars(options), err
	}
	target := option.VariantTarget(e.Name, side)
	if line := e.Options().From(option.CommandLine); line.Has(option.SERVER_BIN) || line.Has(option.SERVER_JAR) { // the side has to override it
		target = "variant"
	}
	stdout, err := e.Output(ctx, target, option.OF.To(side), option.AS.To(as))
	if err != nil {
		return nil, fmt.Errorf("the server was not built: %w", err)
	}
	return option.ParseVars(strings.Fields(stdout)), nil
}

// Free says that none of the product's nodes runs.
func (e *Engine) Free(ctx context.Context) error {
	p, err := e.with()
	if err != nil {
		return err
	}
	return p.Free(ctx)
}

// Build builds the product's servers and client.
func (e *Engine) Build(ctx context.Context) error {
	return e.Make(ctx, "build")
}

// Fresh starts a cluster on empty data of its own, with the knobs, and calls use. Whatever happens,
// the cluster is then stopped and that data removed. A product that has no DURABLE ignores a
// durability other than synced.
func (e *Engine) Fresh(ctx context.Context, servers spec.Servers, use func() error) error {
	if durable, ok := servers.Durable.Get(); ok && durable != record.Synced && !e.Takes(ctx, option.DURABLE.String()) {
		servers.Durable = spec.Value[spec.Durability]{}
	}
	e.Started = servers
	defer func(p *rig.Product) { e.Product, e.Started = p, spec.Servers{} }(e.Product)
	p, err := e.with()
	if err != nil {
		return err
	}
	own := slices.DeleteFunc(servers.Vars(), func(v option.Var) bool {
		return slices.Contains(e.sides, v) || e.Options().ByName(v.Name) == v.Value
	})
	if p, err = p.WithOwn(option.Strings(own)...); err != nil {
		return err
	}
	said := rig.Capture{Warning: e.passWarning, Progress: e.passNotice}
	var used error
	err = p.Fresh(ctx, said.Streams(e.Again), func(p *rig.Product) error {
		e.Product, e.used = p, false
		used = use()
		return nil
	})
	if err != nil && ctx.Err() != nil && !errors.As(err, new(rig.LeftError)) {
		return ErrInterrupted
	}
	return errors.Join(used, said.Explain(err))
}

// passNotice shows what delays a start, such as a wait for another run.
func (e *Engine) passNotice(p record.Progress) {
	if p.Line != "" {
		fmt.Fprintln(e.Notes, p.Line)
	}
}

// passWarning shows a warning about the product's servers the first time that a start prints it.
func (e *Engine) passWarning(line string) {
	if !slices.Contains(e.warned, line) {
		e.warned = append(e.warned, line)
		fmt.Fprintln(e.Notes, line)
	}
}

// Durabilities is [rig.Product.Durabilities] with the knobs.
func (e *Engine) Durabilities(ctx context.Context) []string {
	p, err := e.with()
	if err != nil {
		return nil
	}
	return p.Durabilities(ctx)
}

// Uses reports whether the Makefile of a product that is not built in refers to a variable.
func (e *Engine) Uses(name string) bool { return slices.Contains(e.Product.Uses(), name) }

// FaultsRate returns the rate that the product declares for runs with faults, or 0.
func (e *Engine) FaultsRate(ctx context.Context) (int64, error) {
	p, err := e.with()
	if err != nil {
		return 0, err
	}
	return p.FaultsRate(ctx)
}

// CannotHold says why the product or the hosts cannot run so many Raft groups, or returns "".
func (e *Engine) CannotHold(ctx context.Context, groups int) string {
	p, err := e.with(spec.Servers{Groups: spec.Is(groups)}.Vars()...)
	if err != nil {
		return err.Error()
	}
	if unsupported, ok := errors.AsType[rig.UnsupportedError](p.SupportsGeography(ctx)); ok {
		return unsupported.Reason
	}
	return p.LacksRoomForGroups(ctx)
}
