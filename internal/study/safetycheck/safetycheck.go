// Package safetycheck is faults with FAULTS=all. A check only finds what a run provokes, so it
// combines the three commands that provoke different bugs; docs/safety.md says which.
package safetycheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftrig/internal/fault/power"
	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/system/exit"
	"raftrig/rig"
)

// The outcomes of a part.
const (
	passed    = "passed"
	failed    = "FAILED"
	undecided = "undecided"
	skipped   = "not checked"
)

// searchFaults is the default FAULT_LIMIT, with which the search finds the planted bugs of docs/detection.md.
const searchFaults = 100

// Part is the outcome of one command on one product.
type Part struct {
	Product string `json:"product"`
	Name    string `json:"part"`
	Outcome string `json:"outcome"`
	Reason  string `json:"reason,omitempty"`
}

// Result has the parts of all products.
type Result []Part

// Document implements render.Result.
func (r Result) Document() render.Document {
	table := render.Table{{"product", "part of the safety check", "result"}}
	for _, p := range r {
		table = append(table, []string{p.Product, p.Name, strings.TrimSuffix(p.Outcome+": "+p.Reason, ": ")})
	}
	return table.Document()
}

// step is a command with the options that make it a part.
type step struct {
	name, command string
	options       []option.Var
}

// steps gives each command those of the user's options that are meant for it. Nothing is timed, so a
// busy host does not make the script's run INVALID.
func steps(user option.Set) []step {
	script := append(option.Clear(option.SearchOptions...), option.FAULTS.Cleared(), option.UNTIMED.To(true), option.REPEATS.TextKey.To(cmp.Or(user.Text(option.REPEATS), "1")))
	search := append(option.Clear(option.REPEATS), option.FAULTS.To("random"))
	if !user.On(option.QUICK) && !slices.ContainsFunc([]option.Key{option.TIME_LIMIT, option.ROUNDS, option.FAULT_LIMIT}, user.Has) {
		search = append(search, option.FAULT_LIMIT.To(searchFaults))
	}
	return []step{
		{"fault script", "faults", append(script, option.NAME.To(cmp.Or(user.Text(option.NAME), "safety")))},
		{"power failures", "power", option.Clear(option.FAULTS, option.REPEATS, option.RATE, option.DURABLE, option.UNTIMED)},
		{"random search", "faults", search},
	}
}

// Precheck returns the first refusal of a part, so that none follows the runs of another, or their wait
// for the host. check returns the usage error of one command.
func Precheck(ctx context.Context, products []*rig.Product, check func(p *rig.Product, command string) error) error {
	for _, product := range products {
		for _, s := range steps(product.Options()) {
			if s.skipped(ctx, product) != "" {
				continue
			}
			p, err := s.of(product)
			if err == nil {
				err = check(p, s.command)
			}
			if errors.As(err, new(rig.UsageError)) && !errors.As(err, new(rig.UnsupportedError)) { // Run reports the others for each part
				return err
			}
		}
	}
	return nil
}

// Run makes every part on every product, also after one has failed. status reports a command's error
// and returns its exit status. The check passes only if all parts have run and passed.
func Run(ctx context.Context, products []*rig.Product, streams rig.Streams, status func(error) int) (Result, error) {
	result := Result{}
	for _, product := range products {
		for _, s := range steps(product.Options()) {
			part := Part{Product: product.Name, Name: s.name, Outcome: skipped, Reason: s.skipped(ctx, product)}
			if part.Reason == "" {
				fmt.Fprintf(streams.Stderr, "%s: %s\n", product.Name, s.name)
				err := s.run(ctx, product, streams)
				if ctx.Err() != nil {
					return result, ctx.Err()
				}
				if unsupported, ok := errors.AsType[rig.UnsupportedError](err); ok {
					part.Reason = unsupported.Reason
				} else if part.Outcome = outcomeOf(status(err)); part.Outcome == "" {
					return result, rig.ExitError(exit.Usage)
				}
			}
			result = append(result, part)
		}
	}
	return result, result.status()
}

// skipped returns what this host lacks for the step, or "".
func (s step) skipped(ctx context.Context, product *rig.Product) string {
	missing, _ := product.Missing(ctx) // its commands report a bad Makefile
	if s.command == "power" {
		return cmp.Or(missing, power.Lacks())
	}
	return missing
}

// of returns the product with the step's options.
func (s step) of(product *rig.Product) (*rig.Product, error) {
	return product.With(option.Strings(append(s.options, option.FORMAT.Cleared()))...)
}

func (s step) run(ctx context.Context, product *rig.Product, streams rig.Streams) error {
	p, err := s.of(product)
	if err != nil {
		return err
	}
	return p.Do(ctx, streams, s.command)
}

// outcomeOf is "" for a usage error, which the other parts would only repeat.
func outcomeOf(status int) string {
	switch status {
	case exit.OK:
		return passed
	case exit.Invalid:
		return undecided
	case exit.Usage:
		return ""
	}
	return failed
}

func (r Result) status() error {
	switch {
	case slices.ContainsFunc(r, func(p Part) bool { return p.Outcome == failed }):
		return rig.ExitError(exit.Failure)
	case slices.ContainsFunc(r, func(p Part) bool { return p.Outcome != passed }):
		return rig.ExitError(exit.Invalid)
	}
	return nil
}
