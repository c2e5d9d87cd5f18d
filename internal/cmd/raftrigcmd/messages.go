package raftrigcmd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/study/commands"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/secret"
	"raftrig/record"
	"raftrig/rig"
)

// messages prints raftrig's own notes, warnings and errors. A process has one, so that they reach
// the user wherever a command's output goes.
type messages struct {
	stderr  io.Writer
	origins terminal.Origins
}

// locateOptions lets errors say where these options are set, if they were not typed.
func (m *messages) locateOptions(options option.Set) {
	m.origins = options.Origins(option.EnvFile, option.Environment)
}

func (m *messages) say(format string, args ...any) {
	fmt.Fprintln(record.Printable(m.stderr), "raftrig:", secret.Message(fmt.Sprintf(format, args...)))
}

func (m *messages) warn(warnings []string) {
	for _, w := range warnings {
		m.say("warning: %s", w)
	}
}

func (m *messages) printError(err error) { m.say("%s", m.origins.Locate(err)) }

// reportError prints an error, unless a program has done so, and returns the exit status.
func (m *messages) reportError(ctx context.Context, err error) int {
	switch {
	case err == nil || errors.As(err, new(rig.ExitError)):
	case errors.Is(err, context.Canceled), ctx.Err() != nil && errors.As(err, new(rig.UsageError)): // a check that was cut short
		m.say("interrupted")
		return exit.Interrupted
	default:
		m.printError(err)
	}
	return commands.Status(err)
}

// isResult reports whether an error is the outcome of a measurement, INVALID or a missed SLO, and not a failure.
func isResult(err error) bool {
	return errors.Is(err, rig.ExitError(exit.Invalid)) || errors.Is(err, rig.ExitError(exit.Missed))
}

// isFailure reports whether there is an error that is not a result.
func isFailure(err error) bool { return err != nil && !isResult(err) }
