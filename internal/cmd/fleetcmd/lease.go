package fleetcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"sync/atomic"
	"syscall"

	"raftrig/fleet"
)

// lease ties a product's nodes, and what runs beside its client, to the standard input. It
// prints one line when every host has accepted.
func lease(ctx context.Context, c *call) error {
	signal.Ignore(syscall.SIGPIPE) // the reader of the output may have been killed
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	fleets, cleanups := []*fleet.Fleet{c.whole.WithSpares()}, [][]string{c.args, nil}
	var waiting atomic.Int32
	waiting.Store(int32(len(fleets[0].Nodes)))
	if c.beside != "" {
		f, err := fleet.Open(c.inv, c.root, filepath.Join("run", c.beside))
		if err != nil {
			return err
		}
		fleets = append(fleets, f.Clients())
		waiting.Add(int32(len(fleets[1].Nodes)))
	}
	held := func() {
		if waiting.Add(-1) == 0 {
			fmt.Fprintln(c.stdout, "held")
		}
	}
	ended := make(chan error)
	for i, f := range fleets {
		go func() { ended <- f.Lease(ctx, cleanups[i], held) }()
	}
	var err error
	for range fleets {
		err = cmp.Or(err, <-ended)
		cancel()
	}
	// After an error the hosts cannot be asked, and stop their nodes by themselves.
	if err == nil {
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), opTimeout)
		defer cancel()
		if running, _ := c.running(ctx); running > 0 {
			return nil // they belong to a newer lease
		}
	}
	_ = os.Remove(c.marker) // there may be none
	return cmp.Or(err, c.inv.End(c.kept))
}
