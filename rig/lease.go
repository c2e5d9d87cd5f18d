package rig

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"raftrig/internal/option"
)

// lease is a running "fleet lease". It stops a cluster when this process closes its pipe
// or is killed, and each host does the same when it loses its ssh connection.
type lease struct {
	pipe  io.WriteCloser
	ended chan struct{}
	err   error // why it ended; valid once ended is closed
	// reported is set once a run has failed with err.
	reported atomic.Bool
}

// lease returns when all hosts have accepted it. They remove the folders at its end.
func (c *call) lease(t *turn, folders []string) (*lease, error) {
	args := []string{"lease", "-product", c.Name, "-marker", c.frontendMarker(), "-pending", c.turnFile()}
	if name := c.desc.Sidecar.Name; name != "" {
		args = append(args, "-beside", name)
	}
	cmd := exec.Command(c.Bin("fleet"), slices.Concat(args, []string{"--"}, folders, []string{"--"}, c.desc.Server.AfterStop)...)
	cmd.Dir, cmd.Env = c.Root, slices.Concat(option.Environ(), c.env(), []string{"PWD=" + c.Root})
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // it must outlive this process group
	cmd.ExtraFiles = []*os.File{t.addresses}
	cmd.WaitDelay = time.Second
	held, complaint := make(chan struct{}), ""
	accepted := sync.OnceFunc(func() { close(held) })
	cmd.Stdout = &Lines{Line: func(string) { accepted() }}
	cmd.Stderr = &Lines{Line: func(line string) { complaint = cmp.Or(complaint, strings.TrimPrefix(line, "fleet: ")) }}
	pipe, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	l := &lease{pipe: pipe, ended: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // its complaint has the cause
		complaint = cmp.Or(complaint, "fleet lease exited unexpectedly")
		l.err = fmt.Errorf("lost control of the %s cluster, so its hosts stop it: %s", c.Name, complaint)
		close(l.ended)
	}()
	select {
	case <-held:
		return l, nil
	case <-l.ended:
		return nil, fmt.Errorf("the %s cluster was not started: %s", c.Name, complaint)
	case <-c.ctx.Done():
		l.end()
		return nil, c.ctx.Err()
	}
}

// outlast keeps the nodes for a program that uses them, in case this process is killed. The
// program can then end as after Ctrl-C, instead of waiting for the nodes and blaming them.
func (l *lease) outlast(pid int) {
	if l != nil {
		fmt.Fprintln(l.pipe, pid) // lost reports a lease that has ended
	}
}

// lost returns an error if the lease has ended. A nil lease never does.
func (l *lease) lost() error {
	if l == nil {
		return nil
	}
	select {
	case <-l.ended:
		return l.err
	default:
		return nil
	}
}

func (l *lease) end() {
	if l != nil {
		l.pipe.Close()
		<-l.ended
	}
}
