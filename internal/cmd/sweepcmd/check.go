package sweepcmd

import (
	"context"
	"errors"
	"flag"
	"io"
	"time"

	"raftrig/internal/study"
	"raftrig/rig"
)

// Check returns the usage error that a command line which runs products would end with, as far
// as that is known without a build or a cluster.
func Check(ctx context.Context, args []string) error {
	err := dryRun(ctx, args, nil)
	if !errors.As(err, new(rig.UsageError)) {
		return nil // the command itself reports it
	}
	return err
}

// Estimate returns how long such a command line would take, or 0 if that is not known.
func Estimate(ctx context.Context, args []string) (estimate time.Duration) {
	if dryRun(ctx, args, &estimate) != nil {
		return 0
	}
	return estimate
}

func dryRun(ctx context.Context, args []string, estimate *time.Duration) error {
	f := flag.NewFlagSet("sweep "+args[0], flag.ContinueOnError)
	f.SetOutput(io.Discard)
	return verbs[args[0]](env{ctx: ctx, stdout: io.Discard, stderr: io.Discard, executor: study.OnFleet, check: true, estimate: estimate}, f, args[1:])
}
