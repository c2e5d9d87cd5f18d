package fleetcmd

import (
	"context"
	"os"
	"strconv"

	"raftrig/internal/fleet/control"
	"raftrig/internal/host/wire"
	"raftrig/internal/run/observe"
)

// sample observes a node for the client of a run, over the stream that its agent has passed on.
func sample(ctx context.Context, args []string) error {
	fd, err := strconv.Atoi(os.Getenv(wire.FaultsEnv))
	node := 0
	if err == nil && len(args) == 2 && control.ProductRE.MatchString(args[0]) {
		node, _ = strconv.Atoi(args[1])
	}
	if node < 1 {
		return control.Usagef("sample: only fleet client runs this command")
	}
	ended := make(chan error, 1)
	go func() { ended <- observe.Sample(args[0], node, os.NewFile(uintptr(fd), "client")) }()
	select {
	case err = <-ended:
	case <-ctx.Done():
	}
	return err
}
