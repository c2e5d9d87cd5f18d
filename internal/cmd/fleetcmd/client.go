package fleetcmd

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"

	"raftrig/internal/fault"
	"raftrig/internal/fleet/control"
	"raftrig/internal/system/exit"
	"raftrig/internal/text/hint"
)

// runClient becomes a local client, or relays a remote one.
func runClient(ctx context.Context, target control.Target, request control.ClientRequest) error {
	remote, err := target.IsRemote()
	if err != nil {
		return err
	}
	if remote {
		return relayClient(ctx, target, request)
	}
	signal.Reset(os.Interrupt, syscall.SIGTERM) // the client would not learn of a signal caught here
	if ctx.Err() != nil {
		return control.ErrInterrupted
	}
	client, err := target.Client(ctx, request)
	if err != nil {
		return err
	}
	return client.Become()
}

// clientSignals is how many signals a client gets. The first has it stop its load and write its
// record, and the second not wait for replies. A third ends the relay, in case the host is gone.
const clientSignals = 2

func relayClient(ctx context.Context, target control.Target, request control.ClientRequest) error {
	received := make(chan os.Signal, clientSignals+1)
	signal.Notify(received, os.Interrupt, syscall.SIGTERM)
	if ctx.Err() != nil {
		return control.ErrInterrupted
	}
	passed := make(chan unix.Signal, clientSignals)
	go func() {
		for range clientSignals {
			passed <- (<-received).(unix.Signal)
		}
		<-received
		fmt.Fprintf(os.Stderr, "fleet: leaving; what the client writes stays on its host (%s)\n", hint.Command("pull"))
		os.Exit(exit.Failure)
	}()
	return withStatus(target.RunRemoteClient(context.WithoutCancel(ctx), request, passed))
}

// serveFaults answers a local client on the standard streams.
func serveFaults(ctx context.Context, target control.Target, client []string) error {
	if err := unix.SetNonblock(unix.Stdin, true); err != nil { // for Close to end a read
		return err
	}
	requests := os.NewFile(uintptr(unix.Stdin), "stdin")
	context.AfterFunc(ctx, func() { requests.Close() })
	return target.ServeFaults(client, fault.Stream{ReadCloser: requests, WriteCloser: os.Stdout})
}
