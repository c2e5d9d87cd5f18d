package raftrigcmd

import (
	"fmt"
	"io"
	"os"
	"strings"

	"raftrig/internal/cmd/deploycmd"
	"raftrig/internal/system/exit"
	"raftrig/rig"
)

const netns = "netns"

// deploy runs a command of the fleet's life, on EC2 or in namespaces.
func (s *session) deploy(command string) error {
	if s.onNetns() {
		switch command {
		case "env":
			return s.netnsUp()
		case "destroy":
			return s.netnsDown()
		}
		return exit.Usagef("TOPOLOGY=netns has no %s: use env, or TOPOLOGY=multi_az for EC2", command)
	}
	if err := s.Build(s.ctx, s.Streams, "fleet"); err != nil {
		return err
	}
	var stdin io.Reader = os.Stdin
	if s.ctx.Done() == nil { // the clean-up after a failure cannot be interrupted, so it must not wait for an answer
		stdin = strings.NewReader("")
	}
	err := s.print(deploycmd.Run(s.ctx, s.Workspace, s.options, stdin, s.Streams))
	lines := strings.Split(fmt.Sprint(err), "\n") // one for each host or resource that has failed
	if len(lines) == 1 {
		return err
	}
	for _, line := range lines {
		s.say("%s", line)
	}
	return rig.ExitError(exit.Failure)
}
