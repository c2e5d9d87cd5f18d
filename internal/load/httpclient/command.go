package httpclient

import (
	"context"
	"fmt"
	"os/exec"
	"syscall"
	"time"

	"raftrig/internal/load/httpapi"
	"raftrig/internal/system/delegated"
)

// commandError is the failure of a STATUS_CMD that has ended by itself.
type commandError struct{ error }

// runCommand returns the output of STATUS_CMD. The line is the Makefile's text, with nothing
// filled in but a number and an IP address.
func runCommand(ctx context.Context, line string) (httpapi.Reply, error) {
	var stdout, stderr boundedBuffer
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", line)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &stdout, &stderr, 100*time.Millisecond
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	err := cmd.Run()
	switch delegated.Add(cmd.ProcessState); {
	case err == nil:
		return httpapi.ReplyIn(200, stdout), nil
	case ctx.Err() != nil:
		return httpapi.Reply{}, fmt.Errorf("STATUS_CMD did not end: %w", ctx.Err())
	default:
		return httpapi.Reply{}, commandError{fmt.Errorf("STATUS_CMD failed with %v: %s", err, shorten(string(stderr)))}
	}
}

type boundedBuffer []byte

func (b *boundedBuffer) Write(p []byte) (int, error) {
	if len(*b)+len(p) > maxReply {
		return 0, fmt.Errorf("more than %d bytes of output", maxReply)
	}
	*b = append(*b, p...)
	return len(p), nil
}
