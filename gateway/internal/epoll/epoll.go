// Package epoll lets one goroutine serve many sockets. Its calls never block a thread,
// so they bypass the scheduler's system call accounting.
package epoll

import (
	"errors"
	"net"
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Set is an edge-triggered epoll instance. It waits in the runtime's network poller.
type Set struct {
	fd   int
	file *os.File
}

// New returns an empty Set.
func New() (*Set, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	if err := unix.SetNonblock(fd, true); err != nil {
		unix.Close(fd)
		return nil, os.NewSyscallError("fcntl", err)
	}
	return &Set{fd, os.NewFile(uintptr(fd), "epoll")}, nil
}

// Control adds a socket, changes its events or removes it. A socket that is ready at that
// moment is reported again.
func (s *Set) Control(op, fd int, events uint32) error {
	return os.NewSyscallError("epoll_ctl", unix.EpollCtl(s.fd, op, fd, &unix.EpollEvent{Events: events | unix.EPOLLET, Fd: int32(fd)}))
}

// Run calls handle for each ready socket until Close. Other goroutines run between rounds.
func (s *Set) Run(handle func(fd int, events uint32)) {
	raw, err := s.file.SyscallConn()
	if err != nil {
		return // closed
	}
	var events [256]unix.EpollEvent
	// Read waits for an edge whenever the function returns false. Every new event of the
	// set is one, including those that arrived while the function ran.
	_ = raw.Read(func(fd uintptr) bool {
		for {
			n, _, errno := syscall.RawSyscall6(unix.SYS_EPOLL_PWAIT, fd, uintptr(unsafe.Pointer(&events)), uintptr(len(events)), 0, 0, 0)
			if errno == syscall.EINTR {
				continue
			} else if errno != 0 {
				panic(os.NewSyscallError("epoll_pwait", errno))
			}
			for _, e := range events[:n] {
				handle(int(e.Fd), e.Events)
			}
			if int(n) < len(events) {
				return false
			}
			runtime.Gosched()
		}
	})
}

// Close ends Run, once handle has returned.
func (s *Set) Close() error { return s.file.Close() }

// Detach closes c and returns a non-blocking descriptor of its socket, which the runtime's
// poller does not watch.
func Detach(c net.Conn) (fd int, err error) {
	defer c.Close()
	sc, ok := c.(syscall.Conn)
	if !ok {
		return -1, errors.New("the connection is not a socket")
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return -1, err
	}
	if closed := raw.Control(func(old uintptr) { fd, err = unix.FcntlInt(old, unix.F_DUPFD_CLOEXEC, 0) }); closed != nil {
		return -1, closed
	}
	return fd, os.NewSyscallError("fcntl", err)
}

// Recv reads from a non-blocking socket.
func Recv(fd int, b []byte) (int, syscall.Errno) {
	n, _, errno := syscall.RawSyscall6(unix.SYS_RECVFROM, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), 0, 0, 0)
	return int(n), errno
}

// Send writes to a non-blocking socket.
func Send(fd int, b []byte) (int, syscall.Errno) {
	n, _, errno := syscall.RawSyscall6(unix.SYS_SENDTO, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), unix.MSG_NOSIGNAL, 0, 0)
	return int(n), errno
}
