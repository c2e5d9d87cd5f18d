// Package fleetcmd is the command line of bin/fleet. Go code calls package control instead. This
// program has the subcommands that Makefiles and users run (subcommands.go), and those that must be
// processes of their own (helpers.go).
package fleetcmd

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"raftrig/internal/fleet/control"
	"raftrig/internal/render/terminal"
	"raftrig/internal/system/envargs"
)

// exitStatus ends fleet with the status of a command that has reported its own failure.
type exitStatus int

func (e exitStatus) Error() string { return fmt.Sprintf("exit status %d", int(e)) }

// withStatus returns err, or else a command's exit status unless that is 0.
func withStatus(status int, err error) error {
	if err == nil && status != 0 {
		return exitStatus(status)
	}
	return err
}

// Main runs the command with the process's arguments, and exits on failure.
func Main() {
	envargs.Restore()
	// What else is open came from make or a test harness, and must not reach a command that
	// replaces this process.
	_ = unix.CloseRange(3, ^uint(0), unix.CLOSE_RANGE_CLOEXEC)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if len(os.Args) > 1 && slices.Contains([]string{"start", "stop", "lease"}, os.Args[1]) {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a closed pipe must not leave these half done
	}
	exitOnFailure(ctx, run(ctx, os.Args[1:]))
}

func exitOnFailure(ctx context.Context, err error) {
	if status, ok := errors.AsType[exitStatus](err); ok {
		os.Exit(int(status))
	}
	if err != nil {
		os.Exit(control.Reporter{Stderr: os.Stderr, Origins: terminal.InheritedOrigins()}.Report(ctx, err))
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) > 0 && helpers[args[0]] != nil {
		return helpers[args[0]](ctx, args[1:])
	}
	target, err := defaultTarget()
	if err != nil {
		return err
	}
	action, err := parse(&target, args)
	if errors.Is(err, flag.ErrHelp) {
		_, err := io.WriteString(os.Stdout, usage)
		return err
	}
	if err != nil {
		return err
	}
	checkInventory(&target)
	return action(ctx)
}
