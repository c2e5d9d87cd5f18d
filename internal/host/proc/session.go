package proc

import (
	"context"
	"errors"
	"os/exec"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// KillWait is how long a process may take to end after SIGKILL, or to stop. Longer
// means that it hangs in the kernel.
const KillWait = 10 * time.Second

// Launch starts the command in a network namespace (none: this one), names its
// process before it can be reaped, and reaps it when it ends. prepare runs on the thread
// that starts it.
func Launch(cmd *exec.Cmd, netns string, prepare ...func() error) (id Identity, ended <-chan struct{}, err error) {
	started, done := make(chan error), make(chan struct{})
	CloseInherited(cmd)
	// The kernel sends a parent-death signal when the thread that forked
	// ends, so this one stays with the process.
	go onDisposableThread(func() {
		err := EnterNetns(netns)
		for _, step := range append(prepare, cmd.Start) {
			if err == nil {
				err = step()
			}
		}
		if err != nil {
			started <- err
			return
		}
		if id, err = Identify(cmd.Process.Pid); err != nil {
			cmd.Process.Kill()
		}
		children.Add(1)
		started <- err
		_ = cmd.Wait() // cmd.ProcessState says how it ended
		children.Add(-1)
		close(done)
	})
	err = <-started
	return id, done, err
}

// children counts the processes that Launch has started and not yet reaped.
var children atomic.Int64

// HasChildren reports whether a process that Launch has started is still running. This process must
// not replace itself then: the new program would become that one's parent, and never reap it.
func HasChildren() bool { return children.Load() > 0 }

// EndSession ends the process and all of its session: by a signal, and what has
// not ended after grace by SIGKILL.
func EndSession(ctx context.Context, id Identity, sig unix.Signal, grace time.Duration) (r StopResult, err error) {
	patience, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	// A member may fork between the look and the signal: look again until none
	// is left.
	for {
		members, err := id.Session()
		if err != nil || len(members) == 0 {
			return r, err
		}
		switch {
		case ctx.Err() != nil:
			err = ctx.Err()
		case patience.Err() != nil:
			r.WasRunning, r.Killed = true, true
			err = KillAll(ctx, members)
		case !r.WasRunning:
			r.WasRunning = true
			// SIGSTOP holds back other signals until SIGCONT.
			err = errors.Join(SignalAll(members, sig), SignalAll(members, unix.SIGCONT))
		default:
			_ = members[0].Wait(patience)
		}
		CloseAll(members)
		if err != nil {
			return r, err
		}
	}
}

// StopResult says what stop did to one node.
type StopResult struct {
	// WasRunning is false when there was nothing to stop.
	WasRunning bool
	// Killed is true when something ended by SIGKILL only.
	Killed bool
}
