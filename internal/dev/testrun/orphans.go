package main

import (
	"fmt"
	"os"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

const (
	// graceToExit lets a process clean up after SIGTERM, as fleet does with its nodes' data.
	graceToExit = 3 * time.Second
	// graceToDie bounds the wait after SIGKILL, which does not end a process in uninterruptible sleep.
	graceToDie = 4 * time.Second
)

// endDescendants ends every process below this one, which must be a subreaper. Nodes have sessions
// of their own, so a signal to a process group misses them. It signals only its own children: their
// IDs cannot be reused before it has reaped them, and it adopts their children in turn.
func endDescendants() error {
	asked := map[int]bool{}
	for began := time.Now(); reapChildren(); time.Sleep(20 * time.Millisecond) {
		pids, err := children()
		if err != nil {
			return err
		}
		waited := time.Since(began)
		if waited > graceToExit+graceToDie {
			return fmt.Errorf("the processes %v do not exit", pids)
		}
		for _, pid := range pids {
			switch {
			case waited > graceToExit:
				_ = unix.Kill(pid, unix.SIGKILL) // a failure shows as a process that remains
			case !asked[pid]:
				asked[pid] = true
				_ = unix.Kill(pid, unix.SIGTERM)
			}
		}
	}
	return nil
}

// reapChildren collects the children that have exited, and reports whether any remain.
func reapChildren() (remain bool) {
	for {
		pid, err := unix.Wait4(-1, nil, unix.WNOHANG, nil)
		if pid <= 0 {
			return err != unix.ECHILD
		}
	}
}

func children() (pids []int, err error) {
	all, err := procfs.AllProcs()
	for _, p := range all {
		if stat, gone := p.Stat(); gone == nil && stat.PPID == os.Getpid() {
			pids = append(pids, p.PID)
		}
	}
	return pids, err
}
