package frontbench

import (
	"encoding/binary"
	"math"
	"net"
	"os"
	"runtime"
	"runtime/debug"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"raftrig/gateway/internal/epoll"
	"raftrig/loadgen"
	"raftrig/loadgen/follow"
)

// serveEcho is the least that a server can do: one thread that blocks in epoll_wait and
// makes one read and one write per ready socket, all without the Go scheduler.
func serveEcho(addr string) error {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	file, err := l.(*net.TCPListener).File()
	if err != nil {
		return err
	}
	defer file.Close()
	l.Close()
	listener := int(file.Fd())
	set, err := unix.EpollCreate1(0)
	if err != nil {
		return os.NewSyscallError("epoll_create1", err)
	}
	add := func(fd int, events uint32) error {
		return os.NewSyscallError("epoll_ctl", unix.EpollCtl(set, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: events, Fd: int32(fd)}))
	}
	if err := add(listener, unix.EPOLLIN); err != nil {
		return err
	}
	debug.SetGCPercent(-1)
	runtime.LockOSThread()
	var events [256]unix.EpollEvent
	buf := make([]byte, 64<<10) // more than is ever outstanding
	for {
		n, _, errno := syscall.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(set), uintptr(unsafe.Pointer(&events)), uintptr(len(events)), math.MaxInt32, 0, 0)
		if errno == syscall.EINTR {
			continue
		} else if errno != 0 {
			return os.NewSyscallError("epoll_pwait", errno)
		}
		for _, e := range events[:n] {
			fd := int(e.Fd)
			if fd == listener {
				if fd, _, err = unix.Accept4(listener, unix.SOCK_NONBLOCK); err != nil {
					return os.NewSyscallError("accept4", err)
				}
				_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
				if err := add(fd, unix.EPOLLIN|unix.EPOLLRDHUP|unix.EPOLLET); err != nil {
					return err
				}
			} else if e.Events&(unix.EPOLLRDHUP|unix.EPOLLHUP|unix.EPOLLERR) != 0 {
				unix.Close(fd)
			} else if n, errno := epoll.Recv(fd, buf); errno == 0 {
				epoll.Send(fd, buf[:n])
			}
		}
	}
}

// echoBytes is the length of a frame with one proposal of the benchmark's size.
const echoBytes = size + 19

// hello is the id that opens a connection.
const hello = math.MaxUint32

// echoProtocol sends records that begin with their id, through the same client machinery
// as the front ends' requests.
type echoProtocol struct {
	follow.Basic
	record [echoBytes]byte
}

func (p *echoProtocol) Open(l *follow.Link) error {
	p.Send(l, hello, loadgen.Operation{})
	return nil
}

func (p *echoProtocol) Send(l *follow.Link, id uint32, _ loadgen.Operation) bool {
	binary.LittleEndian.PutUint32(p.record[:], id)
	return l.Write(p.record[:])
}

func (p *echoProtocol) Read(l *follow.Link, in []byte) (used int, err error) {
	for ; err == nil && len(in)-used >= echoBytes; used += echoBytes {
		if id := binary.LittleEndian.Uint32(in[used:]); id == hello {
			err = l.Leads(1, 1)
		} else {
			l.Done(id, loadgen.Completion{Outcome: loadgen.OK})
		}
	}
	return used, err
}
