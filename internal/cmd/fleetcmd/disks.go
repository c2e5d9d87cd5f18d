package fleetcmd

import (
	"cmp"
	"context"
	"errors"
	"os"
	"time"

	"raftrig/internal/fault/power"
	"raftrig/internal/fleet"
	"raftrig/internal/fleet/control"
	"raftrig/internal/host/diskctl"
	"raftrig/internal/host/inventory"
	"raftrig/internal/host/proc"
	"raftrig/internal/host/supervisor"
	"raftrig/internal/host/wire"
)

// disksDir is beside the emulator's folder, so that a run counts the server's CPU time as its own.
const disksDir = "run/netns/power.disks"

// withDisks starts the server of a private fleet's disks, which ends with the fleet's
// namespaces. args are the root, and the command that this process then becomes.
func withDisks(ctx context.Context, args []string) error {
	if len(args) < 2 || os.Getppid() != 1 {
		return control.Usagef("with-disks: only fleet alone runs this command")
	}
	f, err := fleet.Open(inventory.Default(), args[0], disksDir)
	if err != nil {
		return err
	}
	f.Nodes = []inventory.Node{f.Client()}
	if _, err := f.Start(ctx, wire.Command{Argv: []string{os.Args[0], "serve-disks", "{root}"}, Settle: time.Millisecond}); err != nil {
		return err
	}
	if proc.UntilTimeout(ctx, time.Minute, diskctl.Disks(args[0]).Served) != nil || ctx.Err() != nil {
		return cmp.Or(ctx.Err(), errors.New("the simulated disks did not start"))
	}
	return supervisor.Exec(args[1:], os.Environ())
}

// isolate gives the command power its namespaces. args are the root, and the command that runs there.
func isolate(ctx context.Context, args []string) error {
	if len(args) < 2 {
		return control.Usagef("isolate: only raftrig power runs this command")
	}
	switch status, done, err := power.Alone(); {
	case err != nil || done && status == 0:
		return err
	case done:
		return exitStatus(status)
	}
	if err := power.Isolate(args[0]); err != nil || ctx.Err() != nil {
		return cmp.Or(ctx.Err(), err)
	}
	return supervisor.Exec(args[1:], os.Environ())
}

func serveDisks(_ context.Context, args []string) error {
	if len(args) != 1 {
		return control.Usagef("serve-disks: only fleet alone runs this command")
	}
	l, err := diskctl.Disks(args[0]).Listen()
	if err != nil {
		return err
	}
	return power.Serve(l)
}
