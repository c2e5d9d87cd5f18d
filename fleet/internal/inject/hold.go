// Package inject applies faults to the nodes on this host and undoes them.
package inject

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"raftrig/fault"
	"raftrig/fleet/internal/inventory"
	"raftrig/fleet/internal/output"
	"raftrig/fleet/internal/proc"
	"raftrig/fleet/internal/supervisor"
	"raftrig/fleet/internal/wire"
)

// Host injects faults into the nodes that a supervisor runs.
type Host struct{ *supervisor.Host }

// UndoWait is how long a host may take to make its part of a fault, or to undo it: a
// node that was cut off from its disk may have much to write before it ends.
const UndoWait = 20 * time.Second

// OnNetwork says whether the fault is one of the network.
func OnNetwork(k fault.Kind) bool { return k == fault.Cut || k == fault.Lose || k == fault.Delay }

// Counts reports whether Hold counts the packets, writes or syncs that a fault hit.
func Counts(k fault.Kind) bool {
	return OnNetwork(k) || k == fault.FillDisk || k == fault.SlowDisk || k == fault.StallDisk
}

// ExitLogLines is how much of the log is kept of a node that exited: enough for the message
// above a dump of all threads.
const ExitLogLines = 2000

// NeedsRoot says whether a host of its own makes the fault as root where it can.
func NeedsRoot(k fault.Kind) bool {
	return OnNetwork(k) || k == fault.Slow || k == fault.SlowDisk || k == fault.StallDisk
}

// Hold does this host's part of a fault, says so, and undoes it when ctx ends. Whenever it
// restarts a node that exited by itself, it writes the end of that log as a line of JSON.
func (l *Host) Hold(ctx context.Context, req wire.Request) (met uint64, err error) {
	n, p := req.Node, req.Part
	undo := func(context.Context) error { return nil }
	until := func(ctx context.Context) error { <-ctx.Done(); return nil }
	switch p.Kind {
	case fault.Guard:
		until, err = l.guard(req)
	case Meter:
		until, err = l.meter(req.Inv, n, &met)
	case fault.Cut, fault.Lose:
		undo, err = l.dropped(n, p, &met)
	case fault.Delay:
		undo, err = l.delayed(ctx, n, p, &met)
	default:
		undo, err = l.onNode(ctx, req, &met)
	}
	if err != nil {
		return 0, err
	}
	_, err = req.Stdout.Write([]byte("there\n"))
	if err == nil {
		err = until(ctx)
	}
	err = errors.Join(err, undo(context.WithoutCancel(ctx))) // which counts what met it
	return met, err
}

// Lacks says what this host lacks for the kind; empty when nothing.
func (l *Host) Lacks(ctx context.Context, n inventory.Node, kind fault.Kind) string {
	need := func(program, from string) string {
		if _, err := exec.LookPath(proc.Tool(program)); err != nil {
			return from + " (there is no " + program + " on the PATH)"
		}
		return ""
	}
	where := inventory.Title(n.ID) + ": "
	var err error
	lacks := ""
	switch kind {
	case fault.Cut, fault.Lose, fault.Delay:
		if os.Geteuid() != 0 {
			return where + "root, or sudo without a password"
		}
		if lacks = cmp.Or(need("nft", "nftables"), need("ip", "iproute2")); lacks == "" {
			// Nobody has this address: what the kernel does not take shows.
			err = l.probe(ctx, n, kind)
		}
	case fault.SlowDisk, fault.StallDisk:
		if l.emulates(n, kind) {
			break
		}
		scope, _ := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope")
		if lacks = need("strace", "strace"); lacks == "" && os.Geteuid() != 0 && len(scope) > 0 && scope[0] != '0' {
			lacks = "root, to trace a node (kernel.yama.ptrace_scope)"
		}
		if lacks == "" {
			_, err = l.written(n)
		}
	case fault.FillDisk:
		_, err = l.ownDisk(n)
	}
	if err != nil {
		lacks = err.Error()
	}
	if lacks != "" {
		lacks = where + lacks
	}
	return lacks
}

