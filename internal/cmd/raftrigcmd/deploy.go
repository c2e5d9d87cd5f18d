package raftrigcmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"raftrig/internal/cmd/deploycmd"
	"raftrig/internal/option"
	"raftrig/internal/system/exit"
	"raftrig/rig"
)

// deploy runs a command of the fleet's life, on EC2 or in namespaces.
func (f fleetCommands) deploy(ctx context.Context, command string) error {
	if fleetKindOf(f.options).netns {
		switch command {
		case "env":
			return f.netnsUp(ctx)
		case "destroy":
			return f.netnsDown(ctx)
		}
		return option.About(option.TOPOLOGY, exit.Usagef("TOPOLOGY=netns has no %s: use env, or TOPOLOGY=multi_az for EC2", command))
	}
	if err := f.workspace.Build(ctx, f.out.Streams, "fleet"); err != nil {
		return err
	}
	var stdin io.Reader = os.Stdin
	if ctx.Done() == nil { // the clean-up after a failure cannot be interrupted, so it must not wait for an answer
		stdin = strings.NewReader("")
	}
	result, err := deploycmd.Run(ctx, f.workspace, f.options, stdin, f.out.Streams)
	err = f.out.writeAny(f.options, result, err)
	lines := strings.Split(fmt.Sprint(err), "\n") // one for each host or resource that has failed
	if len(lines) == 1 {
		return err
	}
	for _, line := range lines {
		f.out.say("%s", line)
	}
	return rig.ExitError(exit.Failure)
}
