//go:build linux

package sock

import (
	"fmt"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// batch is how many ready connections one Wait takes from the kernel; more
// come with the next. It covers the largest lane (400 connections) in two.
const batch = 256

// Poller waits for a lane's connections: one epoll instance, level-triggered.
type Poller struct {
	fd     int
	events [batch]unix.EpollEvent
	ready  [batch]*Conn
	conns  []*Conn // by their descriptors
	// ppoll is set where the kernel lacks epoll_pwait2 (before Linux 5.11).
	ppoll bool
	// realTime is whether the waiting thread had that priority when it was last checked.
	realTime bool
	waits    uint8
}

// NewPoller makes an epoll instance; Close frees it.
func NewPoller() (*Poller, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	return &Poller{fd: fd}, nil
}

// Wait returns the connections that have something to say: bytes to read, the
// end of a connect, or their own end. It has already finished connects and
// written what a full socket had left in an out buffer. With timeoutNS <= 0 it
// does not block; else it returns after timeoutNS nanoseconds at the latest,
// give or take the thread's timer slack (see TuneThread), and may return early
// with nothing when a signal arrives. The slice is valid until the next Wait.
func (p *Poller) Wait(timeoutNS int64) []*Conn {
	n := p.wait(timeoutNS)
	ready := p.ready[:0]
	for i := range n {
		e := &p.events[i]
		if c := p.conns[e.Fd]; c.onEvents(e.Events) {
			ready = append(ready, c)
		}
	}
	return ready
}

// wait fills p.events and returns how many.
func (p *Poller) wait(timeoutNS int64) int {
	if timeoutNS > 0 {
		ts := unix.NsecToTimespec(timeoutNS)
		if !p.ppoll {
			if n, errno := p.sleep(&ts); errno != syscall.ENOSYS {
				return count(n, errno)
			}
			p.ppoll = true
		}
		// An epoll instance can itself be polled, and ppoll has nanoseconds
		// where epoll_wait has milliseconds.
		if n, _ := unix.Ppoll([]unix.PollFd{{Fd: int32(p.fd), Events: unix.POLLIN}}, &ts, nil); n <= 0 {
			return 0
		}
	}
	// This call cannot block, so the scheduler need not know of it.
	n, _, errno := syscall.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(p.fd), uintptr(unsafe.Pointer(&p.events)), batch, 0, 0, 0)
	return count(n, errno)
}

// sleep waits in epoll_pwait2. An ordinary thread gives its P to other goroutines meanwhile.
//
// A real-time thread keeps it. On return from an announced system call, a goroutine spins while
// the runtime's monitor thread inspects it. A real-time one thereby keeps that thread off its
// core, and both stall until the kernel rebalances: over 100 ms on a busy host.
func (p *Poller) sleep(ts *unix.Timespec) (n uintptr, errno syscall.Errno) {
	if p.waits++; p.waits == 1 { // the first of 256 waits
		policy, _, _ := syscall.RawSyscall(unix.SYS_SCHED_GETSCHEDULER, 0, 0, 0)
		p.realTime = policy&^unix.SCHED_RESET_ON_FORK == unix.SCHED_FIFO
	}
	if p.realTime {
		n, _, errno = syscall.RawSyscall6(unix.SYS_EPOLL_PWAIT2, uintptr(p.fd), uintptr(unsafe.Pointer(&p.events)), batch, uintptr(unsafe.Pointer(ts)), 0, 0)
	} else {
		n, _, errno = syscall.Syscall6(unix.SYS_EPOLL_PWAIT2, uintptr(p.fd), uintptr(unsafe.Pointer(&p.events)), batch, uintptr(unsafe.Pointer(ts)), 0, 0)
	}
	return n, errno
}

func count(n uintptr, errno syscall.Errno) int {
	switch errno {
	case 0:
		return int(n)
	case syscall.EINTR:
		return 0
	}
	// EBADF, EFAULT, EINVAL: used after Close, or a bug here.
	panic(fmt.Sprintf("sock: polling: %v", errno))
}

// add c, which is connecting.
func (p *Poller) add(c *Conn) error {
	if c.fd >= len(p.conns) {
		p.conns = append(p.conns, make([]*Conn, c.fd+1-len(p.conns))...)
	}
	p.conns[c.fd], c.poller = c, p
	return p.control(unix.EPOLL_CTL_ADD, c, unix.EPOLLIN|unix.EPOLLOUT)
}

// remove forgets c. To close its descriptor is not enough: a child process that is
// being started has another for a moment, and events would go on.
func (p *Poller) remove(c *Conn) {
	_ = p.control(unix.EPOLL_CTL_DEL, c, 0)
	p.conns[c.fd], c.poller = nil, nil
}

func (p *Poller) control(op int, c *Conn, events uint32) error {
	e := unix.EpollEvent{Events: events, Fd: int32(c.fd)}
	return os.NewSyscallError("epoll_ctl", unix.EpollCtl(p.fd, op, c.fd, &e))
}

// Close closes every connection and the epoll instance.
func (p *Poller) Close() error {
	for _, c := range p.conns {
		if c != nil {
			c.Close()
		}
	}
	if p.fd < 0 {
		return nil
	}
	fd := p.fd
	p.fd = -1
	return os.NewSyscallError("close", unix.Close(fd))
}
