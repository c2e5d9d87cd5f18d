package fleetcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"raftrig/internal/fleet/agent"
	"raftrig/internal/fleet/control"
	"raftrig/internal/host/cputime"
	"raftrig/internal/host/netem"
	"raftrig/internal/render/terminal"
	"raftrig/internal/system/exit"
	"raftrig/record"
)

// helpers are the subcommands that raftrig runs because their work needs a process of its own.
// They take no flags.
var helpers = map[string]func(ctx context.Context, args []string) error{
	// On other hosts.
	"agent":    serveAgent,
	"host":     printHost,
	"counters": printCounters,
	"room":     printRoom,
	"sample":   sample,

	// After their caller was killed.
	"lease": holdLease,
	"undo":  func(ctx context.Context, _ []string) error { return control.ServeUndo(ctx, os.Stdin) },

	// In namespaces.
	"delay":       routeWithDelay,
	"inside":      initPrivateFleet,
	"isolate":     isolate,
	"with-disks":  withDisks,
	"serve-disks": serveDisks,
}

// serveAgent serves one call from another host. Its own place says where raftrig is
// here: ROOT/bin/fleet.
func serveAgent(context.Context, []string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	// A caller that is gone must not end the work on what it left.
	signal.Ignore(syscall.SIGPIPE, syscall.SIGHUP)
	return agent.Agent(os.Stdin, os.Stdout, filepath.Dir(filepath.Dir(self)))
}

func printHost(context.Context, []string) error {
	return json.NewEncoder(os.Stdout).Encode(record.HostEnvironment())
}

// maxProbeBytes bounds the write with which counters times a disk.
const maxProbeBytes = 1 << 20

// printCounters reads this host for the client of a run. args are the product and a size, which
// unless it is 0 asks for a probe of the disks with writes of that size.
func printCounters(_ context.Context, args []string) error {
	size := -1
	if len(args) == 2 && control.ProductRE.MatchString(args[0]) {
		size, _ = strconv.Atoi(args[1])
	}
	switch {
	case size < 0 || size > maxProbeBytes:
		return control.Usagef("counters: this is an internal command of fleet client")
	case size > 0:
		return json.NewEncoder(os.Stdout).Encode(cputime.Disks(args[0], size))
	}
	return json.NewEncoder(os.Stdout).Encode(cputime.Read(args[0]))
}

func printRoom(_ context.Context, args []string) error {
	if len(args) != 1 || !control.ProductRE.MatchString(args[0]) {
		return control.Usagef("room: only fleet client runs this command")
	}
	return json.NewEncoder(os.Stdout).Encode(cputime.ReadRoom(args[0]))
}

// holdLease prints only the cause of a failure, which its caller puts into a message of its own.
func holdLease(ctx context.Context, _ []string) error {
	err := control.HoldLease(ctx, os.Stdin, os.Stdout)
	if err == nil {
		return nil
	}
	fmt.Fprintln(record.Printable(os.Stderr), control.Reporter{Origins: terminal.InheritedOrigins()}.Describe(err)[0])
	return exitStatus(exit.Failure)
}

func routeWithDelay(_ context.Context, args []string) error {
	if len(args) != 2 {
		return control.Usagef("delay: this is an internal command of a fleet of network namespaces")
	}
	return netem.Emulate(args[0], args[1], os.Stdout)
}

// initPrivateFleet is the first process in the namespaces of alone.
func initPrivateFleet(_ context.Context, args []string) error {
	netem.AloneInside(strings.Join(args, " "))
	return control.Usagef("inside: only fleet alone runs this command")
}
