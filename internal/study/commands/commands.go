// Package commands lists the commands that make several runs, and applies the rules that they share.
package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"raftrig/internal/option"
	"raftrig/internal/render"
	"raftrig/internal/study"
	"raftrig/internal/study/ab"
	"raftrig/internal/study/choose"
	"raftrig/internal/study/compare"
	"raftrig/internal/study/edge"
	"raftrig/internal/study/engine"
	"raftrig/internal/study/faults"
	"raftrig/internal/study/modecheck"
	"raftrig/internal/study/operations"
	"raftrig/internal/study/powerloss"
	"raftrig/internal/study/repeats"
	"raftrig/internal/study/reproduce"
	"raftrig/internal/study/sweep"
	"raftrig/internal/study/tune"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/hosterror"
	"raftrig/internal/text/about"
	"raftrig/record"
	"raftrig/rig"
	"raftrig/sweep/ladder"
)

var all = map[string]study.Func{
	"sweep":      sweep.Run,
	"edge":       edge.Run,
	"ab":         ab.Run,
	"tune":       tune.Run,
	"client":     repeats.Run,
	"agree":      modecheck.RunAgree,
	"stall":      modecheck.RunStall,
	"faults":     faults.Run,
	"power":      powerloss.Run,
	"compare":    compare.Run,
	"choose":     choose.Run,
	"figures":    choose.Figures,
	"operations": operations.Run,
	"reproduce":  reproduce.Run,
}

// Run carries out the command that c.Options names, and writes its result to stdout in its FORMAT.
func Run(ctx context.Context, c *study.Command, stdout io.Writer) error {
	command, asked := c.Options.Command(), c.Options
	format, err := c.Options.Format()
	if err != nil {
		return err
	}
	if err := prepare(c); err != nil {
		return err
	}
	result, err := all[command](ctx, c)
	if errors.Is(err, study.ErrChecked) {
		return nil
	}
	if unsaved := c.Save(asked, result, err); unsaved != nil {
		c.Notef("the report page will lack this result: %v", unsaved)
	}
	var unshown error
	if result != nil {
		if format == "json" { // whoever reads the log of a job still gets the answer
			_ = render.Write(c.Progress, "text", result)
		}
		unshown = render.Write(stdout, format, result)
	}
	if unshown = cmp.Or(unshown, c.Close(unshown == nil)); unshown != nil && err != nil {
		return fmt.Errorf("%v; %w", err, unshown) // without its result, the command has failed
	}
	if err != nil && ctx.Err() != nil && c.Unstarted() {
		return engine.ErrInterrupted
	}
	return cmp.Or(err, unshown)
}

// prepare refuses what no command accepts, and selects the knobs of one that compares products.
func prepare(c *study.Command) error {
	command := c.Options.Command()
	if name := c.Options.Text(option.NAME); name != "" && command != "client" && !isFileName(name) {
		return exit.Usagef("NAME=%q: expected a file name without a folder, such as nightly-2", name)
	}
	if c.Product != nil {
		return nil
	}
	comparison := option.ComparisonNamed(strings.Replace(command, "figures", "choose", 1))
	c.Knobs = nil
	for _, v := range c.Options.Written(option.CommandLine) {
		o := option.Lookup(v.Name)
		slo, _ := record.ParseSLO(v.Value)
		switch {
		case slices.Contains(comparison.Refuses, v.Name) && v.Value != "":
			return about.Option(v.Name, exit.Usagef("%s: %s sets this itself: %s", v, command, comparison.Instead))
		case slices.Contains(comparison.WithRates, v.Name) && v.Value != "" && !c.Options.Has(option.RATES):
			return about.Option(v.Name, exit.Usagef("%s: %s takes this only for a sweep: add a list such as RATES=1k,2k,5k, or remove it", v, command))
		case slices.Contains(comparison.Own, v.Name), o != nil && (o.Group == option.Plans || o.PerRun), option.In(v.Name, engine.SetPerCommand...):
		case option.In(v.Name, option.SLO) && len(slo.Rates()) > 0:
			return about.Option(v.Name, exit.Usagef("%s: %s sets its own rates: remove %s", v, command, slo.Rates()))
		default:
			c.Knobs = append(c.Knobs, v.String())
		}
	}
	return nil
}

// isFileName reports whether files that begin with name stay in their folder, visibly.
func isFileName(name string) bool {
	return len(name) <= 200 && name[0] != '.' && !strings.ContainsFunc(name, func(r rune) bool { return r == '/' || !unicode.IsPrint(r) })
}

// Status returns the exit status for an error of Run, or of any other command.
func Status(err error) int {
	var reported rig.ExitError
	switch {
	case err == nil:
		return exit.OK
	case errors.Is(err, study.ErrViolation): // also after an interruption
		return exit.Failure
	case errors.Is(err, engine.ErrInterrupted), errors.Is(err, context.Canceled):
		return exit.Interrupted
	case errors.As(err, &reported):
		return int(reported)
	case errors.Is(err, study.ErrInvalid), errors.Is(err, study.ErrNoRun), errors.Is(err, study.ErrUnmade):
		return exit.Invalid
	case errors.As(err, new(study.Negative)):
		return exit.Missed
	case (errors.As(err, new(rig.UsageError)) || errors.As(err, new(*ladder.InputError))) && !hosterror.Is(err):
		return exit.Usage
	}
	return exit.Failure
}
