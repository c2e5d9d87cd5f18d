package control

import (
	"context"
	"encoding/gob"
	"io"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"

	"raftrig/internal/host/proc"
)

// undoRequest is the input of fleet undo.
type undoRequest struct {
	Target Target
	// Stop are the nodes of an unfinished start, and Sidecar is that of its StartRequest.
	Stop    []int
	Sidecar string
	// Resume ends a pause of the target's nodes.
	Resume bool
}

// watcher returns a subcommand of fleet that acts when its standard input ends, as it does with
// this process. It has a session of its own, so that a signal to this process group spares it.
func (t Target) watcher(subcommand string) *exec.Cmd {
	cmd := exec.Command(t.program(), subcommand)
	cmd.Dir, cmd.Env = t.Env.Dir, t.Env.Vars
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd
}

// forWatcher returns the target without what a watcher has of its own. The request is sent with gob,
// because JSON would change a path that is not UTF-8.
func (t Target) forWatcher() Target {
	t.Env, t.Stdout, t.Stderr = proc.Environment{}, nil, nil
	return t
}

// undoIfKilled has another process carry out the request if this one dies before it has called
// dismiss. A request that works is not refused for lack of that precaution.
func (t Target) undoIfKilled(req undoRequest) (dismiss func()) {
	req.Target = t.forWatcher()
	cmd := t.watcher("undo")
	proc.CloseInherited(cmd)
	input, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return func() {}
	}
	_ = gob.NewEncoder(input).Encode(req)
	return func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // only then does it close the input
	}
}

// ServeUndo is fleet undo. It reads a request, and carries it out when the input ends.
func ServeUndo(ctx context.Context, input io.Reader) error {
	var req undoRequest
	if err := gob.NewDecoder(input).Decode(&req); err != nil {
		return Usagef("undo: only raftrig runs this command")
	}
	_, _ = io.Copy(io.Discard, input)
	// A signal that has ended the caller may have reached this process too.
	ctx = context.WithoutCancel(ctx)
	if req.Resume {
		return req.Target.Signal(ctx, unix.SIGCONT)
	}
	c, err := req.Target.connect(currentCluster)
	if err != nil {
		return err
	}
	return req.Target.undoStart(ctx, c, req.Stop, req.Sidecar)
}
