// Package raftrigcmd is the command line of raftrig, and what the recipes of make call.
package raftrigcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"raftrig/internal/cmd/recordcmd"
	"raftrig/internal/cmd/sweepcmd"
	"raftrig/internal/option"
	"raftrig/internal/render/terminal"
	"raftrig/internal/study/commands"
	"raftrig/internal/system/exit"
	"raftrig/internal/system/interrupt"
	"raftrig/internal/text/hint"
	"raftrig/internal/text/secret"
	"raftrig/record"
	"raftrig/rig"
)

// Main runs raftrig with the process's arguments, and exits.
func Main() {
	ctx, again := interrupt.Watch()
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a closed pipe must not prevent the clean-up
	s := &session{ctx: ctx, Streams: rig.Streams{Stdout: os.Stdout, Stderr: os.Stderr, Again: again, Last: true}}
	err := s.run(os.Args[1:])
	s.openScreen(nil) // an early error is fitted and colored too
	status := s.status(err)
	if s.closeScreen != nil {
		s.closeScreen()
	}
	os.Exit(status)
}

// session is one invocation.
type session struct {
	ctx context.Context
	rig.Streams
	rig.Workspace
	// options has only the command line until check has read the other sources.
	options option.Set
	// uses are the variables of the selected products' Makefiles.
	uses []string
	// dashed are the spellings of the options that were given as --name.
	dashed map[string]string
	byMake bool
	// serverOptions were given, and have an effect only if client starts a cluster.
	serverOptions []string
	// closeScreen is nil until openScreen.
	closeScreen func()
}

// tools are the programs whose own command lines raftrig passes on.
var tools = []string{"fleet", "aeron-model"}

func (s *session) run(args []string) (err error) {
	if len(args) > 0 && args[0] == "make" {
		return s.fromMake(args[1:])
	}
	if s.Workspace, err = rig.Find(); err != nil {
		return err
	}
	if len(args) > 0 && args[0] == "record" {
		signal.Reset() // there is nothing to clean up, and checking a history can take long
		return recordcmd.Run(args[1:], s.Stdout, s.Stderr)
	}
	if len(args) > 0 && args[0] == "sweep" && s.here() == "" { // in a product's folder, it measures
		return sweepcmd.Run(s.ctx, args[1:], s.Stdout, s.Stderr)
	}
	if len(args) > 0 && slices.Contains(tools, args[0]) {
		return s.passOn(args[0], args[1:])
	}
	if len(args) > 0 && args[0] == "completion" {
		return s.completion(args[1:])
	}
	if len(args) > 0 && args[0] == "home" {
		return s.home(args[1:])
	}
	if args, s.dashed, err = option.Undash(args); err != nil {
		return rig.UsageError{Err: err}
	}
	line, err := s.parse(args)
	if err != nil {
		return err
	}
	if line.help {
		// An unknown flag may have taken the only command as its value.
		for _, v := range s.given() {
			if flag := s.dashed[v.Name]; flag != "" && line.goals == nil && option.Lookup(v.Name) == nil {
				return rig.UsageError{Err: option.UnknownDashed(flag)}
			}
		}
		return s.help(line)
	}
	if err := s.check(line.goals, false); err != nil {
		return err
	}
	s.openScreen(line.goals)
	s.separateResults()
	c, err := s.conditions(line.goals)
	if err == nil {
		err = s.precheck(line.goals, c != nil)
	}
	if err != nil {
		return err
	}
	if c != nil {
		return s.emulate(c, line.goals, withoutOptions(args))
	}
	return s.carryOut(line.goals)
}

func withoutOptions(args []string) []string {
	return slices.DeleteFunc(slices.Clone(args), func(arg string) bool { _, ok := option.ParseVar(arg); return ok })
}

// passOn runs a tool in the working directory, from which its arguments count.
func (s *session) passOn(tool string, args []string) error {
	if err := s.Build(s.ctx, s.Streams, tool); err != nil {
		return err
	}
	return syscall.Exec(s.Bin(tool), append([]string{s.Bin(tool)}, args...), os.Environ())
}

// carryOut runs the goals in order. An INVALID run or a missed SLO is a result, so the
// remaining goals still run; after a failure only the clean-up does. The first error counts.
func (s *session) carryOut(goals []goal) error {
	var first error
	failed, last := false, s.Last
	for i, g := range goals {
		one := *s
		one.Last = last && first == nil && i == len(goals)-1
		if failed {
			var runs bool
			if g, runs = s.afterFailure(g); !runs {
				continue
			}
			one.ctx = context.WithoutCancel(s.ctx)
		}
		one.separateCSV(goals, g)
		err := one.do(g)
		if g.product == nil && ofFleet(g.command) && i < len(goals)-1 { // it may have written .env
			s.Reload()
			_, bad := s.read()
			err = cmp.Or(err, bad)
		}
		failed = failed || s.ctx.Err() != nil || err != nil && !isResult(err)
		if err != nil && i < len(goals)-1 {
			err = rig.ExitError(s.status(err)) // reported now, before the next goal's output
		}
		if first == nil || isResult(first) && !isResult(err) {
			first = cmp.Or(err, first)
		}
	}
	return cmp.Or(first, s.ctx.Err())
}

func isResult(err error) bool {
	return errors.Is(err, rig.ExitError(exit.Invalid)) || errors.Is(err, rig.ExitError(exit.Missed))
}

func (s *session) do(g goal) error {
	s.options = s.options.For(g.command)
	os.Setenv(hint.CommandEnv, g.command)
	if g.cleansUp() {
		s.shieldOutput()
	}
	s.fetchStranded(g)
	if g.product != nil {
		return s.doProduct(g)
	}
	if run, ok := rootCommands[g.command]; ok {
		if err := s.options.CheckBooleans(); err != nil {
			return rig.UsageError{Err: err}
		}
		return run(s)
	}
	if s.Installed() {
		return exit.Usagef("%s requires a checkout of raftrig", g.command)
	}
	return s.Make(s.ctx, s.Streams, append(s.passed(), g.command)...)
}

// status reports an error, unless a program has done so, and returns the exit status.
func (s *session) status(err error) int {
	switch {
	case err == nil || errors.As(err, new(rig.ExitError)):
	case errors.Is(err, context.Canceled), s.ctx.Err() != nil && errors.As(err, new(rig.UsageError)): // a check that was cut short
		s.say("interrupted")
		return exit.Interrupted
	default:
		s.complain(err)
	}
	return commands.Status(err)
}

// complain prints an error, with the places in which the options that it names are set.
func (s *session) complain(err error) {
	origins := terminal.Origins(s.options.Origins(option.EnvFile, option.Environment))
	s.say("%s%s", err, origins.Remark(err.Error()))
}

func (s *session) say(format string, args ...any) {
	fmt.Fprintln(record.Printable(s.Stderr), "raftrig:", secret.Message(fmt.Sprintf(format, args...)))
}

func (s *session) printf(format string, args ...any) { fmt.Fprintf(s.Stdout, format, args...) }

// aside are the streams for a program after which the command goes on. Its result is not the command's.
func (s *session) aside() rig.Streams {
	streams := s.Streams
	streams.Last, streams.Result = false, nil
	return streams
}

// tee also copies the standard output to w.
func (s *session) tee(w io.Writer) rig.Streams {
	streams := s.aside()
	streams.Stdout = io.MultiWriter(streams.Stdout, w)
	return streams
}