// onNode does something to the node's process, or to its disk.
func (l *Host) onNode(ctx context.Context, req wire.Request, met *uint64) (func(context.Context) error, error) {
	n, p := req.Node, req.Part
	var undo func(context.Context) error
	node, err := l.Open(n)
	if err != nil {
		return nil, err
	}
	defer node.Close()
	was := node.Identity
	back, err := l.revive(req, was.PID)
	if err != nil {
		return nil, err
	}
	mark, busy, err := l.mark(n)
	if busy {
		return nil, errors.New("it has another fault: undo that first")
	}
	if err != nil {
		return nil, err
	}
	left := leftover{Kind: p.Kind}
	members, err := node.Session()
	defer proc.CloseAll(members)
	if err == nil && p.Kind == fault.Slow && os.Geteuid() == 0 {
		left.Group, left.Home, err = newGroup(node.PID, p.Share)
	}
	if err == nil {
		err = json.NewEncoder(mark).Encode(left)
	}
	if err == nil {
		switch p.Kind {
		case fault.Kill, fault.Restart:
			grace := map[fault.Kind]time.Duration{fault.Restart: wire.DefaultGrace}[p.Kind]
			_, err = proc.EndSession(ctx, node.Identity, unix.SIGTERM, grace)
		case fault.Pause:
			err = l.Signal(ctx, n, unix.SIGSTOP)
			undo = l.resumeAfter(n, p.For)
		case fault.Slow:
			if left.Group == "" {
				undo = l.dutyCycle(n, p.Share)
				break
			}
			undo = func(context.Context) error { return leaveGroup(left.Group, left.Home) }
			for _, m := range members {
				err = errors.Join(err, os.WriteFile(filepath.Join(left.Group, "cgroup.procs"), []byte(strconv.Itoa(m.PID)), 0))
			}
		case fault.SlowDisk, fault.StallDisk:
			if l.emulates(n, p.Kind) {
				undo, err = l.slowSyncs(n, p.Delay, met)
			} else {
				undo, err = l.trace(ctx, n, node.PID, p, met)
			}
		case fault.FillDisk:
			undo, err = l.fill(n, met)
		default:
			err = fmt.Errorf("no fault %q", p.Kind)
		}
	}
	done := func(ctx context.Context) error {
		defer mark.Close()
		err := error(nil)
		if undo != nil {
			err = undo(ctx)
		} else if left.Group != "" {
			err = leaveGroup(left.Group, left.Home)
		}
		if !NeedsRoot(p.Kind) { // or another part does it, as the node's user
			err = errors.Join(err, back(ctx, was))
		}
		return errors.Join(err, mark.Truncate(0))
	}
	if err != nil {
		return nil, errors.Join(err, done(context.WithoutCancel(ctx)))
	}
	return done, nil
}

// guard gives what starts the node again as often as it ends by itself, but for what a
// fault does to it: some do only half a minute after they were paused. When its ctx is
// over, the node runs.
func (l *Host) guard(req wire.Request) (func(context.Context) error, error) {
	node, err := l.Open(req.Node)
	if errors.As(err, new(*wire.ExitError)) { // there is nothing to guard
		return func(ctx context.Context) error { <-ctx.Done(); return nil }, nil
	}
	if err != nil {
		return nil, err
	}
	defer node.Close()
	back, err := l.revive(req, node.PID)
	return func(ctx context.Context) error {
		for {
			over := ctx.Err() != nil
			node, err := l.Open(req.Node)
			if err == nil {
				err = node.Wait(ctx)
				node.Close()
				if err == nil {
					continue // it has ended
				}
				return nil
			}
			if err = l.again(ctx, req.Node, back, over); over {
				return err
			}
			select { // as a supervisor gives a node some time that dies at once
			case <-ctx.Done():
			case <-time.After(time.Second):
			}
		}
	}, err
}

// again starts a node that has ended, unless a fault keeps it down; in any case when over.
func (l *Host) again(ctx context.Context, n inventory.Node, back func(context.Context, proc.Identity) error, over bool) error {
	pf, err := proc.ReadPIDFile(l.File(n, ".pid"))
	if errors.Is(err, fs.ErrNotExist) { // it was stopped
		return nil
	}
	mark, busy, markErr := l.mark(n)
	if mark != nil {
		defer mark.Close()
	}
	if busy && !over {
		return nil
	}
	if err == nil && !busy {
		err = markErr
	}
	if err != nil {
		return err
	}
	return back(context.WithoutCancel(ctx), pf.Identity)
}

// revive gives what starts the node that runs as pid again, as it was. It does nothing
// where the process that it is told of lives, or the node was stopped or started since.
func (l *Host) revive(req wire.Request, pid int) (func(context.Context, proc.Identity) error, error) {
	pf, err := proc.ReadPIDFile(l.File(req.Node, ".pid"))
	if err != nil {
		return nil, err
	}
	environ, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid))
	if err != nil {
		return nil, err
	}
	c := wire.Command{Argv: pf.Argv, Env: strings.Split(strings.Trim(string(environ), "\x00"), "\x00"), Settle: time.Millisecond}
	return func(ctx context.Context, was proc.Identity) error {
		// A start replaces the log, and a fault's mark outlasts the restart that undoes it.
		log, killed := l.logTail(req.Node), l.killedByFault(req.Node)
		_, err := l.Start(ctx, wire.Request{Node: req.Node, Inv: req.Inv, Command: c, Again: was, DieWithParent: req.DieWithParent})
		if errors.Is(err, supervisor.ErrOther) || errors.As(err, new(*wire.RunningError)) {
			return nil
		}
		if !killed {
			_ = json.NewEncoder(req.Stdout).Encode(log) // the node runs, even if nobody listens
		}
		return err
	}, nil
}

// logTail returns the last lines of a node's log; none if it cannot be read.
func (l *Host) logTail(n inventory.Node) []string {
	const most = 256 << 10
	f, err := os.Open(l.File(n, ".log"))
	if err != nil {
		return nil
	}
	defer f.Close()
	_, _ = f.Seek(-most, io.SeekEnd) // fails in a shorter file, which is read whole
	text, _ := io.ReadAll(io.LimitReader(f, most))
	return output.LastLines(text, ExitLogLines)
}

// killedByFault reports whether the node's mark is that of a kill or a restart.
func (l *Host) killedByFault(n inventory.Node) bool {
	var left leftover
	text, _ := os.ReadFile(l.File(n, ".fault"))
	return json.Unmarshal(text, &left) == nil && (left.Kind == fault.Kill || left.Kind == fault.Restart)
}
